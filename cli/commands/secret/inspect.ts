import type { FileUser } from '#proto';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addFormatFlag } from '../../output/format.ts';
import { forEach, inspectAll } from '../../output/inspect.ts';
import { fileApis } from '../../secret/file-api.ts';
import type { FileKind, StoredFile } from '../../secret/file-api.ts';

interface Options {
  readonly pretty?: boolean;
  readonly format?: string;
}

export function inspectCommand(kind: FileKind): CommandModule {
  return {
    configure(command, cli) {
      command
        .description(
          kind === 'secret'
            ? "The content is left out: use 'tsctl secret show'."
            : "The 'data' field is base64-encoded; use --pretty to print the content as text.",
        )
        .argument(`<${kind.toUpperCase()}...>`, `names or IDs of ${kind}s`)
        .option('--pretty', 'print the information in a human-friendly format');
      addFormatFlag(command, 'json', '-f, ');
      addExamples(command, [`tsctl ${kind} inspect --pretty my-${kind}`]);
      command.action(async (refs: readonly string[], options: Options) => {
        const api = fileApis[kind];
        const connection = await cli.connect();
        if (options.pretty === true)
          await forEach(cli, refs, async (ref) => {
            const { file, users } = await api.get(connection, ref);
            printPretty(cli, file, users);
          });
        else
          await inspectAll(cli, options.format, refs, async (ref) =>
            api.printable((await api.get(connection, ref)).file),
          );
      });
    },
  };
}

function printPretty(cli: Cli, file: StoredFile, users: readonly FileUser[]): void {
  const { id, spec, meta, revision, data } = file;
  const services = users.map((user) =>
    user.revision === revision
      ? user.serviceName
      : `${user.serviceName} (revision ${user.revision})`,
  );
  const labels = Object.entries(spec?.labels ?? {}).map(([key, value]) => ` - ${key}=${value}`);
  const lines = [
    `ID:         ${id}`,
    `Name:       ${spec?.name ?? ''}`,
    ...(labels.length === 0 ? [] : ['Labels:', ...labels]),
    `Revision:   ${revision}`,
    `Created at: ${new Date(meta?.createdAtMs ?? 0).toISOString()}`,
    `Services:   ${services.join(', ')}`.trimEnd(),
    ...(data.length === 0 ? [] : ['Data:']),
  ];
  cli.terminal.out(`${lines.join('\n')}\n`);
  if (data.length > 0) cli.terminal.out(data);
  cli.terminal.out('\n');
}
