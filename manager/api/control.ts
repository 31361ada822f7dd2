import { guarded } from '../access/index.ts';
import type { CallAccess } from '../access/index.ts';
import { alertHandlers } from './alerts.ts';
import { auditHandlers } from './audit.ts';
import { methods } from '../access/methods.ts';
import type { MethodName } from '../access/methods.ts';
import type { ResolveImages } from './images/resolve-images.ts';
import { ownAccessHandlers } from './access/own-access.ts';
import type { AnyHandler } from '../access/roles/scoped-calls.ts';
import { providerHandlers } from './access/providers.ts';
import { sessionHandlers } from './access/sessions.ts';
import { tokenHandlers } from './access/tokens.ts';
import { userHandlers } from './access/users.ts';
import { backupHandlers } from './cluster/backup.ts';
import { autolockHandlers, clusterHandlers } from './cluster/cluster.ts';
import { diagnoseHandlers } from './networks/diagnose-networks.ts';
import { dnsZoneHandlers } from './networks/dns-zones.ts';
import { eventHandlers } from './events.ts';
import { execHandlers } from './services/exec.ts';
import { explainHandlers } from './placement/explain-placement.ts';
import { routeCertificateHandlers } from './certificates.ts';
import { fileHandlers } from './files.ts';
import { imageHandlers } from './images/images.ts';
import { localVolumeHandlers } from './volumes/local-volumes.ts';
import { logDrainHandlers } from './cluster/log-drains.ts';
import { logHandlers } from './services/logs.ts';
import { addressHandlers } from './networks/addresses.ts';
import { networkHandlers } from './networks/networks.ts';
import { routeHandlers } from './networks/routes.ts';
import { nodeHandlers } from './nodes/nodes.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { planHandlers } from './stacks/plan-changes.ts';
import { rebalanceHandlers } from './placement/rebalance.ts';
import { registryLoginHandlers } from './images/registry-logins.ts';
import { imageResolver, resolveHandlers } from './images/resolve-images.ts';
import { rootRotationHandlers } from './cluster/root-rotation.ts';
import { revisionHandlers, triggerHandlers, updateHandlers } from './services/service-updates.ts';
import { serviceHandlers } from './services/services.ts';
import { simulateHandlers } from './placement/simulate.ts';
import { stackHandlers } from './stacks/stacks.ts';
import { statsHandlers } from './services/task-stats.ts';
import { taskHandlers } from './services/tasks.ts';
import { usageHandlers } from './services/usage.ts';
import { upgradeHandlers } from './nodes/upgrade-node.ts';
import { snapshotHandlers } from './volumes/snapshots.ts';
import { volumeBackupHandlers } from './volumes/volume-backups.ts';
import { volumeDataHandlers } from './volumes/volume-data.ts';
import { volumeHandlers } from './volumes/volumes.ts';
import { summaryHandlers } from './watch-summary.ts';
import { watchHandlers } from './watch.ts';

/** Each makes the handlers of some methods. Those of unary writes, and those that roles below admin may call, are made for each call: they must be cheap, and keep no state. */
const groups = [
  clusterHandlers,
  rootRotationHandlers,
  autolockHandlers,
  backupHandlers,
  userHandlers,
  tokenHandlers,
  sessionHandlers,
  auditHandlers,
  providerHandlers,
  alertHandlers,
  nodeHandlers,
  upgradeHandlers,
  networkHandlers,
  fileHandlers,
  routeCertificateHandlers,
  dnsZoneHandlers,
  volumeHandlers,
  volumeDataHandlers,
  volumeBackupHandlers,
  snapshotHandlers,
  localVolumeHandlers,
  serviceHandlers,
  stackHandlers,
  triggerHandlers,
  revisionHandlers,
  updateHandlers,
  taskHandlers,
  statsHandlers,
  usageHandlers,
  explainHandlers,
  rebalanceHandlers,
  simulateHandlers,
  planHandlers,
  watchHandlers,
  summaryHandlers,
  eventHandlers,
  logHandlers,
  logDrainHandlers,
  execHandlers,
  imageHandlers,
  resolveHandlers,
  registryLoginHandlers,
  diagnoseHandlers,
  addressHandlers,
  routeHandlers,
  ownAccessHandlers,
] as const;

type Group = (options: ControlOptions, resolve: ResolveImages) => object;
type KeysOf<Handlers> = Handlers extends unknown ? keyof Handlers : never;
type Handled = KeysOf<ReturnType<(typeof groups)[number]>>;

/** A method that no group handles does not compile. */
const names: readonly Handled[] = Object.keys(methods) as MethodName[];

/**
 * The control API of one manager. Writes need the leader (on others the store returns NOT_LEADER), and so
 * do logs and images, because agents connect to the leader only.
 */
export function controlHandlers(options: ControlOptions): ControlHandlers {
  const log = options.log.child({ module: 'control' });
  const own: ControlOptions = { ...options, log };
  const resolveImages = imageResolver(own);
  const made = (group: Group, given: ControlOptions) =>
    group(given, resolveImages) as Record<MethodName, AnyHandler>;
  const entries = groups.flatMap((group) =>
    Object.entries(made(group, own)).map(([name, shared]) => [name, { group, shared }]),
  );
  const byName = Object.fromEntries(entries) as Record<
    MethodName,
    { readonly group: Group; readonly shared: AnyHandler }
  >;
  const scopedWatches = { count: 0 };
  const handlerOf = (method: MethodName, access?: CallAccess): AnyHandler => {
    const { group, shared } = byName[method];
    if (access === undefined) return shared;
    const watches = access.scope && { openWatches: scopedWatches };
    return made(group, { ...own, ...access, ...watches })[method];
  };
  return guarded(names, handlerOf, own);
}
