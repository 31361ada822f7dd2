import { ControlService } from '#proto';
import type { CommandModule } from '../command.ts';
import { addExamples } from '../flags/shared-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "The data is copied while the volume's tasks keep running. The tasks are then stopped, the remaining changes " +
          "are copied, and the tasks start on the new node. Use 'tsctl volume inspect --pretty' to check progress.",
      )
      .argument('<VOLUME>', 'name or ID of the volume')
      .argument('<NODE>', 'name or ID of the destination node');
    addExamples(command, ['tsctl volume move db host2']);
    command.action(async (ref: string, nodeRef: string) => {
      const connection = await cli.connect();
      await connection.call(ControlService.moveVolume, { ref, nodeRef });
      cli.terminal.out(`${ref}\n`);
    });
  },
};
