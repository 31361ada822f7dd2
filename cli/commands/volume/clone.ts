import { ClusterError } from '#lib';
import { ControlService } from '#proto';
import { parseLabel } from '#spec/scalars/key-value';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { awaitOperation } from '../../volume/follow-volume.ts';
import { parseSnapshotRef } from '../../volume/snapshot-ref.ts';

interface Options {
  readonly label?: readonly string[];
  readonly node?: string;
  readonly detach?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Creates an independent volume with the data of another one, as it is now or in a snapshot. It has the same ' +
          'size, and no schedules. The tasks keep running; unless the volume has btrfs, they are paused for a moment.',
      )
      .argument('<VOLUME>', 'name or ID of the volume, or VOLUME@SNAPSHOT')
      .argument('<NAME>', 'name of the new volume')
      .option('-l, --label <key=value>', 'label of the new volume (repeatable)', collect)
      .option('--node <node>', "node for the new volume (default: the original's, if it has room)")
      .option('-d, --detach', 'exit immediately instead of waiting for the copy');
    addExamples(command, [
      'tsctl volume clone db db2',
      'tsctl volume clone db@before-migration db2',
    ]);
    command.action(async (text: string, name: string, options: Options) => {
      const labels = Object.fromEntries(
        (options.label ?? []).map((one) => parseLabel('--label', one)),
      );
      const request = { ...parseSnapshotRef(text), name, labels, nodeRef: options.node ?? '' };
      const connection = await cli.connect();
      const { volume } = await connection.call(ControlService.cloneVolume, request);
      try {
        if (options.detach !== true) await awaitOperation(cli, connection, volume, 'created');
      } catch (error) {
        // It has never had data, and would only block its name.
        if (error instanceof ClusterError && error.details['operation'] !== undefined)
          await connection.call(ControlService.removeVolume, { ref: volume?.id ?? '' });
        throw error;
      }
      cli.terminal.out(`${name}\n`);
    });
  },
};
