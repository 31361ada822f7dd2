/** Every method of the control API: what it does, and who may call it. */
import type { ControlService } from '#proto';

export type MethodName = keyof typeof ControlService;

/** Each role may do everything that the roles before it may. */
export type RoleName = 'viewer' | 'operator' | 'deployer' | 'admin';

export interface MethodDefinition {
  /** What it acts on and what it does, in the words of `tsctl`. The pair is unique. */
  readonly resource: string;
  readonly verb: string;
  /** It changes nothing, so it may be repeated after a lost connection. */
  readonly isRead: boolean;
  /** The lowest role that may call it. `anyone` needs a valid credential, but no role. */
  readonly role: RoleName | 'anyone';
  /** It concerns all stacks, so a role that is limited to some of them is not enough. */
  readonly isClusterWide?: true;
  /** It only reads, but returns keys, tokens or the data of applications: the audit log records it. */
  readonly isSensitive?: true;
}

type Row = (
  resource: string,
  verb: string,
  role: MethodDefinition['role'],
  more?: Pick<MethodDefinition, 'isClusterWide' | 'isSensitive'>,
) => MethodDefinition;

const read: Row = (resource, verb, role, more) => ({ resource, verb, role, isRead: true, ...more });
const write: Row = (...row) => ({ ...read(...row), isRead: false });

const clusterWide = { isClusterWide: true } as const;
const sensitive = { isSensitive: true } as const;

