import type { CommandModule } from '../../command.ts';
import { readFileData } from '../../files/input-file-io.ts';
import { parseLabel } from '#spec/scalars/key-value';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { fileApis } from '../../secret/file-api.ts';
import type { FileKind } from '../../secret/file-api.ts';

interface Options {
  readonly label?: readonly string[];
  readonly templateDriver?: string;
}

export function createCommand(kind: FileKind): CommandModule {
  return {
    configure(command, cli) {
      command
        .description(
          kind === 'secret'
            ? 'The secret is stored encrypted, and only those who may deploy with it can read it.'
            : "Unlike a secret, a config can be read back with 'tsctl config inspect'.",
        )
        .argument('<NAME>', `name of the new ${kind}`)
        .argument('<FILE>', "file to read the content from, or '-' for standard input")
        .option('-l, --label <key=value>', `${kind} label (repeatable)`, collect)
        .option(
          '--template-driver <driver>',
          'template driver (golang); expands placeholders such as {{.Task.Slot}} for each task',
        );
      addExamples(
        command,
        kind === 'secret'
          ? [
              'tsctl secret create db-password password.txt',
              'printf \'%s\' "$PASSWORD" | tsctl secret create db-password -',
            ]
          : ['tsctl config create nginx.conf ./nginx.conf'],
      );
      command.action(async (name: string, path: string, options: Options) => {
        const pairs = (options.label ?? []).map((text) => parseLabel('--label', text));
        const data = await readFileData(cli, path);
        const { templateDriver = '' } = options;
        const spec = { name, labels: Object.fromEntries(pairs), templateDriver };
        const { id } = await fileApis[kind].create(await cli.connect(), spec, data);
        cli.terminal.out(`${id}\n`);
      });
    },
  };
}
