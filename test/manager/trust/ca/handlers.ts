import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { certificateHandlers, makeJoinToken } from '#manager';
import {
  certificateDigest,
  certificateSigner,
  makeKeyAndRequest,
  makeRootCa,
  readNodeCertificate,
} from '#manager/trust/ca/certificates-io';
import { Availability, Cluster, IssueCertificateRequest, JoinTokens, NodeRole } from '#proto';
import { NodeSpec, NodeState, RemovedNode, RenewCertificateRequest, RootCa } from '#proto';
import type { CallContext, Caller } from '#proto';
import { makeTestStore } from '../../../_support/test-store.ts';

const clock = systemClock();

async function authority() {
  const { store } = makeTestStore();
  const root = await makeRootCa('cluster1', clock.now());
  const digest = certificateDigest(root.certificatePem);
  const tokens = {
    worker: makeJoinToken(digest, seededRandom(1)),
    manager: makeJoinToken(digest, seededRandom(2)),
  };
  const rootCa = RootCa.create({ ...root, digest, joinTokens: JoinTokens.create(tokens) });
  await store.update((tx) => tx.create('cluster', Cluster.create({ id: 'cluster1', rootCa })));
  const refusals: string[] = [];
  const handlers = certificateHandlers({
    clusterId: 'cluster1',
    store,
    signer: certificateSigner,
    clock,
    log: silentLogger,
    metrics: {
      ...silentMetrics,
      counter: (name) => ({
        inc: (labels) => {
          if (name === 'tessera_ca_refused_total') refusals.push(labels?.['code'] ?? '');
        },
      }),
    },
    managerAddresses: () => ['192.0.2.1:7377'],
  });
  return { store, root, tokens, handlers, refusals };
}

function from(caller: Caller): CallContext {
  return { caller, address: '192.0.2.9:5', signal: new AbortController().signal };
}
const anonymous = from({ kind: 'anonymous' });
const node = (nodeId: string, role: NodeRole): CallContext => from({ kind: 'node', nodeId, role });

test('the token determines the role, and the node object is created before its certificate', async (t) => {
  const { store, tokens, handlers, root } = await authority();
  for (const [token, role] of [
    [tokens.worker, NodeRole.WORKER],
    [tokens.manager, NodeRole.MANAGER],
  ] as const) {
    const { csrDer } = await makeKeyAndRequest();
    const request = IssueCertificateRequest.create({
      token,
      csrDer,
      hostname: 'host9',
      availability: Availability.DRAIN,
    });
    const response = await handlers.issueCertificate(request, anonymous);
    t.is(response.role, role);
    t.is(readNodeCertificate(response.certificatePem).role, role);
    t.is(readNodeCertificate(response.certificatePem).nodeId, response.nodeId);
    t.deepEqual(response.rootCertificatePem, root.certificatePem);
    t.deepEqual(response.managerAddresses, ['192.0.2.1:7377']);
    const record = store.view((tx) => tx.get('node', response.nodeId));
    t.is(record?.role, role);
    t.is(record?.spec?.role, role);
    t.is(record?.spec?.availability, Availability.DRAIN);
    t.is(record?.description?.hostname, 'host9');
    t.is(record?.status?.state, NodeState.DISCONNECTED);
  }
});

test('a repeated request does not create a second node', async (t) => {
  const { store, tokens, handlers } = await authority();
  const { csrDer } = await makeKeyAndRequest();
  const request = IssueCertificateRequest.create({ token: tokens.worker, csrDer });
  const first = await handlers.issueCertificate(request, anonymous);
  const second = await handlers.issueCertificate(request, anonymous);
  t.is(first.nodeId, second.nodeId);
  t.is(
    store.view((tx) => tx.count('node')),
    1,
  );
});

test('wrong, rotated and foreign tokens are refused and counted, and create no node', async (t) => {
  const { store, root, handlers, refusals } = await authority();
  const { csrDer } = await makeKeyAndRequest();
  const issue = (token: string) =>
    handlers.issueCertificate(IssueCertificateRequest.create({ token, csrDer }), anonymous);
  const rotated = makeJoinToken(certificateDigest(root.certificatePem), seededRandom(9));
  const foreign = makeJoinToken('0'.repeat(50), seededRandom(1));
  await t.throwsAsync(issue('abc'), { code: 'INVALID_TOKEN' });
  await t.throwsAsync(issue(rotated), { code: 'INVALID_TOKEN', message: /may have been rotated/ });
  await t.throwsAsync(issue(foreign), { code: 'WRONG_CA_DIGEST' });
  t.deepEqual(refusals, ['INVALID_TOKEN', 'INVALID_TOKEN', 'WRONG_CA_DIGEST']);
  t.is(
    store.view((tx) => tx.count('node')),
    0,
  );
});

async function joined(setup: Awaited<ReturnType<typeof authority>>) {
  const { csrDer } = await makeKeyAndRequest();
  const request = IssueCertificateRequest.create({ token: setup.tokens.worker, csrDer });
  const { nodeId } = await setup.handlers.issueCertificate(request, anonymous);
  return nodeId;
}

