import { ClusterError, UsageError } from '#lib';
import { ControlService } from '#proto';
import { warner } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { readInput } from '../../files/input-file-io.ts';
import { isInTheClear } from '../../flags/in-the-clear.ts';
import { addExamples, once } from '../../flags/shared-flags.ts';

interface Options {
  readonly url?: string;
  readonly urlFile?: string;
  readonly messageFormat?: string;
  readonly headerFile?: string;
  readonly caFile?: string;
  readonly replace?: boolean;
  readonly reset?: boolean;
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
        "From now on, every node sends the output of all containers to this address: as JSON lines or in Loki's format to https:// and http://, or as syslog messages to syslog+tls://, syslog+tcp:// and syslog+udp://. No command shows the address or the headers again.",
      )
      .argument('<NAME>', 'name of the drain')
      .option('--url <url>', 'address of the receiver', once('--url'))
      .option('--url-file <file>', 'read an address that holds a secret from a file; - = stdin')
      .option(
        '--message-format <format>',
        'json or loki for HTTP; syslog, or syslog-lines for a receiver that splits at newlines (default: by the address)',
        once('--message-format'),
      )
      .option(
        '--header-file <file>',
        "HTTP headers, one 'NAME: VALUE' a line; - = stdin",
        once('--header-file'),
      )
      .option('--ca-file <file>', "certificates to trust instead of the system's")
      .option(
        '--replace',
        'change the drain of this name: keep what is not given, and the lines that wait for it',
      )
      .option('--reset', 'with --replace, drop the earlier headers and CA certificates');
    addExamples(command, [
      'tsctl log-drain create central --url syslog+tls://logs.example.com:6514',
      'tsctl log-drain create loki --url https://loki.example.com/loki/api/v1/push',
      '# With a token',
      'echo "Authorization: Bearer $TOKEN" | tsctl log-drain create search \\',
      '  --url https://logs.example.com/ingest --header-file -',
    ]);
    command.action(async (name: string, options: Options) => {
      const { urlFile, headerFile, caFile, messageFormat: format } = options;
      const [replace, reset] = [options.replace === true, options.reset === true];
      if (reset && !replace) throw new UsageError('--reset requires --replace');
      const addresses = [options.url, urlFile].filter((one) => one !== undefined);
      const isUrlKept = replace && (reset || (headerFile ?? caFile ?? format) !== undefined);
      if (addresses.length > 1 || (addresses.length === 0 && !isUrlKept))
        throw new UsageError('give the address with either --url or --url-file');
      if ([urlFile, headerFile, caFile].filter((path) => path === '-').length > 1)
        throw new UsageError('only one file can be read from standard input');
      const read = async (flag: string, path: string | undefined): Promise<string> => {
        if (path === undefined) return '';
        const text = await readInput(cli, flag, path);
        if (text.trim() === '') throw new UsageError(`${flag}: the input is empty`);
        return text;
      };
      if (options.url === '') throw new UsageError('--url is empty: give the address');
      const request = {
        name,
        url: options.url ?? (await read('--url-file', urlFile)).trim(),
        headers: parseHeaders(await read('--header-file', headerFile)),
        caPem: await read('--ca-file', caFile),
        format: format ?? '',
        replace,
        reset,
      };
      const connection = await cli.connect();
      const { drain } = await connection.call(ControlService.createLogDrain, request);
      if (format && drain?.format !== format)
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `the managers are too old for --message-format, so drain ${name} has the usual format: upgrade them, then repeat this with --replace`,
        );
      if (request.url === '' ? drain?.type === 'http' : isInTheClear(request.url))
        warner(cli)(
          'the URL, the headers and the logs are not encrypted on their way: prefer https://',
        );
      cli.terminal.out(`${name}\n`);
    });
  },
};
