import type { CommandModule } from '../../command.ts';
import { readFileData } from '../../files/input-file-io.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { fileApis } from '../../secret/file-api.ts';
import type { FileKind } from '../../secret/file-api.ts';

export function rotateCommand(kind: FileKind): CommandModule {
  return {
    configure(command, cli) {
      command
        .description(
          `Services that use the ${kind} are updated according to their own update settings. The old content is removed once no task uses it. To change related data in one step, such as a certificate and its key, put it in a single ${kind} or use 'stack deploy'.`,
        )
        .argument(`<${kind.toUpperCase()}>`, `name or ID of the ${kind}`)
        .argument('<FILE>', "file to read the new content from, or '-' for standard input");
      addExamples(command, [
        kind === 'secret'
          ? 'tsctl secret rotate db-password password.txt'
          : 'tsctl config rotate nginx.conf ./nginx.conf',
      ]);
      command.action(async (ref: string, path: string) => {
        const data = await readFileData(cli, path);
        const { file, users } = await fileApis[kind].rotate(await cli.connect(), ref, data);
        cli.terminal.out(`${file.id}\n`);
        if (users.length === 0) cli.terminal.err(`No service uses this ${kind}.\n`);
        const groups = Map.groupBy(users, ({ revision }) => revision < file.revision);
        for (const isStale of [false, true]) {
          const names = groups.get(isStale)?.map(({ serviceName }) => serviceName);
          const what = isStale ? 'that keep the earlier data' : 'being updated';
          if (names !== undefined) cli.terminal.err(`Services ${what}: ${names.join(', ')}\n`);
        }
      });
    },
  };
}
