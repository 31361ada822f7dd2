/** A request for every method of the control API, and the role that the method should need. */
import { ControlService, PlannedChange, StackSpec } from '#proto';
import type { CallContext, Handlers, Method, ServiceSpec } from '#proto';
import { aSpec } from './control.ts';

/** References to objects of one stack. */
export type Refs = Readonly<
  Record<'stack' | 'service' | 'job' | 'task' | 'network' | 'secret' | 'config' | 'volume', string>
>;

/** `*`: only with a grant for the whole cluster. `managers`: nobody with a token. */
export type Needed =
  | 'anyone'
  | 'viewer'
  | 'viewer*'
  | 'operator'
  | 'operator*'
  | 'deployer'
  | 'deployer*'
  | 'admin'
  | 'managers';

export type AnyMethod = Method<object, object>;

export const namesIn = (stack: string): Refs => ({
  stack,
  service: `${stack}_web`,
  job: `${stack}_job`,
  task: `${stack}_web.1`,
  network: `${stack}_net`,
  secret: `${stack}_key`,
  config: `${stack}_conf`,
  volume: `${stack}_data`,
});

export const inStack = (stack: string): Record<string, string> => ({
  'com.docker.stack.namespace': stack,
});

const data = Buffer.from('new');

/**
 * Written from the roles, not from the method table. Requests that remove something come last. `own`: the stack
 * that new objects are put in. `current`: the service as the caller has read it.
 */
