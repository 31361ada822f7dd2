import { ControlService } from '#proto';
import type { Secret } from '#proto';
import { keyLabel } from '#spec/namespace';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Prints the content as it is stored, such as a password that a chart has generated. This needs the role deployer for the secret's stack, and is recorded in the audit log.",
      )
      .argument('<SECRET>', 'name or ID of the secret');
    addExamples(command, [
      '# The key postgres-password of the Secret db-postgresql, in the release db',
      'tsctl secret show db_db-postgresql.postgres-password',
    ]);
    command.action(async (ref: string) => {
      const connection = await cli.connect();
      const { secret } = await connection.call(ControlService.showSecret, { ref });
      if (secret === undefined || isEmptyValue(secret)) return;
      cli.terminal.out(secret.data);
      if (cli.terminal.isTty && secret.data.at(-1) !== 0x0a) cli.terminal.out('\n');
    });
  },
};

/** An empty value of a Kubernetes Secret is stored as a template that gives nothing. */
const isEmptyValue = ({ spec }: Secret): boolean =>
  spec !== undefined && keyLabel in spec.labels && spec.templateDriver !== '';
