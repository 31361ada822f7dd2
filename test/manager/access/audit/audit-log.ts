import test from 'ava';
import { ClusterError, silentLogger, silentMetrics } from '#lib';
import { methods } from '#manager/access/methods';
import { AuditLog } from '#manager/access/audit/index';
import { describeCall } from '#manager/access/audit/describe-call';
import { refusalLimits } from '#manager/access/audit/outbox';
import {
  appendRecord,
  idPrefixAt,
  recordAgeMaxMs,
  recordCountMax,
} from '#manager/access/audit/records';
import { storeVersion } from '#manager/store/stored-versions';
import * as proto from '#proto';
import { AuditRecord, ControlService, ExecProcess, ExecStart, Role, StackSpec } from '#proto';
import type { CallContext, Caller } from '#proto';
import { aCaller, aGrant } from '#test/_support/callers';
import { aCall, aSpec, makeTestControl, refusal, withContainer } from '#test/_support/control';
import { FaultyReplicator } from '#test/_support/faulty-replicator';
import type { ProposalFate } from '#test/_support/faulty-replicator';
import { makeTestStore } from '#test/_support/test-store';
import { VirtualClock } from '#test/_support/virtual-clock';

type Name = keyof typeof ControlService;
type RequestOf<N extends Name> = ReturnType<(typeof ControlService)[N]['request']['create']>;
type ResponseOf<N extends Name> = ReturnType<(typeof ControlService)[N]['response']['create']>;

const root: Caller = { kind: 'local' };

async function aWorld(version = storeVersion) {
  const clock = new VirtualClock();
  const faults = { fate: 'commit' as ProposalFate };
  const { store } = makeTestStore({
    clock,
    storeVersion,
    wrap: (inner) => new FaultyReplicator(inner, () => faults.fate),
  });
  const run = <T>(work: Promise<T>): Promise<T> => clock.resolve(work, 60_000);
  const basics = { nodeId: 'm1', store, clock, log: silentLogger, metrics: silentMetrics };
  const audit = new AuditLog(basics);
  const { control } = await makeTestControl({ clock, clusterStore: store, audit });
  await run(
    store.update((tx) => {
      for (const one of tx.list('cluster')) tx.update('cluster', { ...one, storeVersion: version });
    }),
  );
  const call = <N extends Name>(name: N, init: Partial<RequestOf<N>>, caller = root) => {
    const context = { ...aCall(caller), address: caller === root ? '' : '10.0.0.9:4000' };
    const handler = control[name] as (request: unknown, context: CallContext) => unknown;
    const answer = handler(ControlService[name].request.create(init as never), context);
    const isStream = ControlService[name].responseStream;
    return run(
      (isStream ? Array.fromAsync(answer as AsyncIterable<unknown>) : answer) as Promise<
        ResponseOf<N>
      >,
    );
  };
  const records = async (init: Partial<proto.ListAuditRecordsRequest> = {}) =>
    (await call('listAuditRecords', init)).records;
  const lines = async (init: Partial<proto.ListAuditRecordsRequest> = {}) =>
    (await records(init)).map(({ user, method, object, outcome }) =>
      [user, method, object, outcome].join('|'),
    );
  const member = (role: Role, name: string, stack = '') =>
    run(aCaller(store, [aGrant(role, stack, true)], { name }));
  return { clock, control, faults, store, audit, run, call, records, lines, member };
}

const unresolved = { isImageUnresolved: true };

