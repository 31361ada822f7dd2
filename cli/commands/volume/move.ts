import { ClusterError, UsageError } from '#lib';
import { ControlService } from '#proto';
import type { Volume } from '#proto';
import type { Cli } from '../../cli.ts';
import type { Connection } from '#client/connection';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { followVolume } from '../../volume/follow-volume.ts';
import { hostnamesOf } from '../../volume/volumes.ts';
import { nameOf } from '#client/lists';

interface Options {
  readonly cancel?: boolean;
  readonly detach?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "The data is copied while the volume's tasks keep running. The tasks are then stopped, the remaining changes " +
          'are copied, and the tasks start on the new node. Their other volumes move too. If the move fails, the ' +
          'tasks run on the old node again.',
      )
      .argument('<VOLUME>', 'name or ID of the volume')
      .argument('[NODE]', 'name or ID of the destination node')
      .option('--cancel', 'cancel the move in progress, and leave the data where it is')
      .option('-d, --detach', 'exit immediately instead of waiting for the move');
    addExamples(command, ['tsctl volume move db host2', 'tsctl volume move --cancel db']);
    command.action(async (ref: string, nodeRef: string | undefined, options: Options) => {
      if ((options.cancel === true) === (nodeRef !== undefined))
        throw new UsageError('specify either a NODE or --cancel');
      const connection = await cli.connect();
      if (nodeRef === undefined) await connection.call(ControlService.cancelVolumeMove, { ref });
      else {
        const { volume } = await connection.call(ControlService.moveVolume, { ref, nodeRef });
        if (volume !== undefined && options.detach !== true) await follow(cli, connection, volume);
      }
      cli.terminal.out(`${ref}\n`);
    });
  },
};

/** Resolves when the volume is on the target of its move. FAILED_PRECONDITION if the move ends otherwise. */
async function follow(cli: Cli, connection: Connection, begun: Volume): Promise<void> {
  const name = nameOf(begun);
  const { nodeId: target = '', startedAtMs } = begun.move ?? {};
  const hostnames = await hostnamesOf(connection);
  const volume = await followVolume(cli, connection, begun, {
    isDone: ({ move }) => move === undefined || move.startedAtMs !== startedAtMs,
    errorOf: ({ move }) => move?.error ?? '',
    farewell: `The move continues in the background: see 'tsctl volume inspect --pretty ${name}', or run 'tsctl volume move --cancel ${name}'.`,
  });
  if (volume.nodeId === target) return;
  const failed = volume.failedMoves.find(({ nodeId }) => nodeId === target);
  const [to, at] = [target, volume.nodeId].map((id) => hostnames.get(id) ?? 'no node');
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `volume ${name} was not moved to ${to}, and is on ${at}: ${failed?.error ?? 'the move was cancelled'}`,
  );
}
