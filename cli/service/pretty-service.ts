/** The output of `service inspect --pretty`, in docker's order. */
import { humanMemory } from '#lib';
import { FailureActionNames, MountKindNames, filesOf, payloadVariablesOf } from '#proto';
import { fieldsOfStorage } from '#spec/volume-storage';
import { dockerSocketText } from '#proto';
import { UpdateOrderNames, UpdateState, UpdateStateNames } from '#proto';
import type {
  ContainerSpec,
  DisruptionConfig,
  HealthCheck,
  ResourceRequirements,
  Service,
  UpdateConfig,
} from '#proto';
import { container as containerTable } from '#spec/catalogue/container';
import { placement as placementTable } from '#spec/catalogue/placement';
import { resources as resourcesTable } from '#spec/catalogue/resources';
import { labelledValues } from '#spec/catalogue/settings';
import { restart, task } from '#spec/catalogue/task';
import { imageWithDigest } from '#spec/service/image-digest';
import { jobSections, modeName } from './pretty-job.ts';
import { networkSections } from './pretty-attachments.ts';
import { section, word } from '../output/pretty-sections.ts';
import type { Line } from '../output/pretty-sections.ts';
import { genericText, shortDuration, titleCase } from '#spec/units';
import { replicasOf } from '#proto';
import { autoscaleScheduleText, autoscaleText } from '#spec/service/syntax/autoscale';

function labelLines(labels: Readonly<Record<string, string>>): string[] {
  const pairs = Object.entries(labels).map(([key, value]) => ` ${key}=${value}`);
  return pairs.length === 0 ? [] : ['Labels:', ...pairs];
}

function updateSection(
  title: string,
  update: UpdateConfig | undefined,
  isOrderAutomatic = false,
  isActionAutomatic = false,
): string[] {
  const order = isOrderAutomatic && !update?.order ? 'start-first where possible' : '';
  const action = isActionAutomatic && !update?.failureAction ? 'rollback' : '';
  if (update === undefined)
    return order + action === ''
      ? []
      : section(title, [
          ['On failure', action],
          ['Order', order],
        ]);
  return section(title, [
    ['Parallelism', update.parallelism === 0 ? 'all' : String(update.parallelism)],
    ['Delay', update.delayMs === 0 ? '' : shortDuration(update.delayMs)],
    ['On failure', action || word(FailureActionNames, update.failureAction)],
    ['Monitor', shortDuration(update.monitorMs)],
    ['Partition', update.partition ? String(update.partition) : ''],
    ['Start timeout', update.startTimeoutMs ? shortDuration(update.startTimeoutMs) : ''],
    ['Canary tasks', update.canary ? String(update.canary) : ''],
    ['Canary requests', update.canaryPercent ? `${update.canaryPercent}%` : ''],
    ['Max failure ratio', String(update.maxFailureRatio)],
    ['Order', order || word(UpdateOrderNames, update.order)],
  ]);
}

function resourceLines({ reservations, limits }: Partial<ResourceRequirements> = {}): Line[] {
  return [
    ...labelledValues(resourcesTable.rows.reservations, reservations),
    ['Reserved resources', genericText(reservations?.generic ?? {})],
    ...labelledValues(resourcesTable.rows.limits, limits),
    ['Limit resources', genericText(limits?.generic ?? {})],
  ];
}

