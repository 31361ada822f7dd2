/** Entry point of tesserad: reads the options, starts the daemon, handles signals. */
import { parse } from 'yaml';
import { ClusterError, messageOf, version } from '#lib';
import { systemClock } from '#lib/clock-io';
import { pinoLogger } from '#lib/log-io';
import { prometheusMetrics } from '#lib/metrics-io';
import { systemRandom } from '#lib/random-io';
import { readTextFile } from '#lib/text-file-io';
import { isServiceRestart, notifyServiceManager } from './api/service-manager-io.ts';
import { agentMaker } from './agent/hosted-agent-io.ts';
import { containerdHost, hostChecker, monitorHost } from './agent/containerd-host-io.ts';
import { returnIdleMemory } from './idle-memory-io.ts';
import { LiveOptions } from './options/live-options.ts';
import { helpText, parseConfig, parseFlags } from './options/options.ts';
import type { Given } from './options/options.ts';
import { run } from './run-io.ts';
import type { Running } from './run-io.ts';
import { handleUncaughtErrors } from './uncaught-errors-io.ts';
import { simulatedHost } from './agent/simulated-host.ts';

/** After SIGTERM the process exits within this time even if something hangs. Containers keep running. */
const stopDeadlineMs = 5_000;
const usageError = 2;

async function readConfig(path: string | undefined): Promise<Given> {
  if (path === undefined) return {};
  const text = await readTextFile(path);
  let content: unknown;
  try {
    // With the failsafe schema all scalar values are strings, like flags.
    content = parse(text, { schema: 'failsafe' });
  } catch (error) {
    const [line] = messageOf(error).split('\n');
    throw new ClusterError('INVALID_ARGUMENT', `--config ${path}: ${line}`, { cause: error });
  }
  return parseConfig(content, path);
}

function fail(error: unknown, code: number): never {
  process.stderr.write(`tesserad: ${messageOf(error)}\n`);
  process.exit(code);
}

interface Start {
  readonly live: LiveOptions;
  readonly configFile: string | undefined;
}

async function readOptions(argv: readonly string[]): Promise<Start> {
  const invocation = parseFlags(argv);
  if (invocation.kind === 'run') {
    const { given, configFile } = invocation;
    return { live: new LiveOptions(given, await readConfig(configFile), process.env), configFile };
  }
  process.stdout.write(invocation.kind === 'help' ? helpText() : `tesserad ${version}\n`);
  process.exit(0);
}

const { live, configFile } = await readOptions(process.argv.slice(2)).catch((error: unknown) =>
  fail(error, usageError),
);
const options = live.current;
const log = pinoLogger(options.logLevel);
const metrics = prometheusMetrics();
const basics = { clock: systemClock(), random: systemRandom(), log, metrics };

async function reload(): Promise<void> {
  if (configFile === undefined) {
    log.info('SIGHUP ignored: tesserad was started without --config');
    return;
  }
  try {
    const { applied, needRestart } = live.reload(await readConfig(configFile));
    log.setLevel(options.logLevel);
    log.info('options reloaded', { changed: applied });
    if (needRestart.length > 0)
      log.warn('restart tesserad to apply these options', { options: needRestart });
  } catch (error) {
    log.error('options not reloaded: nothing was changed', { reason: messageOf(error) });
  }
}

// Also sent when the terminal closes.
let reloading = Promise.resolve();
process.on('SIGHUP', () => {
  reloading = reloading.then(reload);
});

handleUncaughtErrors(log, metrics);

let running: Running;
try {
  const monitor = options.runtime === 'simulated' ? undefined : monitorHost(options, basics);
  void monitor?.start();
  const makeHost = monitor === undefined ? simulatedHost() : containerdHost(options, monitor);
  const makeAgent = agentMaker(makeHost, { monitor, isRestart: isServiceRestart });
  const hostProblems = () => monitor?.problems ?? [];
  const checkHost = monitor === undefined ? undefined : hostChecker(options);
  const loadManager = async () => (await import('#manager/manager-io')).nodeManager;
  running = await run({ ...basics, options, makeAgent, loadManager, hostProblems, checkHost });
} catch (error) {
  fail(error, 1);
}
notifyServiceManager('READY=1', log);
returnIdleMemory();

for (const name of ['SIGTERM', 'SIGINT'] as const)
  process.once(name, () => {
    log.info('tesserad stopping', { signal: name });
    notifyServiceManager('STOPPING=1', log);
    setTimeout(() => process.exit(0), stopDeadlineMs).unref();
    running.stop().then(
      () => process.exit(0),
      (error: unknown) => {
        log.error('shutdown failed', { err: error });
        process.exit(1);
      },
    );
  });
