import { hasCode } from '#lib';
import { ControlService } from '#proto';
import { UsageError } from '../cli.ts';
import type { Connection } from '../client/connection.ts';
import type { CommandModule } from '../command.ts';
import { addExamples } from '../flags/shared-flags.ts';
import { forEach } from '../output/inspect.ts';

interface Options {
  readonly force?: boolean;
  readonly node?: string;
}

/** The cluster volume with this name or ID, or else the local volumes with this name. */
async function removeAny(connection: Connection, ref: string): Promise<void> {
  try {
    await connection.call(ControlService.removeVolume, { ref });
  } catch (notFound) {
    if (!hasCode(notFound, 'NOT_FOUND')) throw notFound;
    await connection
      .call(ControlService.removeLocalVolume, { name: ref })
      .catch((error: unknown) => {
        throw hasCode(error, 'NOT_FOUND') || hasCode(error, 'UNIMPLEMENTED') ? notFound : error;
      });
  }
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The data is deleted. Volumes that are in use by a service cannot be removed. If no cluster volume has ' +
          'the name, the local volumes with that name are removed from all nodes.',
      )
      .argument('<VOLUME...>', 'names or IDs of volumes')
      .option('-f, --force', 'do not fail if a volume does not exist')
      .option('--node <node>', 'only remove the local volume on this node');
    addExamples(command, ['tsctl volume rm old-data', 'tsctl volume rm --node host2 cache']);
    command.action(async (refs: readonly string[], { force, node: nodeRef }: Options) => {
      if (nodeRef === '') throw new UsageError('--node requires the name or ID of a node');
      const connection = await cli.connect();
      await forEach(cli, refs, async (ref) => {
        try {
          if (nodeRef === undefined) await removeAny(connection, ref);
          else await connection.call(ControlService.removeLocalVolume, { name: ref, nodeRef });
        } catch (error) {
          if (force !== true || !hasCode(error, 'NOT_FOUND')) throw error;
        }
        cli.terminal.out(`${ref}\n`);
      });
    });
  },
};