function containerSection(service: Service): string[] {
  const { initContainers = [], containers = [] } = service.spec?.task ?? {};
  const titled = [
    ...initContainers.map((one) => [one.isSidecar ? 'Sidecar' : 'Init container', one] as const),
    ...containers.map((one) => ['Container', one] as const),
  ];
  return titled.flatMap(([title, container]) =>
    section(`${title} ${container.name}`, [
      ['Image', imageWithDigest(container.image, service.imageDigests)],
      ['Command', container.command.join(' ')],
      ['Args', container.args.join(' ')],
      ['Env', container.env.join(' ')],
      ...labelledValues(containerTable, container),
      ['Capabilities', capabilities(container.capabilityAdd, container.capabilityDrop)],
      ...runtimeLines(container),
      ...resourceLines(container.resources),
      ['Startup check', healthWord(container.startup)],
      ['Health check', healthWord(container.health)],
      ['Readiness check', healthWord(container.readiness)],
      ...container.postStart.map(({ command }): Line => ['Post-start hook', command.join(' ')]),
      ...container.preStop.map(({ command }): Line => ['Pre-stop hook', command.join(' ')]),
      ...container.mounts.map(
        (mount): Line => [
          'Mount',
          `${mount.target} (${word(MountKindNames, mount.kind)} ${mount.source}` +
            `${mount.subpath === '' ? '' : `, subpath ${mount.subpath}`}${mount.isInMemory ? ', in memory' : ''}` +
            `${mount.isInMemory && mount.tmpfsSizeBytes > 0 ? `, ${humanMemory(mount.tmpfsSizeBytes)}` : ''}` +
            `${mount.isExisting ? ', existing' : ''}${mount.isCopyDisabled ? ', nocopy' : ''}${mount.isReadOnly ? ', read-only' : ''}` +
            Object.entries(fieldsOfStorage(mount.storage))
              .map((pair) => `, ${pair.join(' ')}`)
              .join('') +
            `${mount.content === '' ? '' : `, files from secret ${mount.content}`}${mount.isShared ? ', shared' : ''})`,
        ],
      ),
      ...payloadVariablesOf(container).map(
        ({ kind, reference }): Line => [titleCase(kind), `$${reference.env} (${reference.name})`],
      ),
      ...filesOf(container).map(
        ({ kind, reference, path }): Line => [titleCase(kind), `${path} (${reference.name})`],
      ),
    ]),
  );
}

function healthWord(health: HealthCheck | undefined): string {
  if (health === undefined) return '';
  const { test, intervalMs, timeoutMs, startPeriodMs, startIntervalMs } = health;
  const { initialDelayMs, retries, successes } = health;
  const times = Object.entries({
    intervalMs,
    timeoutMs,
    startPeriodMs,
    startIntervalMs,
    initialDelayMs,
  }).flatMap(([name, ms]) => (ms ? [`${timeWords[name]} ${shortDuration(ms)}`] : []));
  const count = Object.entries({ retries, successes }).flatMap(([name, n]) =>
    n ? [`${name} ${n}`] : [],
  );
  return [testWord(test), ...times, ...count].join(', ');
}

const timeWords: Readonly<Record<string, string>> = {
  intervalMs: 'interval',
  timeoutMs: 'timeout',
  startPeriodMs: 'start period',
  startIntervalMs: 'start interval',
  initialDelayMs: 'initial delay',
};

function testWord(test: HealthCheck['test']): string {
  switch (test?.kind) {
    case 'command':
      return test.command.args.join(' ');
    case 'http':
      return `${test.http.isHttps ? 'HTTPS' : 'HTTP'} ${test.http.port || ''}${test.http.path}`;
    case 'tcpPort':
      return `TCP ${test.tcpPort}`;
    case 'grpc':
      return `gRPC ${test.grpc.port}${test.grpc.service === '' ? '' : `/${test.grpc.service}`}`;
    case 'isDisabled':
      return 'disabled';
    default:
      return 'from the image';
  }
}

function runtimeLines(container: ContainerSpec): readonly Line[] {
  const { security, ulimits, devices, dockerSocket: socket } = container;
  const options = [
    security?.noNewPrivileges === true ? 'no-new-privileges' : '',
    security?.isNonRoot === true ? 'non-root' : '',
    security?.isSeccompUnconfined === true ? 'seccomp=unconfined' : '',
    security?.apparmorProfile ? `apparmor=${security.apparmorProfile}` : '',
    security?.areSystemPathsUnconfined === true ? 'systempaths=unconfined' : '',
  ];
  return [
    ['Docker socket', socket ? `${dockerSocketText(socket)} at ${socket.targets.join(' ')}` : ''],
    ['Security options', options.filter((option) => option !== '').join(' ')],
    ['Ulimits', ulimits.map(({ name, soft, hard }) => `${name}=${soft}:${hard}`).join(' ')],
    ['Devices', devices.map(({ source }) => source).join(' ')],
  ];
}

