/** No method of the control API returns registry credentials. */
import test from 'ava';
import {
  AlertChannelSpec,
  ClusterSpec,
  ControlService,
  LogOptions,
  NetworkSpec,
  NodeSpec,
  RegistryAuth,
  RegistryLogin,
  SecretSpec,
  StackSecret,
  StackSpec,
  TaskState,
  TaskStatus,
} from '#proto';
import { DnsProvider, DnsZoneSpec } from '#proto';
import type { Logger } from '#lib';
import { prometheusMetrics } from '#lib/metrics-io';
import { aCall, aReadyNode, makeTestControl, withContainer } from '../../_support/control.ts';
import { addSecret } from '../../_support/dns-world.ts';
import { FakeWorker } from '../../_support/fake-worker.ts';
import { aTask } from '../../_support/objects.ts';

const secret = 'hunter2';
const auth = RegistryAuth.create({ username: 'ann', password: secret, identityToken: secret });
const spec = withContainer({ registryAuth: auth, image: 'r.example/web:1' });

const stack = StackSpec.create({
  name: 'shop',
  services: [{ ...spec, name: 'shop_web' }],
  secrets: [
    StackSecret.create({ spec: SecretSpec.create({ name: 'shop_db' }), data: Buffer.from(secret) }),
  ],
});

const zone = DnsZoneSpec.create({
  name: 'example.com',
  provider: DnsProvider.CLOUDFLARE,
  secret: 'dns',
});
const emptyZone = { batchMax: 1, read: async () => [], write: async () => undefined };