test('writes, reads of keys and refusals are recorded, and other reads are not', async (t) => {
  const { call, lines, records, member, clock, run, store } = await aWorld();
  const alice = await member(Role.DEPLOYER, 'alice');
  const ci = await run(aCaller(store, [aGrant(Role.VIEWER)], { name: 'ci', kind: 'token' }));
  const { service } = await call('createService', { spec: aSpec(), ...unresolved }, alice.caller);
  await call('listServices', {}, ci.caller);
  await refusal(call('removeService', { ref: 'web' }, ci.caller));
  await refusal(call('createService', { spec: aSpec(), ...unresolved }));
  await clock.advance(1_000);
  const sinceMs = clock.now();
  await call('getJoinTokens', {});
  await call('backupCluster', {});
  await call('removeService', { ref: service?.id ?? '' });
  const all = [
    'alice|CreateService|service web|OK',
    'token:ci|RemoveService|service web|PERMISSION_DENIED',
    'root|CreateService|service web|ALREADY_EXISTS',
    'root|GetJoinTokens|join-token|OK',
    'root|BackupCluster|cluster|OK',
    'root|RemoveService|service web|OK',
  ];
  t.deepEqual(await lines(), all);
  t.deepEqual(await lines({ sinceMs }), all.slice(3));
  t.deepEqual(await lines({ user: 'ci' }), [all[1]]);
  const [first, second] = await records();
  t.like(first, { address: '10.0.0.9:4000', credentialId: alice.credentialId });
  t.deepEqual(await lines({ afterId: second?.id ?? '' }), all.slice(2));
  t.regex(await refusal(call('listAuditRecords', {}, alice.caller)), /^PERMISSION_DENIED/);
});

test('a change and its record are one commit, of which watchers see only the change', async (t) => {
  const { call, store, faults, lines } = await aWorld();
  const tables: string[] = [];
  store.watch(({ events }) => tables.push(...events.map(({ table }) => table)));
  faults.fate = 'lose';
  await refusal(call('createService', { spec: aSpec({ name: 'lost' }), ...unresolved }));
  faults.fate = 'commit-unheard';
  await refusal(call('createService', { spec: aSpec(), ...unresolved }));
  store.view((tx) => {
    const stored = [...tx.list('auditRecord')].map(({ object, meta }) => [object, meta?.version]);
    t.deepEqual(stored, [['service web', tx.serviceByName('web')?.meta?.version]]);
  });
  faults.fate = 'commit';
  t.deepEqual(await lines(), [
    'root|CreateService|service lost|OUTCOME_UNKNOWN',
    'root|CreateService|service web|OK',
    'root|CreateService|service web|OUTCOME_UNKNOWN',
  ]);
  t.deepEqual(tables, ['service']);
});

test('if the store takes no writes, only root gets a key, and its record follows', async (t) => {
  const { call, faults, member, clock, store } = await aWorld();
  const { caller } = await member(Role.ADMIN, 'alice');
  faults.fate = 'reject';
  t.regex(await refusal(call('getJoinTokens', {}, caller)), /^UNAVAILABLE/);
  t.regex(await refusal(call('backupCluster', {}, caller)), /^UNAVAILABLE/);
  t.is(await refusal(call('backupCluster', {})), 'accepted');
  await clock.advance(5_000);
  faults.fate = 'commit';
  await clock.advance(5_000);
  const stored = store.view((tx) => [...tx.list('auditRecord')]);
  t.like(stored, [{ user: 'root', method: 'BackupCluster', outcome: 'OK' }]);
  t.is(stored.length, 1);
});

test('a flood of refusals takes few commits, leaves room for others, and is counted', async (t) => {
  const { call, lines, records, member, clock, store, audit } = await aWorld();
  const { caller } = await member(Role.VIEWER, 'bob');
  const before = store.view((tx) => tx.version);
  const error = new ClusterError('UNAUTHENTICATED', 'not valid');
  const knock = (address: string): void => {
    const context = { caller: { kind: 'anonymous' }, address } as const;
    audit.refuse({ method: 'authenticate', resource: '', context }, undefined, error);
  };
  for (let at = 0; at < 5_000; at++) knock(`10.0.0.1:${at}`);
  await refusal(call('removeService', { ref: 'web' }, caller));
  for (let at = 0; at < 5_000; at++) knock(`10.1.${at >> 8}.${at & 255}:1`);
  await clock.advance(refusalLimits.periodMs + 1_000);
  t.true(store.view((tx) => tx.version) - before <= 3);
  t.deepEqual(await lines({ user: 'bob' }), ['bob|RemoveService|service web|PERMISSION_DENIED']);
  const all = await records();
  t.is(all.length, refusalLimits.total + 1);
  t.like(all.at(-1), { outcome: 'DROPPED', dropped: 10_001 - refusalLimits.total });
  knock('10.0.0.1:1');
  t.is((await records()).length, all.length + 1);
});