const capabilities = (added: readonly string[], dropped: readonly string[]): string =>
  [...added.map((name) => `+${name}`), ...dropped.map((name) => `-${name}`)].join(' ');

function autoscaleLines({ spec, autoscaleStatus: status }: Service): Line[] {
  if (spec?.autoscale === undefined || status === undefined) return [];
  const time = (atMs: number): string => new Date(atMs).toISOString().replace(/\.\d+/, '');
  const { previousReplicas, replicas, changedAtMs, reason, atMaxSinceMs } = status;
  return [
    ['Autoscale', autoscaleText(spec.autoscale)],
    ...spec.autoscale.schedules.map(
      (one): Line => ['Scheduled minimum', autoscaleScheduleText(one)],
    ),
    ['Last scaled', `${time(changedAtMs)}, from ${previousReplicas} to ${replicas}: ${reason}`],
    ['At maximum since', atMaxSinceMs === 0 ? '' : time(atMaxSinceMs)],
  ];
}

function headLines(service: Service): string[] {
  const { spec, updateStatus } = service;
  const mode = spec?.mode;
  const lines: Line[] = [
    ['ID', service.id],
    ['Name', spec?.name ?? ''],
    ['Service mode', modeName(spec)],
    ['Replicas', mode?.kind === 'replicated' ? String(replicasOf(service)) : ''],
    ...autoscaleLines(service),
    ['Completions', mode?.kind === 'replicatedJob' ? String(mode.replicatedJob.completions) : ''],
    ['Removing', service.isRemoving ? 'yes' : ''],
  ];
  if (updateStatus !== undefined && updateStatus.state !== UpdateState.NONE)
    lines.push(
      ['Update status', word(UpdateStateNames, updateStatus.state)],
      ['Update message', updateStatus.message],
    );
  return lines
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${`${name}:`.padEnd(19)}${value}`);
}

function unavailableWord(disruption: DisruptionConfig | undefined): string {
  const max = disruption?.maxUnavailable;
  if (max === undefined) return '';
  return max.kind === 'count' ? String(max.count) : `${max.percent}%`;
}

/** `names`: names of networks and services by ID. */
export function prettyService(
  service: Service,
  names: ReadonlyMap<string, string> = new Map(),
): string {
  const { spec } = service;
  const placement = spec?.task?.placement;
  const lines = [
    ...headLines(service),
    ...labelLines(spec?.labels ?? {}),
    ...jobSections(service),
    ...section('Placement', [
      ['Constraints', placement?.constraints.join(', ') ?? ''],
      ['Preferences', placement?.preferences.join(', ') ?? ''],
      ...labelledValues(placementTable, placement),
    ]),
    ...containerSection(service),
    ...section('All containers', [
      ...labelledValues(task, spec?.task),
      ['Process namespace', spec?.task?.isPidShared === true ? 'shared' : ''],
      ['Restarted', spec?.task?.containerRestart === undefined ? '' : 'one by one'],
    ]),
    ...section('Resources', resourceLines(spec?.task?.resources)),
    ...section('Restart', labelledValues(restart, spec?.task?.restart)),
    ...section('Disruption', [['Max unavailable', unavailableWord(spec?.disruption)]]),
    ...updateSection(
      'Update',
      spec?.update,
      spec?.automaticUpdate?.updateOrder,
      spec?.automaticUpdate?.failureAction,
    ),
    ...updateSection('Rollback', spec?.rollback, spec?.automaticUpdate?.rollbackOrder),
    ...networkSections(service, names),
  ];
  return `${lines.join('\n')}\n\n`;
}
