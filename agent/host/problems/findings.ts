/** Finds the problems of a host from its facts. Pure. */
import type { Ms } from '#lib';
import { HostProblem, HostProblemImpact } from '#proto';
import { installing, tools } from './tools.ts';

export interface Disk {
  /** A directory on the disk that Tessera or containerd writes to. */
  readonly path: string;
  readonly isReadOnly: boolean;
  readonly sizeBytes: number;
  readonly availableBytes: number;
}

export interface HostLoad {
  readonly memoryBytes: number;
  readonly memoryAvailableBytes: number;
  /** Percentage of the last minute in which some process waited for memory (PSI); 0 if the kernel does not measure it. */
  readonly memoryStallPercent: number;
  /** Processes and threads. */
  readonly processes: number;
  readonly processesMax: number;
}

export interface HostFacts {
  /** Programs of `tools` that are not installed. */
  readonly missingTools: readonly string[];
  /** Why containerd does not respond; empty if it does. */
  readonly containerdError: string;
  readonly hasVxlan: boolean;
  readonly hasOverlayfs: boolean;
  /** Whether bridged packets can pass the IP rules (br_netfilter). */
  readonly hasBridgeFilter: boolean;
  readonly disks: readonly Disk[];
  /** Other disks, which hold only volumes. */
  readonly volumeDisks?: readonly Disk[];
  /** Undefined if the host does not report it. */
  readonly load?: HostLoad | undefined;
}

const { WARNING, OVERLAY_NETWORKS, NETWORKS, ALL_TASKS } = HostProblemImpact;

/** Without `bridge` only overlay networks fail; without the others, tasks run with restrictions. */
const impacts: Readonly<Record<string, HostProblemImpact>> = {
  bridge: OVERLAY_NETWORKS,
  ss: WARNING,
  conntrack: WARNING,
  rsync: WARNING,
};
/** A disk with less available space counts as full; for a small disk the threshold is 5% of its size. */
const availableMinBytes = 64 << 20;
const availableMinShare = 0.05;
/** Clock differences that count as a problem. Reported in steps, so that the text does not change with every check. */
const clockSteps: readonly (readonly [Ms, string])[] = [
  [86_400_000, 'a day'],
  [3_600_000, 'an hour'],
  [60_000, 'a minute'],
  [10_000, '10 seconds'],
];

/** The problem and its remedy in one line. */
export const problemText = ({ what, remedy }: HostProblem): string =>
  remedy === '' ? what : `${what}; ${remedy}`;

/** Worst first. `clockAheadMs`: offset from the managers' clock; 0 = none, or unknown. */
export function findProblems(facts: HostFacts, clockAheadMs: Ms): readonly HostProblem[] {
  const problems = [
    ...containerd(facts),
    ...facts.disks.flatMap(diskProblem),
    ...missing(facts),
    ...kernel(facts),
    ...clock(clockAheadMs),
  ];
  return problems.toSorted((a, b) => b.impact - a.impact);
}

function containerd({ containerdError }: HostFacts): readonly HostProblem[] {
  if (containerdError === '') return [];
  return [
    HostProblem.create({
      code: 'containerd',
      what: 'containerd does not answer',
      remedy:
        "start it ('systemctl restart containerd') and check its log ('journalctl -u containerd')",
      impact: ALL_TASKS,
    }),
  ];
}

const readOnlyRemedy = "check 'dmesg' for the reason, repair it and mount it writable";

function diskProblem(disk: Disk): readonly HostProblem[] {
  const { path, isReadOnly, sizeBytes, availableBytes } = disk;
  if (isReadOnly)
    return [
      HostProblem.create({
        code: 'disk',
        what: `the file system of ${path} is read-only`,
        remedy: readOnlyRemedy,
        impact: ALL_TASKS,
      }),
    ];
  if (availableBytes >= Math.min(availableMinBytes, sizeBytes * availableMinShare)) return [];
  return [
    HostProblem.create({
      code: 'disk',
      what: `the disk of ${path} is full`,
      remedy: "free disk space; 'tsctl image prune' removes unused images",
      impact: ALL_TASKS,
    }),
  ];
}

/** Only a warning: tasks without volumes still run, and a database must be able to start, to delete data. */
export function volumeDiskProblem({ path, isReadOnly }: Disk): HostProblem {
  return HostProblem.create({
    code: 'disk',
    what: `the disk of the volumes in ${path} is ${isReadOnly ? 'read-only' : 'full, or nearly so'}`,
    remedy: isReadOnly
      ? readOnlyRemedy
      : "enlarge the disk, delete data, or move a volume with 'tsctl volume move VOLUME NODE'",
    impact: WARNING,
  });
}

function missing({ missingTools }: HostFacts): readonly HostProblem[] {
  return missingTools.map((name) =>
    HostProblem.create({
      code: name,
      what: `the program '${name}' is not installed; it is required for ${tools[name]?.purpose ?? 'tasks'}`,
      remedy: installing(name),
      impact: impacts[name] ?? NETWORKS,
    }),
  );
}

function kernel({ hasVxlan, hasOverlayfs, hasBridgeFilter }: HostFacts): readonly HostProblem[] {
  const problems: HostProblem[] = [];
  if (!hasVxlan)
    problems.push(
      HostProblem.create({
        code: 'vxlan',
        what: 'the kernel has no VXLAN support, which overlay networks need',
        remedy:
          "load the module ('modprobe vxlan') or use a kernel with it; for minimal cloud kernels it is in an extra package",
        impact: OVERLAY_NETWORKS,
      }),
    );
  if (!hasBridgeFilter)
    problems.push(
      HostProblem.create({
        code: 'br_netfilter',
        what: 'the kernel does not filter bridged packets, which virtual IPs, published ports and isolated networks need',
        remedy: "load the module ('modprobe br_netfilter') or use a kernel with it",
        impact: OVERLAY_NETWORKS,
      }),
    );
  if (!hasOverlayfs)
    problems.push(
      HostProblem.create({
        code: 'overlayfs',
        what: 'the kernel has no overlayfs support, which containers need',
        remedy: "load the module ('modprobe overlay') or use a kernel with it",
        impact: ALL_TASKS,
      }),
    );
  return problems;
}

function clock(aheadMs: Ms): readonly HostProblem[] {
  const step = clockSteps.find(([atLeastMs]) => Math.abs(aheadMs) >= atLeastMs);
  if (step === undefined) return [];
  return [
    HostProblem.create({
      code: 'clock',
      what: `the clock of this host is more than ${step[1]} ${aheadMs > 0 ? 'ahead of' : 'behind'} the managers' clock`,
      remedy:
        "synchronize all hosts with NTP ('timedatectl set-ntp true', or install chrony): certificates and log timestamps depend on it",
      impact: WARNING,
    }),
  ];
}