export function everyMethod(
  refs: Refs,
  own: string,
  current: { readonly version: number; readonly spec: ServiceSpec | undefined },
): Readonly<Record<string, readonly [Needed, object]>> {
  const { stack, service, job, task, network, secret, config, volume } = refs;
  const labels = inStack(own);
  const start = {
    ref: service,
    action: { kind: 'readFiles', readFiles: { path: '/', followsLink: false } },
  };
  const image = `tessera.internal/${own}/web:1`;
  const removeStack = { ref: stack, removesVolumes: true };
  const change = PlannedChange.create({ request: { kind: 'removeStack', removeStack } });
  const user = { ref: 'nobody' };
  return {
    whoAmI: ['anyone', {}],
    canI: ['anyone', {}],
    listCertificates: ['viewer', {}],
    getRouteRoots: ['viewer', {}],
    listAddresses: ['viewer', {}],
    createAddress: ['admin', {}],
    moveAddress: ['admin', {}],
    removeAddress: ['admin', {}],
    listAlerts: ['viewer', { includesResolved: true }],
    listAlertRules: ['viewer', {}],
    createAlertSilence: [
      'operator',
      { objectType: 'service', objectRef: service, durationMs: 1000 },
    ],
    removeAlertSilence: ['operator', user],
    updateAlertRule: ['admin', { name: 'node-down' }],
    listDnsZones: ['viewer*', {}],
    createDnsZone: ['admin', {}],
    updateDnsZone: ['admin', {}],
    removeDnsZone: ['admin', { name: 'nobody' }],
    createAlertChannel: ['admin', {}],
    listAlertChannels: ['admin', {}],
    testAlertChannel: ['admin', { name: 'nobody' }],
    removeAlertChannel: ['admin', { name: 'nobody' }],
    retryCertificate: ['operator', { name: 'app.example.com' }],
    renewCertificate: ['admin', { name: 'app.example.com' }],
    listTokens: ['anyone', {}],
    createLoginLink: ['anyone', {}],
    removeSessions: ['anyone', {}],
    createToken: ['anyone', {}],
    removeToken: ['anyone', user],
    getCluster: ['viewer', {}],
    getClusterStatus: ['viewer', {}],
    listNodes: ['viewer', {}],
    getNode: ['viewer', { ref: 'host1' }],
    listServices: ['viewer', {}],
    getService: ['viewer', { ref: service }],
    listRevisions: ['viewer', { ref: service }],
    explainPlacement: ['viewer', { ref: service }],
    listTasks: ['viewer', { nodeRef: 'host1', includeHistory: true }],
    getTask: ['viewer', { ref: task }],
    getTaskStats: ['viewer', {}],
    getUsageHistory: ['viewer', { refs: [service, task], isAllNodes: true, includesTasks: true }],
    listStacks: ['viewer', {}],
    getStack: ['viewer', { ref: stack }],
    listStackRevisions: ['viewer', { ref: stack }],
    listNetworks: ['viewer', {}],
    getNetwork: ['viewer', { ref: network }],
    listSecrets: ['viewer', {}],
    getSecret: ['viewer', { ref: secret }],
    showSecret: ['deployer', { ref: secret }],
    listConfigs: ['viewer', {}],
    getConfig: ['viewer', { ref: config }],
    listVolumes: ['viewer', {}],
    getVolume: ['viewer', { ref: volume }],
    listImages: ['viewer', {}],
    listEvents: ['viewer', {}],
    watch: ['viewer', { isDetailed: true, fromVersion: 1 }],
    watchSummary: ['viewer', {}],
    simulate: ['viewer*', {}],
    serviceLogs: ['operator', { ref: service }],
    pauseUpdate: ['operator', { ref: service }],
    updateService: ['operator', { ref: service, ...current }],
    resumeUpdate: ['operator', { ref: service }],
    triggerService: ['operator', { ref: job, run: 1 }],
    stopStack: ['operator', { ref: stack }],
    startStack: ['operator', { ref: stack }],
    diagnoseNetworks: ['operator*', { networkRefs: ['none-such'] }],
    listRoutes: ['viewer', {}],
    probeRoutes: ['viewer', { serviceIds: [service] }],
    exec: ['deployer', { body: { kind: 'start', start: { ...start, containerName: '' } } }],
    openExec: ['managers', { start: { ...start, containerName: '' }, managerId: 'm1' }],
    createService: ['deployer', { spec: aSpec({ name: `${own}_new`, labels }), like: service }],
    createNetwork: ['deployer', { spec: { name: `${own}_new`, labels, subnets: [] } }],
    createSecret: ['deployer', { spec: { name: `${own}_new`, labels }, data }],
    createConfig: ['deployer', { spec: { name: `${own}_new`, labels }, data }],
    createVolume: ['deployer', { spec: { name: `${own}_new`, labels } }],
    updateSecretLabels: ['deployer', { ref: secret, labels }],
    updateConfigLabels: ['deployer', { ref: config, labels }],
    rotateSecret: ['deployer', { ref: secret, data }],
    rotateConfig: ['deployer', { ref: config, data }],
    updateVolume: ['deployer', { ref: volume, spec: { name: `${own}_data`, labels } }],
    moveVolume: ['deployer', { ref: volume, nodeRef: 'host1' }],
    cancelVolumeMove: ['deployer', { ref: volume }],
    adoptVolume: ['deployer', { ref: volume, nodeRef: 'host1' }],
    backupVolume: ['deployer', { ref: volume }],
    listVolumeBackups: ['deployer', { ref: volume }],
    restoreVolume: ['deployer', { part: { kind: 'header', header: { ref: volume } } }],
    findImageLayers: ['deployer', {}],
    loadImage: [
      'deployer',
      { part: { kind: 'header', header: { name: image, nodeRefs: ['none-such'] } } },
    ],
    resolveImage: ['deployer*', { image: 'not an image' }],
    pullImage: ['deployer', { image: 'not an image' }],
    planChanges: ['deployer', { change }],
    applyPlan: ['deployer', { sealed: data }],
    readStackSecrets: ['deployer', { name: stack }],
    rollbackStack: ['deployer', { ref: stack }],
    cloneStack: ['deployer', { ref: stack, name: own }],
    deployStack: ['deployer', { spec: StackSpec.create({ name: own }) }],
    createSnapshot: ['deployer', { ref: volume }],
    listSnapshots: ['viewer', { ref: volume }],
    removeSnapshot: ['deployer', { ref: volume, snapshot: 'none-such' }],
    restoreSnapshot: ['deployer', { ref: volume, snapshot: 'none-such' }],
    cloneVolume: ['deployer', { ref: volume, name: `${own}_clone`, labels }],
    convertVolume: ['deployer*', { name: 'none-such' }],
    removeLocalVolume: ['deployer*', { name: 'none-such' }],
    readImage: ['deployer*', { image: 'not an image' }],
    checkRegistryLogin: ['deployer*', { registry: 'not a registry' }],
    removeImage: ['deployer*', {}],
    pruneImages: ['deployer*', { nodeRefs: ['none-such'] }],
    updateCluster: ['admin', {}],
    backupCluster: ['admin', {}],
    rebalance: ['admin', { isPlanOnly: true }],
    getJoinTokens: ['admin', {}],
    rotateJoinToken: ['admin', {}],
    getUnlockKey: ['admin', {}],
    rotateUnlockKey: ['admin', {}],
    rotateRootCertificate: ['admin', { certificatePem: data }],
    updateNode: ['admin', { ref: 'none-such' }],
    removeNode: ['admin', { ref: 'none-such' }],
    upgradeNode: ['admin', {}],
    listLogDrains: ['admin', {}],
    createLogDrain: ['admin', {}],
    removeLogDrain: ['admin', {}],
    listRegistryLogins: ['admin', {}],
    loginRegistry: ['admin', { registry: 'not a registry', skipCheck: true }],
    logoutRegistry: ['admin', {}],
    listAuditRecords: ['admin', {}],
    createProvider: ['admin', {}],
    updateProvider: ['admin', {}],
    listProviders: ['admin', {}],
    removeProvider: ['admin', {}],
    createLoginRule: ['admin', {}],
    removeLoginRule: ['admin', {}],
    listUsers: ['admin', {}],
    getUser: ['admin', user],
    createUser: ['admin', {}],
    updateUser: ['admin', user],
    inviteUser: ['admin', user],
    removeDevice: ['admin', user],
    removeUser: ['admin', user],
    removeNetwork: ['deployer', { ref: network }],
    removeSecret: ['deployer', { ref: secret }],
    removeConfig: ['deployer', { ref: config }],
    removeVolume: ['deployer', { ref: volume }],
    removeService: ['deployer', { ref: service }],
    removeStack: ['deployer', removeStack],
  };
}

