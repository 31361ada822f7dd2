/**
 * Detects when a host resource is nearly exhausted. Pressure begins at one threshold and ends at another, at least a
 * minute later, so that it does not flap with every task. Pure.
 */
import type { Ms } from '#lib';
import { NodePressure, PressureKind } from '#proto';
import type { Disk, HostFacts } from './findings.ts';

/** `lastMs`: when the resource was last found to be low (monotonic clock). */
export interface PressureState {
  readonly pressure: NodePressure;
  readonly lastMs: Ms;
}

const holdMs: Ms = 60_000;

/** At `begin` the pressure starts; it ends above (below for stalls and processes) `end`. */
const limits = {
  memoryAvailablePercent: { begin: 5, end: 10 },
  memoryStallPercent: { begin: 25, end: 10 },
  diskAvailablePercent: { begin: 5, end: 8 },
  /** On a large disk, a small percentage is still enough space. */
  diskAvailableBytes: { begin: 5 * 2 ** 30, end: 8 * 2 ** 30 },
  processesPercent: { begin: 90, end: 80 },
} as const;

const percent = (part: number, whole: number): number => (whole > 0 ? (100 * part) / whole : 100);
const gigabytes = (bytes: number): string => `${(bytes / 1e9).toFixed(1)} GB`;

/** Why each resource is low; `side` selects the `begin` or `end` thresholds. */
function shortages(
  { disks, load }: HostFacts,
  side: 'begin' | 'end',
): ReadonlyMap<PressureKind, string> {
  const found = new Map<PressureKind, string>();
  const disk = disks.find((one) => isDiskShort(one, side));
  if (disk !== undefined)
    found.set(
      PressureKind.DISK,
      `the disk of ${disk.path} has ${gigabytes(disk.availableBytes)} left`,
    );
  if (load === undefined) return found;
  const { memoryBytes, memoryAvailableBytes, memoryStallPercent, processes, processesMax } = load;
  const available = percent(memoryAvailableBytes, memoryBytes);
  if (available < limits.memoryAvailablePercent[side])
    found.set(PressureKind.MEMORY, `${gigabytes(memoryAvailableBytes)} of memory is available`);
  else if (memoryStallPercent > limits.memoryStallPercent[side])
    found.set(
      PressureKind.MEMORY,
      `processes stalled on memory for ${Math.round(memoryStallPercent)} % of the last minute`,
    );
  if (processesMax > 0 && percent(processes, processesMax) > limits.processesPercent[side])
    found.set(
      PressureKind.PROCESSES,
      `${processes} of ${processesMax} processes and threads are in use`,
    );
  return found;
}

const isDiskShort = ({ sizeBytes, availableBytes }: Disk, side: 'begin' | 'end'): boolean =>
  percent(availableBytes, sizeBytes) < limits.diskAvailablePercent[side] &&
  availableBytes < limits.diskAvailableBytes[side];

/** The disks of volumes that are short of space or read-only, after a check. `before`: the previous result. */
export const troubledVolumeDisks = (before: readonly Disk[], facts: HostFacts): readonly Disk[] =>
  (facts.volumeDisks ?? []).filter(
    (disk) =>
      disk.isReadOnly ||
      isDiskShort(disk, before.some(({ path }) => path === disk.path) ? 'end' : 'begin'),
  );

/** The pressures after a check. Ongoing ones keep their message. */
export function nextPressures(
  before: readonly PressureState[],
  facts: HostFacts,
  nowMs: Ms,
): readonly PressureState[] {
  const lasting = shortages(facts, 'end');
  const kept = before
    .map((one) => (lasting.has(one.pressure.kind) ? { ...one, lastMs: nowMs } : one))
    .filter(({ lastMs }) => nowMs < lastMs + holdMs);
  const known = new Set(kept.map(({ pressure }) => pressure.kind));
  const begun = [...shortages(facts, 'begin')]
    .filter(([kind]) => !known.has(kind))
    .map(([kind, what]) => ({ pressure: NodePressure.create({ kind, what }), lastMs: nowMs }));
  return [...kept, ...begun].toSorted((a, b) => a.pressure.kind - b.pressure.kind);
}
