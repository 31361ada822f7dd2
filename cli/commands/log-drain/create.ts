import { UsageError } from '#lib';
import { ControlService } from '#proto';
import type { CommandModule } from '../../command.ts';
import { readInput } from '../../files/input-file-io.ts';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options {
  readonly url?: string;
  readonly urlFile?: string;
  readonly headerFile?: string;
  readonly caFile?: string;
  readonly replace?: boolean;
}

/** Errors name the line by its number, since it may hold a secret. */
function parseHeaders(text: string): Record<string, string> {
  const headers = text.split('\n').flatMap((line, at) => {
    if (line.trim() === '') return [];
    const colon = line.indexOf(':');
    if (colon < 1) throw new UsageError(`--header-file: line ${at + 1} is not NAME: VALUE`);
    return [[line.slice(0, colon).trim(), line.slice(colon + 1).trim()] as const];
  });
  return Object.fromEntries(headers);
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'From now on, every node sends the output of all containers to this address: as JSON lines to https:// and http://, or as syslog messages to syslog+tls://, syslog+tcp:// and syslog+udp://. No command shows the address or the headers again.',
      )
      .argument('<NAME>', 'name of the drain')
      .option('--url <url>', 'address of the receiver')
      .option('--url-file <file>', 'read an address that holds a secret from a file; - = stdin')
      .option('--header-file <file>', "HTTP headers, one 'NAME: VALUE' a line; - = stdin")
      .option('--ca-file <file>', "certificates to trust instead of the system's")
      .option('--replace', 'replace the drain of this name, and keep the lines that wait for it');
    addExamples(command, [
      'tsctl log-drain create central --url syslog+tls://logs.example.com:6514',
      '# With a token',
      'echo "Authorization: Bearer $TOKEN" | tsctl log-drain create search \\',
      '  --url https://logs.example.com/ingest --header-file -',
    ]);
    command.action(async (name: string, options: Options) => {
      const { urlFile, headerFile, caFile } = options;
      if ((options.url === undefined) === (urlFile === undefined))
        throw new UsageError('give the address with either --url or --url-file');
      if ([urlFile, headerFile, caFile].filter((path) => path === '-').length > 1)
        throw new UsageError('only one file can be read from standard input');
      const read = async (flag: string, path: string | undefined): Promise<string> =>
        path === undefined ? '' : await readInput(cli, flag, path);
      const request = {
        name,
        url: options.url ?? (await read('--url-file', urlFile)).trim(),
        headers: parseHeaders(await read('--header-file', headerFile)),
        caPem: await read('--ca-file', caFile),
        replace: options.replace === true,
      };
      const connection = await cli.connect();
      await connection.call(ControlService.createLogDrain, request);
      cli.terminal.out(`${name}\n`);
    });
  },
};
