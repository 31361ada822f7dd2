/**
 * `tsctl stats --recommend`. All lines but the commands are shell comments, so that the whole output can be pasted. They
 * have no quotes or redirections, because an interactive zsh does not know comments.
 */
import type { Connection } from '#client/connection';
import { listServices } from '#client/lists';
import { durationText, humanMemory } from '#lib';
import type { Ms } from '#lib';
import { ControlService, coarseUsage, fineUsage, reservationsOf } from '#proto';
import type { Resources, Service, ServiceSpec } from '#proto';
import { kindLabel } from '#spec/namespace';
import { stackOf } from '#spec/stack-label';
import type { Cli } from '../cli.ts';
import type { GlobalOptions } from '../flags/global-flags.ts';
import { printList } from '../output/list.ts';
import { renderTable } from '../output/table.ts';
import type { HistoryOptions } from './print-history.ts';
import { durationSince, readHistory, warn } from './read-history.ts';
import type { TimedSeries } from './read-history.ts';
import { historyMinMs, observe, recommend } from './recommend.ts';
import type { Amounts, Observed, Recommendation } from './recommend.ts';

interface Advice {
  readonly id: string;
  readonly spec: ServiceSpec;
  readonly observed: Observed;
  readonly proposed: Recommendation | undefined;
}

/** With less, the busiest hour of the day may be missing. */
const wholeDayMs: Ms = 23 * 3_600_000;

const sizeFlag = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)}m`;

/** A limit of memory plus swap must not be below the memory limit: it keeps its amount of swap. */
function flagsOf({ spec, proposed }: Advice): readonly string[] {
  if (proposed === undefined) return [];
  const { reservations, limits } = proposed;
  const { memorySwapBytes = -1, limits: current } = spec.task?.resources ?? {};
  const totalBytes = limits.memoryBytes + memorySwapBytes - (current?.memoryBytes ?? 0);
  return [
    ...(reservations.cpus === undefined ? [] : ['--reserve-cpu', String(reservations.cpus)]),
    ...(limits.cpus === undefined ? [] : ['--limit-cpu', String(limits.cpus)]),
    ...['--reserve-memory', sizeFlag(reservations.memoryBytes)],
    ...['--limit-memory', sizeFlag(limits.memoryBytes)],
    ...(memorySwapBytes > 0 ? ['--memory-swap', sizeFlag(totalBytes)] : []),
  ];
}

function notesOf({ spec, observed, proposed }: Advice): readonly string[] {
  const { historyMs, peak, oomKills, oomLimitBytes } = observed;
  const notes: string[] = [];
  if (oomKills > 0) {
    const where =
      oomLimitBytes > 0 ? `at a limit of up to ${humanMemory(oomLimitBytes)}` : 'without a limit';
    notes.push(
      `It ran out of memory ${oomKills === 1 ? 'once' : `${oomKills} times`} ${where}, so its real need is unknown.`,
    );
  }
  if (proposed === undefined)
    return [
      ...notes,
      `A proposal needs at least ${durationText(historyMinMs)} of history: try again when it has run longer.`,
    ];
  if (historyMs < wholeDayMs)
    notes.push('This is less than a day, so it may lack the busiest time.');
  const cpuLimit = (spec.task?.resources?.limits?.cpuNano ?? 0) / 1e9;
  if (cpuLimit > 0 && peak.cpus >= 0.9 * cpuLimit)
    notes.push('It has reached its CPU limit, so it may need more than was measured.');
  if ((spec.task?.containers.length ?? 0) > 1)
    notes.push('The figures are for all containers of a task, but limits apply to each.');
  if (Object.values(sidecarReservations(spec)).some((amount) => amount > 0))
    notes.push('The reservation leaves out what its sidecars reserve for themselves.');
  const { cpu, memory } = spec.autoscale ?? {};
  if ([cpu, memory].some((one) => one?.target?.kind === 'percent'))
    notes.push('It scales by a percentage of its reservation: a new one changes the replicas.');
  if (kindLabel in spec.labels)
    notes.push('Also set resources in its manifest, or the next deployment undoes this.');
  else if (stackOf(spec) !== '')
    notes.push('Also set deploy.resources in its stack, or the next deployment undoes this.');
  return notes;
}

const amountsOf = (resources: Resources | undefined): Amounts => ({
  cpus: (resources?.cpuNano ?? 0) / 1e9,
  memoryBytes: resources?.memoryBytes ?? 0,
});

/** What the containers that keep running reserve for themselves, on top of the service's reservation. */
function sidecarReservations({ task }: ServiceSpec): Amounts {
  const initContainers = task?.initContainers.filter(({ isSidecar }) => isSidecar) ?? [];
  return amountsOf(reservationsOf(task && { ...task, initContainers, resources: undefined }));
}

function tableOf({ spec, observed }: Advice, proposed: Recommendation): readonly string[] {
  const current = spec.task?.resources;
  const row = (label: string, of: keyof Amounts, text: (value: number) => string): string[] => {
    const change = (side: keyof Recommendation): string => {
      const before = amountsOf(current?.[side])[of];
      const [now, after] = [before === 0 ? 'none' : text(before), proposed[side][of]];
      return after === undefined || text(after) === now ? now : `${now} → ${text(after)}`;
    };
    const measured = [observed.usual, observed.peak].map((amounts) =>
      observed.historyMs === 0 ? '--' : text(amounts[of]),
    );
    return [label, ...measured, change('reservations'), change('limits')];
  };
  const rows = [
    row('CPUs', 'cpus', (cpus) => String(Number(cpus.toFixed(3)))),
    row('memory', 'memoryBytes', humanMemory),
  ];
  return renderTable(['PER TASK', 'USUAL', 'PEAK', 'RESERVATION', 'LIMIT'], rows)
    .trimEnd()
    .split('\n');
}

const shellWord = (word: string): string =>
  /^[\w@%+:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;

/** The command must reach the cluster that was asked. */
function commandOf(
  advice: Advice,
  { host, context, tlsCa, tlsCert, tlsKey }: GlobalOptions,
): string {
  const target = Object.entries({
    host,
    context,
    'tls-ca': tlsCa,
    'tls-cert': tlsCert,
    'tls-key': tlsKey,
  }).flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag}`, value]));
  return ['tsctl', ...target, 'service', 'update', ...flagsOf(advice), advice.spec.name]
    .map(shellWord)
    .join(' ');
}