test('each table keeps its newest records, and none for longer than 90 days', async (t) => {
  const { call, lines, store, clock, run } = await aWorld();
  await call('getJoinTokens', {});
  const count = recordCountMax.auditRefusal + 100;
  const idOf = (at: number): string => `${idPrefixAt(clock.now())}z${String(at).padStart(5, '0')}`;
  const items = Array.from({ length: count }, (_, at) => AuditRecord.create({ id: idOf(at) }));
  await run(store.batch(items, (tx, one) => appendRecord(tx, 'auditRefusal', one, clock.now())));
  const ids = store.view((tx) => [...tx.list('auditRefusal')].map(({ id }) => id));
  t.deepEqual(
    ids,
    items.slice(100).map(({ id }) => id),
  );
  t.deepEqual(await lines({ user: 'root' }), ['root|GetJoinTokens|join-token|OK']);
  await clock.advance(recordAgeMaxMs + 1);
  t.deepEqual(await lines(), []);
  await call('rotateJoinToken', {});
  t.deepEqual(
    store.view((tx) => [...tx.list('auditRecord')].map(({ method }) => method)),
    ['RotateJoinToken'],
  );
});

test('records hold no secrets, and no text that controls a terminal', async (t) => {
  const { call, records, store } = await aWorld();
  const data = new TextEncoder().encode('hunter2');
  await call('createSecret', { spec: proto.SecretSpec.create({ name: 'db' }), data });
  const spec = withContainer({ env: ['PASSWORD=hunter2'], args: ['hunter2'] });
  await call('createService', { spec, ...unresolved });
  const auth = proto.RegistryAuth.create({ username: 'me', password: 'hunter2' });
  await refusal(call('loginRegistry', { registry: 'me:hunter2@r.example', auth, skipCheck: true }));
  await refusal(call('removeService', { ref: `\u001b[2J\n\u202e${'é'.repeat(1_000)}` }));
  for (const args of [['mysql', '-phunter2'], ['mysql -phunter2']]) {
    const process = ExecProcess.create({ args, env: ['A=hunter2'] });
    const start = ExecStart.create({ ref: 'web', action: { kind: 'process', process } });
    await refusal(call('openExec', { start }));
  }
  await refusal(call('removeToken', { ref: 'TSAPI-1-hunter2' }));
  const all = await records();
  t.notRegex(JSON.stringify(all), /hunter2/);
  t.deepEqual(
    all.map(({ method, object, detail }) => `${method}|${object}|${detail}`),
    [
      'CreateSecret|secret db|',
      'CreateService|service web|',
      'LoginRegistry|registry r.example|',
      `RemoveService|service ?[2J??${'é'.repeat(57)}…|`,
      'Exec|task web|run mysql with 1 argument',
      'Exec|task web|run a program',
      'RemoveToken|token TSAPI-…|',
    ],
  );
  for (const [method, { resource }] of Object.entries(methods)) {
    const request = ControlService[method as Name].request.create();
    t.notThrows(() =>
      store.view((tx) => describeCall(tx, { method, resource, context: aCall() }, request)),
    );
  }
});

test('an update is recorded with the kind of its change, also that of an operator', async (t) => {
  const { call, member, records } = await aWorld();
  const { caller: operator } = await member(Role.OPERATOR, 'olga');
  await call('createService', { spec: withContainer({ env: ['A=1'] }), ...unresolved });
  const update = async (edit: (spec: proto.ServiceSpec) => object, caller: Caller = root) => {
    const { spec = aSpec(), meta } =
      (await call('getService', { ref: 'web' }, caller)).service ?? {};
    const request = { ref: 'web', version: meta?.version ?? 0, spec: { ...spec, ...edit(spec) } };
    await call('updateService', { ...request, ...unresolved }, caller);
  };
  await update(() => ({ mode: { kind: 'replicated', replicated: { replicas: 7 } } }), operator);
  await update(({ task }) => ({ task: { ...task, forceUpdate: 1 } }), operator);
  await update(({ task }) => ({ task: { ...task, hostname: 'other' } }));
  await call('updateService', { ref: 'web', rollback: true });
  for (const max of [2, 3])
    await update(() => ({ autoscale: proto.AutoscaleSpec.create({ min: max, max }) }));
  const [, scaled, ...others] = (await records()).map(({ detail }) => detail);
  t.regex(scaled ?? '', /^scaled \d to 7$/);
  t.deepEqual(others, [
    'restarted',
    'spec changed',
    'rolled back',
    'autoscaling off to min=2,max=2',
    'autoscaling min=2,max=2 to min=3,max=3',
  ]);
});