test('renewal uses the desired role and records a promotion', async (t) => {
  const setup = await authority();
  const { store, handlers } = setup;
  const nodeId = await joined(setup);
  const want = (role: NodeRole) =>
    store.update((tx) => {
      const present = tx.get('node', nodeId);
      if (present !== undefined) tx.update('node', { ...present, spec: NodeSpec.create({ role }) });
    });
  const renew = async () => {
    const { csrDer } = await makeKeyAndRequest();
    const request = RenewCertificateRequest.create({ csrDer });
    const response = await handlers.renewCertificate(request, node(nodeId, NodeRole.WORKER));
    return readNodeCertificate(response.certificatePem).role;
  };
  t.is(await renew(), NodeRole.WORKER);
  await want(NodeRole.MANAGER);
  t.is(await renew(), NodeRole.MANAGER);
  t.is(store.view((tx) => tx.get('node', nodeId))?.role, NodeRole.MANAGER);
  await want(NodeRole.WORKER);
  t.is(await renew(), NodeRole.MANAGER, 'it is still one of the members');
  t.is(store.view((tx) => tx.get('node', nodeId))?.role, NodeRole.MANAGER);
});

test('a removed node gets no certificate, neither by renewal nor with a token', async (t) => {
  const setup = await authority();
  const { store, handlers, tokens } = setup;
  const { csrDer } = await makeKeyAndRequest();
  const request = IssueCertificateRequest.create({ token: tokens.worker, csrDer });
  const { nodeId } = await handlers.issueCertificate(request, anonymous);
  await store.update((tx) => {
    tx.remove('node', nodeId);
    const cluster = tx.get('cluster', 'cluster1');
    const removedNodes = [RemovedNode.create({ nodeId, untilMs: clock.now() + 1e9 })];
    if (cluster !== undefined) tx.update('cluster', { ...cluster, removedNodes });
  });
  const refused = { code: 'PERMISSION_DENIED', message: /was removed from the cluster/ };
  await t.throwsAsync(handlers.issueCertificate(request, anonymous), refused);
  const renewal = RenewCertificateRequest.create({ csrDer });
  const caller = node(nodeId, NodeRole.WORKER);
  await t.throwsAsync(handlers.renewCertificate(renewal, caller), refused);
});

test('renewal requires a certificate of a known node', async (t) => {
  const { handlers } = await authority();
  const { csrDer } = await makeKeyAndRequest();
  const request = RenewCertificateRequest.create({ csrDer });
  await t.throwsAsync(handlers.renewCertificate(request, anonymous), { code: 'UNAUTHENTICATED' });
  await t.throwsAsync(handlers.renewCertificate(request, node('nobody', NodeRole.MANAGER)), {
    code: 'PERMISSION_DENIED',
  });
});

test('the host name and availability of a joining host are validated', async (t) => {
  const { store, handlers, tokens } = await authority();
  const { csrDer } = await makeKeyAndRequest();
  const own = { csrDer, token: tokens.worker, hostname: 'evil\u001b[2J\n' };
  const wrong = IssueCertificateRequest.create({ ...own, availability: 9 as Availability });
  await t.throwsAsync(handlers.issueCertificate(wrong, anonymous), { code: 'INVALID_ARGUMENT' });
  t.is(
    store.view((tx) => tx.count('node')),
    0,
  );
  await handlers.issueCertificate(IssueCertificateRequest.create(own), anonymous);
  const [node] = store.view((tx) => [...tx.list('node')]);
  t.is(node?.description?.hostname, 'evil[2J');
});

test('a manager certificate needs a daemon that supports the cluster version', async (t) => {
  const { store, tokens, handlers } = await authority();
  await store.update((tx) => {
    const cluster = tx.get('cluster', 'cluster1') ?? Cluster.create();
    tx.update('cluster', { ...cluster, storeVersion: 2 });
  });
  const { csrDer } = await makeKeyAndRequest();
  const issue = (token: string, storeVersion: number) =>
    handlers.issueCertificate(
      IssueCertificateRequest.create({ token, csrDer, storeVersion }),
      anonymous,
    );
  await t.throwsAsync(issue(tokens.manager, 1), {
    message:
      /tesserad on this host is too old to be a manager .* supports cluster version 1, .* has version 2/,
  });
  const { nodeId } = await issue(tokens.worker, 1);
  await store.update((tx) => {
    const worker = tx.get('node', nodeId);
    const spec = NodeSpec.create({ role: NodeRole.MANAGER });
    if (worker !== undefined) tx.update('node', { ...worker, spec });
  });
  const renew = (storeVersion: number) =>
    handlers.renewCertificate(
      RenewCertificateRequest.create({ csrDer, storeVersion }),
      node(nodeId, NodeRole.WORKER),
    );
  await t.throwsAsync(renew(1), { message: /too old to be a manager/ });
  t.is((await renew(2)).role, NodeRole.MANAGER);
});
