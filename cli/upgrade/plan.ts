/** Decides in which order nodes are upgraded, and what to do next. Pure. */
import { compareDebianVersions } from '#lib';
import { NodeRole, NodeState, UpgradeMethod } from '#proto';
import type { Node } from '#proto';

export type UpgradeRole = 'worker' | 'follower' | 'leader';
/** `install`: with `tsctl upgrade FILE`. `start`: the node is down. */
export type UpgradeAction = 'none' | 'install' | 'manual' | 'start';

export interface PlannedNode {
  readonly id: string;
  readonly hostname: string;
  readonly role: UpgradeRole;
  /** Empty if unknown. */
  readonly version: string;
  readonly action: UpgradeAction;
  /** The next step, in human-readable form. */
  readonly next: string;
}

export interface UpgradePlan {
  readonly version: string;
  /** In the order of the upgrade. */
  readonly nodes: readonly PlannedNode[];
}

export interface UpgradeTarget {
  readonly version: string;
  /** The package's architecture; undefined = any. */
  readonly architecture?: string;
}

/** What comes next: a node to upgrade, a reason to stop, or nothing. */
export type UpgradeStep =
  | { readonly kind: 'install'; readonly node: PlannedNode }
  | { readonly kind: 'blocked'; readonly nodes: readonly PlannedNode[] }
  | { readonly kind: 'done'; readonly down: readonly PlannedNode[] };

const order: readonly UpgradeRole[] = ['worker', 'follower', 'leader'];

const roleOf = ({ role, managerStatus }: Node): UpgradeRole => {
  if (role !== NodeRole.MANAGER && managerStatus === undefined) return 'worker';
  return managerStatus?.isLeader === true ? 'leader' : 'follower';
};

/** The newest version in the cluster. */
export function newestVersion(nodes: readonly Node[]): string {
  const versions = nodes.map(({ description }) => description?.tesseraVersion ?? '');
  return versions.toSorted(compareDebianVersions).at(-1) ?? '';
}

/** `target` defaults to the newest version in the cluster. */
export function planUpgrade(nodes: readonly Node[], target?: UpgradeTarget): UpgradePlan {
  const wanted = target ?? { version: newestVersion(nodes) };
  const planned = nodes.map((node) => plannedNode(node, wanted));
  const sorted = planned.toSorted(
    (a, b) =>
      order.indexOf(a.role) - order.indexOf(b.role) ||
      a.hostname.localeCompare(b.hostname, 'en', { numeric: true }),
  );
  return { version: wanted.version, nodes: sorted };
}

function plannedNode(node: Node, target: UpgradeTarget): PlannedNode {
  const { hostname = '', tesseraVersion: version = '' } = node.description ?? {};
  const own = { id: node.id, hostname: hostname || node.id, role: roleOf(node), version };
  const isDone = version === target.version;
  if (node.status?.state === NodeState.DOWN)
    return { ...own, action: 'start', next: `down: start it${isDone ? '' : ', then upgrade it'}` };
  if (isDone) return { ...own, action: 'none', next: 'up to date' };
  const architecture = node.description?.platform?.architecture ?? '';
  if (target.architecture !== undefined && architecture !== target.architecture)
    return { ...own, action: 'manual', next: `needs the package for ${architecture}` };
  const method = node.description?.upgradeMethod ?? UpgradeMethod.UNKNOWN;
  if (method === UpgradeMethod.PACKAGE)
    return { ...own, action: 'install', next: 'tsctl upgrade FILE.deb' };
  const file = `tessera_${target.version}_${architecture || 'ARCH'}.deb`;
  return { ...own, action: 'manual', next: manualStep(method, file) };
}

function manualStep(method: UpgradeMethod, file: string): string {
  const install = `copy the package there, run 'apt install --no-install-recommends ./${file}'`;
  switch (method) {
    case UpgradeMethod.NPM:
      return "run 'npm install' with the new package there, restart tesserad";
    case UpgradeMethod.SOURCE:
      return 'update the source tree there, restart tesserad';
    case UpgradeMethod.LAB:
      return "a lab host: run 'tsctl lab down' and 'tsctl lab up' with the new version";
    case UpgradeMethod.NO_SERVICE:
      return `${install} and restart tesserad`;
    case UpgradeMethod.NOT_ALLOWED:
      return `--allow-upgrades is off: ${install}`;
    default:
      return `its tesserad is too old to accept packages: ${install}`;
  }
}

/** All nodes of one role are upgraded before the next role starts, except workers that are down. */
export function nextStep({ nodes }: UpgradePlan): UpgradeStep {
  for (const role of order) {
    const open = nodes.filter((node) => node.role === role && node.action !== 'none');
    const install = open.find(({ action }) => action === 'install');
    const isHeld = role !== 'worker' && open.some(({ action }) => action === 'start');
    // Restarting a manager while another one is down could lose quorum.
    if (install !== undefined && !isHeld) return { kind: 'install', node: install };
    const blocking = open.filter(({ action }) =>
      isHeld ? action === 'start' : action === 'manual',
    );
    if (blocking.length > 0) return { kind: 'blocked', nodes: blocking };
  }
  return { kind: 'done', down: nodes.filter(({ action }) => action === 'start') };
}