test('an exec that is refused for its role is recorded with its target and program', async (t) => {
  const { control, member, records, run } = await aWorld();
  const { caller } = await member(Role.VIEWER, 'bob');
  const process = ExecProcess.create({ args: ['sh'] });
  const start = ExecStart.create({ ref: 'web', action: { kind: 'process', process } });
  async function* input(isSilent: boolean) {
    if (!isSilent) yield proto.ExecInput.create({ body: { kind: 'start', start } });
    await Promise.withResolvers().promise;
  }
  for (const isSilent of [false, true]) {
    const output = Array.fromAsync(control.exec(input(isSilent), aCall(caller)));
    t.regex(await refusal(run(output)), /^PERMISSION_DENIED/);
  }
  t.like(await records(), [
    { user: 'bob', object: 'task web', detail: 'run sh' },
    { object: 'task' },
  ]);
});

test('revisions of services and stacks name their author', async (t) => {
  const { call, member, lines } = await aWorld();
  const { caller } = await member(Role.DEPLOYER, 'alice', 'shop');
  const stack = (image: string) => {
    const services = [{ ...withContainer({ image }), name: 'shop_web' }];
    return { spec: StackSpec.create({ name: 'shop', services }), ...unresolved };
  };
  await call('deployStack', stack('app:1'), caller);
  const request = {
    kind: 'deployStack',
    deployStack: proto.DeployStackRequest.create(stack('app:2')),
  } as const;
  const { sealed } = await call('planChanges', { change: { request }, isKept: true });
  await call('applyPlan', { sealed });
  const { service } = await call('getService', { ref: 'shop_web' });
  const mode = { kind: 'replicated', replicated: { replicas: 9 } } as const;
  const scaled = { ...(service?.spec ?? aSpec()), mode };
  const version = service?.meta?.version ?? 0;
  await call('updateService', { ref: 'shop_web', version, spec: scaled, ...unresolved }, caller);
  const ofService = await call('listRevisions', { ref: 'shop_web' });
  const ofStack = await call('listStackRevisions', { ref: 'shop' });
  for (const infos of [ofService.revisions.map(({ info }) => info), ofStack.revisions])
    t.deepEqual(
      infos.map((one) => `${one?.number} ${one?.author}`),
      ['2 root', '1 alice'],
    );
  t.deepEqual(await lines({ user: 'root' }), ['root|ApplyPlan|stack shop|OK']);
});

test('with an older manager, calls work without records, and the list says so', async (t) => {
  const { call, store, clock } = await aWorld(3);
  const { service } = await call('createService', { spec: aSpec(), ...unresolved });
  await refusal(call('removeService', { ref: 'other' }));
  await call('getJoinTokens', {});
  await call('backupCluster', {});
  await clock.advance(10_000);
  t.is(service?.revision, undefined);
  t.is(
    store.view((tx) => tx.count('auditRecord') + tx.count('auditRefusal')),
    0,
  );
  t.regex(await refusal(call('listAuditRecords', {})), /^FAILED_PRECONDITION: .*older version/);
});

test('records name the snapshot that a call uses', async (t) => {
  const { call, records } = await aWorld();
  const [ref, snapshot] = ['db', 'monday'];
  await refusal(call('createSnapshot', { ref, name: snapshot }));
  await refusal(call('restoreSnapshot', { ref, snapshot }));
  await refusal(call('removeSnapshot', { ref, snapshot }));
  await refusal(call('cloneVolume', { ref, snapshot, name: 'db2' }));
  await refusal(call('rollbackStack', { ref: 'shop', restoresData: true }));
  t.deepEqual(
    (await records()).map(({ method, object, detail }) => `${method}|${object}|${detail}`),
    [
      'CreateSnapshot|volume db|snapshot monday',
      'RestoreSnapshot|volume db|snapshot monday',
      'RemoveSnapshot|volume db|snapshot monday',
      'CloneVolume|volume db|to db2 from snapshot monday',
      'RollbackStack|stack shop|rolled back with data',
    ],
  );
});
