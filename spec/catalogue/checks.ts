/** The health, readiness and startup checks of a container. They run in it, or connect from the task's network to the task. */
import { GrpcHealthTest, HealthCheck, HealthCommand, HttpHealthTest } from '#proto';
import { limits } from '../limits.ts';
import { countMax } from '../service/settings/setting.ts';
import { hiddenText, hiddenWords } from './hidden.ts';
import { each, open, setting, table } from './table.ts';
import type { Details, Names, Table } from './table.ts';
import { duration, integer, orDefault, port } from './values.ts';

const time = orDefault(duration(limits.healthDurationMsMax));
const count = orDefault(integer(0, countMax));

/** The help of each flag that this kind of check has. */
type Help = Readonly<Partial<Record<keyof HealthCheck, string>>>;

function check(prefix: string, probe: string, help: Help): Table<HealthCheck> & Details {
  const [flag, kubernetes] = [(name: string) => `${prefix}-${name}`, `container.${probe}`];
  // Compose and Docker have only the health check.
  const inDocker = (compose: string, name: string): Names =>
    prefix === 'health'
      ? {
          compose: `healthcheck.${compose}`,
          docker: `ContainerSpec.Healthcheck.${name}`,
          dockerRun: `Healthcheck.${name}`,
        }
      : {};
  const rows = table(HealthCheck, {
    command: {
      ...table(HealthCommand, { args: hiddenWords, isShell: open }),
      flag: flag('cmd'),
      kubernetes: `${kubernetes}.exec.command`,
      ...inDocker('test', 'Test'),
    },
    http: {
      ...table(HttpHealthTest, {
        ...each(open, 'port isHttps followsRedirects'),
        path: hiddenText,
        headers: { ...hiddenWords, flag: flag('header') },
      }),
      flag: [flag('http'), flag('https')],
      kubernetes: `${kubernetes}.httpGet`,
    },
    tcpPort: setting(flag('tcp'), port, open, { kubernetes: `${kubernetes}.tcpSocket.port` }),
    grpc: {
      ...table(GrpcHealthTest, each(open, 'port service')),
      flag: flag('grpc'),
      kubernetes: `${kubernetes}.grpc`,
    },
    intervalMs: setting(flag('interval'), time, open, {
      help: help.intervalMs,
      kubernetes: `${kubernetes}.periodSeconds`,
      ...inDocker('interval', 'Interval'),
    }),
    timeoutMs: setting(flag('timeout'), time, open, {
      help: help.timeoutMs,
      kubernetes: `${kubernetes}.timeoutSeconds`,
      ...inDocker('timeout', 'Timeout'),
    }),
    initialDelayMs: setting(flag('initial-delay'), time, open, {
      help: help.initialDelayMs,
      kubernetes: `${kubernetes}.initialDelaySeconds`,
    }),
    startPeriodMs: setting(flag('start-period'), time, open, {
      help: help.startPeriodMs,
      ...inDocker('start_period', 'StartPeriod'),
    }),
    startIntervalMs: setting(flag('start-interval'), time, open, {
      help: help.startIntervalMs,
      ...inDocker('start_interval', 'StartInterval'),
    }),
    retries: setting(flag('retries'), count, open, {
      help: help.retries,
      kubernetes: `${kubernetes}.failureThreshold`,
      ...inDocker('retries', 'Retries'),
    }),
    successes: setting(flag('successes'), count, open, {
      help: help.successes,
      ...(help.successes && { kubernetes: `${kubernetes}.successThreshold` }),
    }),
    isDisabled: { ...open, flag: prefix === 'health' ? 'no-healthcheck' : [] },
    usesTaskAddress: open,
  });
  return { ...rows, heading: 'Health', kubernetes };
}

export const health = check('health', 'livenessProbe', {
  intervalMs: 'time between health checks (default 30s)',
  timeoutMs: 'maximum time to allow one health check to run (default 30s)',
  initialDelayMs:
    'time before the first health check, in which the container counts as healthy (default 0s)',
  startPeriodMs: 'start period during which failed checks are not counted (default 0s)',
  startIntervalMs: 'time between checks during the start period (default 5s)',
  retries: 'consecutive failures before a task is replaced (default 3)',
});

export const readiness = check('ready', 'readinessProbe', {
  intervalMs: 'time between readiness checks (default 5s)',
  timeoutMs: 'maximum time to allow one readiness check to run (default 5s)',
  initialDelayMs: 'time before the first readiness check (default 0s)',
  retries: 'consecutive failures before a task stops receiving connections (default 3)',
  successes: 'consecutive successes before a task receives connections (default 1)',
});

export const startup = check('startup', 'startupProbe', {
  intervalMs: 'time between startup checks (default 5s)',
  timeoutMs: 'maximum time to allow one startup check to run (default 5s)',
  initialDelayMs: 'time before the first startup check (default 0s)',
  retries: 'failed startup checks before a task is replaced (default 3)',
});