function textOf(advice: Advice, globals: GlobalOptions): string {
  const { spec, observed, proposed } = advice;
  const { historyMs } = observed;
  const amount = durationText(historyMs, historyMs < 3_600_000 ? ['m', 's'] : ['h', 'm']);
  const comments = [
    `${spec.name}: ${historyMs === 0 ? 'no' : `${amount} of`} history`,
    ...(proposed === undefined ? [] : tableOf(advice, proposed)),
    ...notesOf(advice),
  ];
  const command = proposed === undefined ? '' : `${commandOf(advice, globals)}\n`;
  return comments.map((line) => `# ${line}\n`).join('') + command;
}

function jsonOf(advice: Advice): object {
  const { id, spec, observed, proposed } = advice;
  const tidy = ({ cpus, memoryBytes }: Amounts): Amounts => ({
    cpus: Number(cpus.toFixed(4)),
    memoryBytes: Math.round(memoryBytes),
  });
  return {
    id,
    name: spec.name,
    historyMs: observed.historyMs,
    usual: tidy(observed.usual),
    peak: tidy(observed.peak),
    oomKills: observed.oomKills,
    ...proposed,
    flags: flagsOf(advice),
    notes: notesOf(advice),
  };
}

async function findServices(
  connection: Connection,
  refs: readonly string[],
): Promise<readonly Service[]> {
  if (refs.length === 0) return (await listServices(connection)).services;
  const found = new Map<string, Service>();
  for (const ref of refs) {
    const { service } = await connection.call(ControlService.getService, { ref });
    if (service !== undefined) found.set(service.id, service);
  }
  return [...found.values()];
}

/** Whether the last hour, which has finer steps, has all that the series has. */
function isYoung({ tasks, oomKills, stepMs }: TimedSeries): boolean {
  const first = tasks.findIndex((count, at) => count > 0 || (oomKills[at] ?? 0) > 0);
  return (
    stepMs > fineUsage.stepMs &&
    first >= 0 &&
    (tasks.length - first) * stepMs <= fineUsage.durationMs
  );
}

async function adviceFor(
  cli: Cli,
  refs: readonly string[],
  durationMs: Ms,
): Promise<readonly Advice[]> {
  const connection = await cli.connect();
  const services = await findServices(connection, refs);
  const all = await readHistory(connection, { refs: services.map(({ id }) => id), durationMs });
  const young = await readHistory(connection, {
    refs: all.series.filter(isYoung).map(({ id }) => id),
    durationMs: fineUsage.durationMs,
  });
  warn(cli, [...all.warnings, ...young.warnings]);
  const byId = new Map([...all.series, ...young.series].map((series) => [series.id, series]));
  return services.flatMap(({ id, spec }) => {
    const series = byId.get(id);
    if (spec === undefined || series === undefined) return [];
    const observed = observe(series, series.stepMs);
    return [{ id, spec, observed, proposed: recommend(observed, sidecarReservations(spec)) }];
  });
}

export async function printRecommendations(
  cli: Cli,
  refs: readonly string[],
  options: HistoryOptions,
  globals: GlobalOptions,
): Promise<void> {
  const { since, sortBy } = options;
  const durationMs = since === undefined ? coarseUsage.durationMs : durationSince(cli, since);
  const usedBy = ({ observed: { usual } }: Advice): number =>
    ({ cpu: usual.cpus, memory: usual.memoryBytes })[sortBy] ?? 0;
  const all = (await adviceFor(cli, refs, durationMs)).toSorted(
    (a, b) =>
      usedBy(b) - usedBy(a) || a.spec.name.localeCompare(b.spec.name, 'en', { numeric: true }),
  );
  if ((options.format ?? 'table') === 'table') {
    if (all.length === 0) cli.terminal.err('There are no services.\n');
    cli.terminal.out(all.map((advice) => textOf(advice, globals)).join('\n'));
    return;
  }
  printList(cli, options, {
    headers: ['NAME', 'FLAGS'],
    items: all,
    row: (advice) => [advice.spec.name, flagsOf(advice).join(' ')],
    id: ({ id }) => id,
    name: ({ spec }) => spec.name,
    json: jsonOf,
    fields: { ID: ({ id }) => id },
  });
}
