import { once } from 'node:events';
import { Option } from 'commander';
import type { Connection } from '#client/connection';
import { ClusterError, UsageError, hasCode } from '#lib';
import { ControlService } from '#proto';
import type { Cli } from '../cli.ts';
import type { CommandModule } from '../command.ts';
import { openInBrowser } from '../dashboard/browser-io.ts';
import { addExamples } from '../flags/shared-flags.ts';

interface Options {
  readonly gateway?: boolean;
  readonly logout?: boolean;
  readonly open: boolean;
  readonly port?: string;
}

function portOf(text = '0'): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new UsageError(`--port '${text}': use a number from 1 to 65535`);
}

function showLink(cli: Cli, url: string, { open }: Options): void {
  cli.terminal.out(`${url}\n`);
  if (open) openInBrowser(url, cli.env);
}

/** Fails here, and not in the browser, if the cluster cannot be shown. */
async function requireSummary(connection: Connection, signal: AbortSignal): Promise<void> {
  const done = new AbortController();
  const own = AbortSignal.any([signal, done.signal]);
  try {
    await connection.stream(ControlService.watchSummary, {}, own)[Symbol.asyncIterator]().next();
  } catch (error) {
    if (!hasCode(error, 'UNIMPLEMENTED')) throw error;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      "the managers are too old for the dashboard: update tesserad on them, see 'tsctl cluster status'",
    );
  } finally {
    done.abort();
  }
}

async function serveHere(cli: Cli, options: Options): Promise<void> {
  const port = portOf(options.port);
  const connection = await cli.connect();
  const { name } = await connection.call(ControlService.whoAmI);
  await requireSummary(connection, cli.signal);
  const { linkLifeMs, serveDashboard } = await import('../dashboard/local-server-io.ts');
  const dashboard = await serveDashboard(connection, cli.clock, port);
  try {
    const life = `${linkLifeMs / 60_000} minutes`;
    cli.terminal.err(`This link logs one browser in as ${name}, within ${life}:\n`);
    showLink(cli, dashboard.url, options);
    if (cli.env['SSH_CONNECTION'])
      cli.terminal.err(
        `To open it on your own machine, forward the port: ssh -L ${dashboard.port}:127.0.0.1:${dashboard.port} HOST\n`,
      );
    cli.terminal.err('The dashboard works while this command runs. Press Ctrl-C to stop it.\n');
    const stopped = cli.signal.aborted ? undefined : once(cli.signal, 'abort');
    const end = await Promise.race([dashboard.ended, stopped]);
    if (end === 'logged out') cli.terminal.err('Logged out.\n');
    if (end === 'link expired')
      throw new ClusterError(
        'DEADLINE_EXCEEDED',
        `the link was not opened within ${life}: run 'tsctl dashboard' again`,
      );
  } finally {
    await dashboard.close();
  }
}

async function linkToGateway(cli: Cli, options: Options): Promise<void> {
  const connection = await cli.connect();
  const { name } = await connection.call(ControlService.whoAmI);
  const link = await connection.call(ControlService.createLoginLink);
  const minutes = Math.round((link.expiresAtMs - cli.clock.now()) / 60_000);
  cli.terminal.err(`This link logs one browser in as ${name}, within ${minutes} minutes:\n`);
  showLink(cli, link.url, options);
  if (link.hasClusterCertificate)
    cli.terminal.err(
      "The browser must trust the cluster's root certificate, which 'tsctl swarm ca' prints.\n" +
        "'tsctl dashboard' without --gateway needs no certificate.\n",
    );
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Prints a link that logs one browser in as you, and opens it. The command serves the dashboard on this machine ' +
          'until you stop it, over its own connection to the cluster, so the cluster needs no open port.',
      )
      .addOption(
        new Option(
          '--gateway',
          "link to the cluster's gateway port, for any device, and exit",
        ).conflicts('port'),
      )
      .addOption(
        new Option('--logout', "end all your sessions at the cluster's gateway").conflicts([
          'gateway',
          'port',
        ]),
      )
      .option('--no-open', 'only print the link')
      .option('--port <PORT>', 'port on 127.0.0.1 (default: any free one)');
    addExamples(command, [
      'tsctl dashboard',
      'tsctl --context prod dashboard --port 8080',
      'tsctl dashboard --gateway --no-open',
    ]);
    command.action(async (options: Options) => {
      if (options.logout === true) {
        const { count } = await (await cli.connect()).call(ControlService.removeSessions);
        cli.terminal.out(`Ended ${count} ${count === 1 ? 'session' : 'sessions'}.\n`);
      } else await (options.gateway === true ? linkToGateway : serveHere)(cli, options);
    });
  },
};