export const methodOf = (name: string): AnyMethod =>
  (ControlService as unknown as Record<string, AnyMethod>)[name] as AnyMethod;

/** Fills in the defaults at every depth. */
export function completed(codec: AnyMethod['request'], init: object): object {
  const message = { ...codec.create(init) } as Record<string, unknown>;
  for (const { name, shape, oneof, message: inner } of codec.fields) {
    const holder = (oneof === undefined ? message : message[oneof]) as typeof message | undefined;
    if (inner === undefined || shape !== 'one' || holder?.[name] === undefined) continue;
    const value = completed(inner(), holder[name] as object);
    if (oneof === undefined) message[name] = value;
    else message[oneof] = { ...holder, [name]: value };
  }
  return message;
}

export interface Outcome {
  /** The responses as they would be sent. A watch is read up to its first bookmark. */
  readonly sent: string;
  readonly error: { code: string; message: string; details: object } | undefined;
}

/** Calls a handler in this process. */
export async function outcomeOf(
  control: Handlers<typeof ControlService>,
  name: string,
  init: object,
  context: CallContext,
): Promise<Outcome> {
  const { request, response, requestStream, responseStream } = methodOf(name);
  const message = completed(request, init);
  const handler = (control as unknown as Record<string, (...all: unknown[]) => unknown>)[name];
  let sent = '';
  try {
    const answer = handler?.(requestStream ? ReadableStream.from([message]) : message, context);
    for await (const one of responseStream
      ? (answer as AsyncIterable<object>)
      : [answer as object]) {
      sent += Buffer.from(response.encode(one)).toString('latin1');
      if ('events' in one && (one.events as unknown[]).length === 0) break;
      if ('serviceSummaries' in one) break;
    }
    return { sent, error: undefined };
  } catch (error) {
    const { code = 'THROWN', details = {} } = error as { code?: string; details?: object };
    return { sent, error: { code, message: (error as Error).message, details } };
  }
}
