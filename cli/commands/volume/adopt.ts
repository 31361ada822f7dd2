import { ControlService } from '#proto';
import { failoverText } from '#spec/volume-text';
import { warner } from '../../cli.ts';
import { awaitOperation } from '../../volume/follow-volume.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Makes the copy on the node the volume's data, e.g. a second copy that is behind, the standby copy or the copy from before a move when its node is lost. " +
          'The volume must not be in use by any task, and the data that it had is kept. ' +
          "'tsctl volume inspect --pretty' lists the copies.",
      )
      .argument('<VOLUME>', 'name or ID of the volume')
      .argument(
        '[NODE]',
        'name or ID of the node with the copy (default: that of the standby copy)',
      );
    addExamples(command, ['tsctl volume adopt db', 'tsctl volume adopt db host1']);
    command.action(async (ref: string, nodeRef: string = '') => {
      const connection = await cli.connect();
      const { volume } = await connection.call(ControlService.adoptVolume, { ref, nodeRef });
      await awaitOperation(cli, connection, volume, 'made from its standby copy');
      if (volume?.operation !== undefined) warner(cli)(failoverText(volume));
      cli.terminal.out(`${ref}\n`);
    });
  },
};