/** A method of control.proto that is missing here does not compile. */
export const methods: Readonly<Record<MethodName, MethodDefinition>> = {
  whoAmI: read('auth', 'whoami', 'anyone'),
  canI: read('auth', 'can-i', 'anyone'),

  getCluster: read('cluster', 'inspect', 'viewer'),
  getClusterStatus: read('cluster', 'status', 'viewer'),
  updateCluster: write('cluster', 'update', 'admin'),
  backupCluster: read('cluster', 'backup', 'admin', sensitive),
  rebalance: write('cluster', 'rebalance', 'admin'),
  simulate: read('cluster', 'simulate', 'viewer', clusterWide),
  watch: read('cluster', 'watch', 'viewer'),
  watchSummary: read('cluster', 'summary', 'viewer'),
  listEvents: read('event', 'list', 'viewer'),
  listAuditRecords: read('audit', 'list', 'admin'),
  getJoinTokens: read('join-token', 'inspect', 'admin', sensitive),
  rotateJoinToken: write('join-token', 'rotate', 'admin'),
  getUnlockKey: read('unlock-key', 'inspect', 'admin', sensitive),
  rotateUnlockKey: write('unlock-key', 'rotate', 'admin'),
  rotateRootCertificate: write('ca', 'rotate', 'admin'),

  listUsers: read('user', 'list', 'admin'),
  getUser: read('user', 'inspect', 'admin'),
  createUser: write('user', 'create', 'admin'),
  updateUser: write('user', 'update', 'admin'),
  inviteUser: write('user', 'invite', 'admin'),
  removeDevice: write('user', 'revoke', 'admin'),
  removeUser: write('user', 'remove', 'admin'),
  // Below admin: only the caller's own tokens, with at most the caller's grants.
  listTokens: read('token', 'list', 'anyone'),
  createToken: write('token', 'create', 'anyone'),
  removeToken: write('token', 'remove', 'anyone'),
  createLoginLink: write('session', 'create', 'anyone'),
  removeSessions: write('session', 'remove', 'anyone'),
  listProviders: read('auth-provider', 'list', 'admin'),
  createProvider: write('auth-provider', 'create', 'admin'),
  updateProvider: write('auth-provider', 'update', 'admin'),
  removeProvider: write('auth-provider', 'remove', 'admin'),
  createLoginRule: write('auth-rule', 'create', 'admin'),
  removeLoginRule: write('auth-rule', 'remove', 'admin'),

  listAlerts: read('alert', 'list', 'viewer'),
  createAlertSilence: write('alert', 'silence', 'operator'),
  removeAlertSilence: write('alert', 'unsilence', 'operator'),
  listAlertRules: read('alert-rule', 'list', 'viewer'),
  updateAlertRule: write('alert-rule', 'update', 'admin'),
  listAlertChannels: read('alert-channel', 'list', 'admin'),
  createAlertChannel: write('alert-channel', 'create', 'admin'),
  testAlertChannel: write('alert-channel', 'test', 'admin'),
  removeAlertChannel: write('alert-channel', 'remove', 'admin'),

  listAddresses: read('address', 'list', 'viewer'),
  createAddress: write('address', 'create', 'admin'),
  moveAddress: write('address', 'move', 'admin'),
  removeAddress: write('address', 'remove', 'admin'),

  listNodes: read('node', 'list', 'viewer'),
  getNode: read('node', 'inspect', 'viewer'),
  updateNode: write('node', 'update', 'admin'),
  removeNode: write('node', 'remove', 'admin'),
  upgradeNode: write('node', 'upgrade', 'admin'),

  listServices: read('service', 'list', 'viewer'),
  getService: read('service', 'inspect', 'viewer'),
  listRevisions: read('service', 'history', 'viewer'),
  explainPlacement: read('service', 'why', 'viewer'),
  serviceLogs: read('service', 'logs', 'operator'),
  createService: write('service', 'create', 'deployer'),
  // Operators may only scale and restart.
  updateService: write('service', 'update', 'operator'),
  triggerService: write('service', 'trigger', 'operator'),
  pauseUpdate: write('service', 'pause', 'operator'),
  resumeUpdate: write('service', 'resume', 'operator'),
  removeService: write('service', 'remove', 'deployer'),

  listTasks: read('task', 'list', 'viewer'),
  getTask: read('task', 'inspect', 'viewer'),
  getTaskStats: read('task', 'stats', 'viewer'),
  getUsageHistory: read('task', 'usage', 'viewer'),
  exec: write('task', 'exec', 'deployer'),
  // The leader's part of Exec, called by the manager that relays it.
  openExec: write('task', 'open-exec', 'deployer'),

  listStacks: read('stack', 'list', 'viewer'),
  getStack: read('stack', 'inspect', 'viewer'),
  listStackRevisions: read('stack', 'history', 'viewer'),
  stopStack: write('stack', 'stop', 'operator'),
  startStack: write('stack', 'start', 'operator'),
  readStackSecrets: read('stack', 'lookup', 'deployer', sensitive),
  deployStack: write('stack', 'deploy', 'deployer'),
  rollbackStack: write('stack', 'rollback', 'deployer'),
  cloneStack: write('stack', 'clone', 'deployer'),
  removeStack: write('stack', 'remove', 'deployer'),
  planChanges: read('plan', 'create', 'deployer'),
  applyPlan: write('plan', 'apply', 'deployer'),

  listNetworks: read('network', 'list', 'viewer'),
  getNetwork: read('network', 'inspect', 'viewer'),
  listRoutes: read('route', 'list', 'viewer'),
  probeRoutes: read('route', 'diagnose', 'viewer'),
  diagnoseNetworks: read('network', 'diagnose', 'operator', clusterWide),
  createNetwork: write('network', 'create', 'deployer'),
  removeNetwork: write('network', 'remove', 'deployer'),

  listCertificates: read('certificate', 'list', 'viewer'),
  getRouteRoots: read('certificate', 'ca', 'viewer'),
  retryCertificate: write('certificate', 'retry', 'operator'),
  renewCertificate: write('certificate', 'renew', 'admin'),

  listDnsZones: read('dns-zone', 'list', 'viewer', clusterWide),
  createDnsZone: write('dns-zone', 'create', 'admin'),
  updateDnsZone: write('dns-zone', 'update', 'admin'),
  removeDnsZone: write('dns-zone', 'remove', 'admin'),

  listSecrets: read('secret', 'list', 'viewer'),
  getSecret: read('secret', 'inspect', 'viewer'),
  showSecret: read('secret', 'show', 'deployer', sensitive),
  createSecret: write('secret', 'create', 'deployer'),
  updateSecretLabels: write('secret', 'update', 'deployer'),
  rotateSecret: write('secret', 'rotate', 'deployer'),
  removeSecret: write('secret', 'remove', 'deployer'),

  listConfigs: read('config', 'list', 'viewer'),
  getConfig: read('config', 'inspect', 'viewer'),
  createConfig: write('config', 'create', 'deployer'),
  updateConfigLabels: write('config', 'update', 'deployer'),
  rotateConfig: write('config', 'rotate', 'deployer'),
  removeConfig: write('config', 'remove', 'deployer'),

  listVolumes: read('volume', 'list', 'viewer'),
  getVolume: read('volume', 'inspect', 'viewer'),
  createVolume: write('volume', 'create', 'deployer'),
  updateVolume: write('volume', 'update', 'deployer'),
  removeVolume: write('volume', 'remove', 'deployer'),
  moveVolume: write('volume', 'move', 'deployer'),
  cancelVolumeMove: write('volume', 'cancel-move', 'deployer'),
  adoptVolume: write('volume', 'adopt', 'deployer'),
  // With a URL, it writes to an object store.
  backupVolume: write('volume', 'backup', 'deployer'),
  listVolumeBackups: read('volume', 'backups', 'deployer'),
  restoreVolume: write('volume', 'restore', 'deployer'),
  createSnapshot: write('volume', 'snapshot', 'deployer'),
  listSnapshots: read('volume', 'snapshots', 'viewer'),
  removeSnapshot: write('volume', 'remove-snapshot', 'deployer'),
  restoreSnapshot: write('volume', 'restore-snapshot', 'deployer'),
  cloneVolume: write('volume', 'clone', 'deployer'),
  // Local volumes have no owner.
  convertVolume: write('local-volume', 'convert', 'deployer', clusterWide),
  removeLocalVolume: write('local-volume', 'remove', 'deployer', clusterWide),

  listImages: read('image', 'list', 'viewer'),
  findImageLayers: read('image', 'find-layers', 'deployer'),
  loadImage: write('image', 'push', 'deployer'),
  resolveImage: read('image', 'resolve', 'deployer', clusterWide),
  pullImage: write('image', 'pull', 'deployer'),
  // An image is found by a name or a digest that any stack may use.
  readImage: read('image', 'save', 'deployer', { ...clusterWide, ...sensitive }),
  removeImage: write('image', 'remove', 'deployer', clusterWide),
  pruneImages: write('image', 'prune', 'deployer', clusterWide),

  listLogDrains: read('log-drain', 'list', 'admin'),
  createLogDrain: write('log-drain', 'create', 'admin'),
  removeLogDrain: write('log-drain', 'remove', 'admin'),

  listRegistryLogins: read('registry', 'list', 'admin'),
  loginRegistry: write('registry', 'login', 'admin'),
  checkRegistryLogin: read('registry', 'check', 'deployer', clusterWide),
  logoutRegistry: write('registry', 'logout', 'admin'),
};
