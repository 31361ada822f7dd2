import { Availability } from '#proto';
import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { parseDuration } from '#spec/scalars/duration';
import { setAvailability } from '../../node/availability.ts';
import { warnOfBudgets } from '../../node/drain-budgets.ts';
import { stayingData } from '../../node/drain-volumes.ts';
import { followDrain, warn } from '../../node/drain.ts';

interface Options {
  readonly wait?: boolean;
  readonly timeout?: string;
  readonly ignoreBudgets?: boolean;
}

const timeoutDefaultMs = 5 * 60_000;
const timeoutMaxMs = 24 * 3_600_000;

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Tasks are moved to other nodes as fast as their services' disruption budgets " +
          '(--max-unavailable) allow. Services without a budget are moved immediately. With a budget of 0, ' +
          "tasks stay on the node unless --ignore-budgets is given. Use 'tsctl why TASK' to see why a " +
          'task has not been moved. Cluster volumes are moved too, also those without tasks; local volumes and bind ' +
          'mounts stay.\n\n' +
          "The drain continues in the background after this command exits, until you run 'tsctl node uncordon NODE'.",
      )
      .argument('<NODE...>', 'names or IDs of nodes')
      .option('--wait', 'wait until tasks, cluster volumes and standby copies have left the nodes')
      .option('--ignore-budgets', 'move all tasks at once, regardless of disruption budgets')
      .option('--timeout <duration>', 'maximum time to wait with --wait (default 5m)');
    addExamples(command, [
      'tsctl node drain host2',
      'tsctl node drain host2 host3 --wait --timeout 10m',
      'tsctl node drain --ignore-budgets host2',
    ]);
    command.action(async (refs: readonly string[], options: Options) => {
      const { wait: isWaiting = false, timeout, ignoreBudgets: isIgnoring = false } = options;
      if (timeout !== undefined && !isWaiting) throw new UsageError('--timeout requires --wait');
      const timeoutMs =
        timeout === undefined
          ? timeoutDefaultMs
          : parseDuration('--timeout', timeout, timeoutMaxMs);
      const connection = await cli.connect();
      warn(cli, await stayingData(connection, refs));
      await setAvailability(cli, refs, Availability.DRAIN, isIgnoring);
      if (!isIgnoring) await warnOfBudgets(cli, connection, refs);
      if (isWaiting) await followDrain(cli, connection, refs, timeoutMs);
    });
  },
};