type Asked = Readonly<Record<string, unknown>>;
/** A request for each method, in this order; undefined for methods that return secrets on purpose. */
const requests: Readonly<Record<keyof typeof ControlService, Asked | undefined>> = {
  loginRegistry: { registry: 'r.example', auth },
  createLogDrain: { name: 'central', url: `https://${secret}.example/`, headers: { key: secret } },
  listLogDrains: {},
  whoAmI: {},
  canI: {},
  listRegistryLogins: {},
  listAuditRecords: {},
  listEvents: {},
  listRoutes: {},
  probeRoutes: {},
  createUser: { name: 'ann', grants: [{ role: 1, stackPattern: '', hasHostAccess: false }] },
  listUsers: {},
  getUser: { ref: 'ann' },
  updateUser: { ref: 'ann', grants: [{ role: 2, stackPattern: '', hasHostAccess: false }] },
  inviteUser: { ref: 'ann' },
  removeDevice: { ref: 'ann', device: 'laptop' },
  removeUser: { ref: 'ann' },
  createToken: { name: 'ci', grants: [{ role: 1, stackPattern: '', hasHostAccess: false }] },
  listTokens: {},
  createLoginLink: undefined,
  removeSessions: {},
  // test/manager/ingress/certificates.ts has certificates, and checks that no key is returned.
  listCertificates: {},
  getRouteRoots: {},
  // These need an agent. test/manager/ingress/addresses/addresses.ts checks that no error quotes the token.
  createAddress: undefined,
  listAddresses: {},
  moveAddress: undefined,
  removeAddress: undefined,
  retryCertificate: { name: 'app.example.com' },
  renewCertificate: { name: 'app.example.com' },
  // These need a provider. test/manager/access/auth/oidc.ts has one, and checks that its secret is not returned.
  createProvider: undefined,
  updateProvider: undefined,
  listProviders: {},
  removeProvider: { name: 'sso' },
  createLoginRule: undefined,
  removeLoginRule: { provider: 'sso', name: 'ops' },
  removeToken: { ref: 'ci' },
  createAlertChannel: {
    spec: AlertChannelSpec.create({ name: 'ops', address: `http://127.0.0.1:1/${secret}` }),
  },
  createDnsZone: { spec: zone },
  updateDnsZone: { spec: zone, isDryRun: true },
  listDnsZones: {},
  removeDnsZone: { name: zone.name },
  listAlertChannels: {},
  testAlertChannel: { name: 'ops' },
  listAlerts: { includesResolved: true },
  createAlertSilence: { durationMs: 1000 },
  removeAlertSilence: { ref: 'a' },
  listAlertRules: {},
  updateAlertRule: { name: 'node-down', afterMs: 0 },
  removeAlertChannel: { name: 'ops' },
  createSecret: { spec: { name: 'db' }, data: Buffer.from(secret) },
  listSecrets: {},
  getSecret: { ref: 'db' },
  showSecret: undefined,
  updateSecretLabels: { ref: 'db', expectedData: Buffer.from(secret) },
  rotateSecret: { ref: 'db', data: Buffer.from(secret) },
  createConfig: { spec: { name: 'app' }, data: Buffer.from('text') },
  listConfigs: {},
  getConfig: { ref: 'app' },
  updateConfigLabels: { ref: 'app' },
  rotateConfig: { ref: 'app', data: Buffer.from('text') },
  createVolume: { spec: { name: 'data' } },
  getTaskStats: {},
  getUsageHistory: { isAllNodes: true },
  updateVolume: { ref: 'data', spec: { name: 'data' } },
  listVolumes: {},
  getVolume: { ref: 'data' },
  removeVolume: { ref: 'data' },
  removeLocalVolume: { name: 'data' },
  convertVolume: { name: 'data' },
  moveVolume: { ref: 'data', nodeRef: 'n1' },
  cancelVolumeMove: { ref: 'data' },
  adoptVolume: { ref: 'data', nodeRef: 'n1' },
  backupVolume: undefined,
  restoreVolume: undefined,
  listVolumeBackups: undefined,
  createSnapshot: undefined,
  listSnapshots: undefined,
  removeSnapshot: undefined,
  restoreSnapshot: undefined,
  cloneVolume: { ref: 'data', name: 'copy' },
  createService: { spec },
  getService: { ref: 'web' },
  listServices: {},
  deployStack: { spec: stack },
  cloneStack: { ref: 'shop', name: 'staging' },
  rollbackStack: { ref: 'shop' },
  stopStack: { ref: 'shop' },
  startStack: { ref: 'shop' },
  listStacks: {},
  getStack: { ref: 'shop' },
  listStackRevisions: { ref: 'shop' },
  readStackSecrets: { name: 'shop' },
  removeStack: { ref: 'shop' },
  upgradeNode: undefined,
  // These return process output.
  exec: undefined,
  openExec: undefined,
  updateService: { ref: 'web', spec: { ...spec, labels: { a: 'b' } } },
  triggerService: undefined,
  listRevisions: { ref: 'web' },
  pauseUpdate: { ref: 'web' },
  resumeUpdate: { ref: 'web' },
  listTasks: { includeHistory: true },
  getTask: { ref: 't1' },
  explainPlacement: { ref: 'web' },
  simulate: { steps: [] },
  planChanges: {
    change: {
      request: {
        kind: 'updateService',
        updateService: {
          ref: 'web',
          spec: withContainer({ registryAuth: auth, image: 'r.example/web:2' }),
        },
      },
    },
    isKept: true,
  },
  applyPlan: { sealed: Buffer.from(secret) },
  rebalance: { isPlanOnly: true },
  watch: {},
  watchSummary: {},
  serviceLogs: { ref: 'web', options: LogOptions.create() },
  getCluster: {},
  updateCluster: { spec: ClusterSpec.create() },
  getClusterStatus: {},
  listNodes: {},
  getNode: { ref: 'n1' },
  updateNode: { ref: 'n1', spec: NodeSpec.create() },
  createNetwork: { spec: NetworkSpec.create({ name: 'back' }) },
  listNetworks: {},
  getNetwork: { ref: 'back' },
  removeNetwork: { ref: 'back' },
  diagnoseNetworks: {},
  loadImage: undefined,
  findImageLayers: {},
  resolveImage: { image: 'r.example/web:1', auth, isLoadedOnly: true },
  pullImage: { image: 'r.example/web:1', auth },
  listImages: {},
  readImage: undefined,
  checkRegistryLogin: { registry: 'r.example', auth },
  removeImage: { image: 'r.example/web:1' },
  pruneImages: {},
  removeSecret: { ref: 'db' },
  removeConfig: { ref: 'app' },
  removeService: { ref: 'web' },
  removeLogDrain: { name: 'central' },
  logoutRegistry: { registry: 'r.example' },
  removeNode: { ref: 'n1' },
  getJoinTokens: undefined,
  rotateJoinToken: undefined,
  rotateRootCertificate: undefined,
  getUnlockKey: undefined,
  rotateUnlockKey: undefined,
  backupCluster: undefined,
};
/** Methods that must succeed, so that there is a response to check. */
const isRead = (name: string): boolean =>
  /^(?:get|list|watch|explain|login|create|update)/.test(name);

type Handler = (request: unknown, context: unknown) => unknown;

/** All responses of a call, encoded; only the first one of an endless stream. */
async function answersOf(name: keyof typeof ControlService, handler: Handler, version: number) {
  const { request, response, responseStream } = ControlService[name];
  const whole = (request as { create(init: unknown): object }).create(requests[name]);
  const encode = (answer: unknown): string =>
    Buffer.from((response.encode as (value: unknown) => Uint8Array)(answer)).toString('latin1');
  const answer = handler('version' in whole ? { ...whole, version } : whole, aCall());
  if (!responseStream) return [encode(await answer)];
  for await (const one of answer as AsyncIterable<unknown>) return [encode(one)];
  return [];
}

test('no response, log line or metric contains registry credentials', async (t) => {
  const lines: string[] = [];
  const note = (message: string, fields?: object): void =>
    void lines.push(`${message} ${JSON.stringify(fields)}`);
  const log: Logger = { debug: note, info: note, warn: note, error: note, child: () => log };
  const metrics = prometheusMetrics();
  const own = await makeTestControl({ log, metrics, openZone: async () => emptyZone });
  await own.store.update((tx) => {
    tx.create('node', aReadyNode('n1', 'host1'));
    const [cluster] = tx.list('cluster');
    const login = RegistryLogin.create({ registry: 'other.example', auth });
    if (cluster !== undefined)
      tx.update('cluster', { ...cluster, storeVersion: 8, registryLogins: [login] });
  });
  await own.store.update((tx) => addSecret(tx, 'dns', secret));
  new FakeWorker(own.work, 'n1', (stream) => stream.done());
  for (const name of Object.keys(requests) as (keyof typeof requests)[]) {
    if (requests[name] === undefined) continue;
    const version = own.store.view((tx) => {
      if (name === 'updateCluster') return [...tx.list('cluster')][0]?.meta?.version ?? 0;
      return name === 'updateService' ? (tx.serviceByName('web')?.meta?.version ?? 0) : 0;
    });
    try {
      const answers = await answersOf(name, own.control[name] as unknown as Handler, version);
      t.false(answers.join('').includes(secret), name);
      t.false(isRead(name) && answers.length === 0, `${name} answers`);
    } catch (error) {
      t.false(String(error).includes(secret), name);
      t.false(isRead(name), `${name}: ${String(error)}`);
    }
    if (name !== 'createService') continue;
    const service = own.store.view((tx) => tx.serviceByName('web'));
    const task = service?.spec?.task;
    t.is(task?.containers[0]?.registryAuth?.password, secret, 'it is there to be found');
    const status = TaskStatus.create({ state: TaskState.RUNNING });
    await own.store.update((tx) =>
      tx.create(
        'task',
        aTask({ id: 't1', serviceId: service?.id ?? '', spec: task, nodeId: 'n1', status }),
      ),
    );
  }
  t.true(lines.length > 5);
  t.false(lines.join('\n').includes(secret));
  t.false((await metrics.render()).includes(secret));
});
