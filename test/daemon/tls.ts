/** Authentication on the TLS port of a manager. */
import test from 'ava';
import { ClusterError } from '#lib';
import { Channels, anonymousClient } from '#daemon/tls/manager-channels-io';
import type { TlsMaterial } from '#daemon/tls/peer-identity';
import { CertificateAuthorityService, NodeRole } from '#proto';
import { IssueCertificateRequest, ListNodesRequest } from '#proto';
import { ControlService, GetServiceRequest, ListNodesResponse } from '#proto';
import { Node } from '#proto';
import { callUnary, grpc } from '#proto/rpc';
import {
  clientOf,
  deadline,
  getRoot,
  listNodes,
  materialOf,
  openPort,
  root,
  foreignRoot,
} from '../_support/tls-port.ts';
import { poll } from '../_support/poll.ts';

test('without a certificate only the root certificate and a new certificate can be requested', async (t) => {
  const port = await openPort(t);
  for (const rootPem of [undefined, root.certificatePem]) {
    const client = anonymousClient(port.address, rootPem);
    t.teardown(() => client.close());
    t.deepEqual(new Uint8Array((await getRoot(client)).certificatePem), root.certificatePem);
    const request = IssueCertificateRequest.create();
    await t.throwsAsync(
      callUnary(client, CertificateAuthorityService.issueCertificate, request, deadline),
      { code: 'INVALID_TOKEN' },
    );
    await t.throwsAsync(listNodes(client), { code: 'UNAUTHENTICATED' });
  }
  t.is(await port.metric('tessera_rpc_refused_total', 'no-certificate'), 2);
});

test('the certificate determines node and role, unless the role was revoked', async (t) => {
  const port = await openPort(t);
  const manager = clientOf(t, await materialOf('m2', NodeRole.MANAGER), port.address);
  const worker = clientOf(t, await materialOf('w1', NodeRole.WORKER), port.address);
  await listNodes(manager);
  await listNodes(worker);
  port.roles.set('m2', NodeRole.WORKER);
  port.roles.set('w1', NodeRole.MANAGER);
  await listNodes(manager);
  await listNodes(worker);
  t.deepEqual(
    port.contexts.map(({ caller }) => caller),
    [
      { kind: 'node', nodeId: 'm2', role: NodeRole.MANAGER },
      { kind: 'node', nodeId: 'w1', role: NodeRole.WORKER },
      { kind: 'node', nodeId: 'm2', role: NodeRole.WORKER },
      { kind: 'node', nodeId: 'w1', role: NodeRole.WORKER },
    ],
  );
});

test('connections with invalid certificates are refused and counted', async (t) => {
  const port = await openPort(t);
  const cases: [string, TlsMaterial][] = [
    ['untrusted', await materialOf('w1', NodeRole.WORKER, { root: foreignRoot })],
    ['expired', await materialOf('w1', NodeRole.WORKER, { lifeMs: -1000 })],
    ['other-cluster', await materialOf('w1', NodeRole.WORKER, { clusterId: 'cluster2' })],
  ];
  for (const [reason, material] of cases) {
    await t.throwsAsync(
      getRoot(clientOf(t, material, port.address)),
      { code: 'UNAVAILABLE' },
      reason,
    );
    t.true((await port.metric('tessera_tls_refused_total', reason)) >= 1, reason);
  }
  t.deepEqual(port.contexts, []);
});

test('many simultaneous connections are all served', async (t) => {
  const port = await openPort(t);
  const material = await materialOf('w1', NodeRole.WORKER);
  const clients = Array.from({ length: 60 }, () => clientOf(t, material, port.address));
  const answers = await Promise.all(clients.map((client) => listNodes(client)));
  t.is(answers.length, 60);
  t.is(port.contexts.length, 60);
});

test('a node that keeps opening connections does not lock out the others', async (t) => {
  const port = await openPort(t, { connectionLimits: { worker: 3, manager: 4 } });
  const worker = await materialOf('w1', NodeRole.WORKER);
  const open = (): grpc.Client => clientOf(t, worker, port.address);
  const clients = [open(), open(), open()];
  for (const client of clients) await listNodes(client);
  // Closes a rejected client, which would otherwise reconnect automatically.
  const isServed = async (): Promise<boolean> => {
    const client = open();
    const answer = await listNodes(client).catch(() => undefined);
    if (answer === undefined) client.close();
    return answer !== undefined;
  };
  t.false(await isServed());
  t.true((await port.metric('tessera_tls_refused_total', 'too-many-connections')) >= 1);
  await listNodes(clientOf(t, await materialOf('w2', NodeRole.WORKER), port.address));
  clients[0]?.close();
  await poll('a closed connection makes room', isServed);
});

test('a removed node is refused on open and new connections', async (t) => {
  const port = await openPort(t);
  const material = await materialOf('w1', NodeRole.WORKER);
  const client = clientOf(t, material, port.address);
  await listNodes(client);
  port.removed.add('w1');
  await t.throwsAsync(listNodes(client), {
    code: 'UNAUTHENTICATED',
    message: /node w1 was removed from the cluster: run 'tsctl leave --force'/,
  });
  await t.throwsAsync(listNodes(clientOf(t, material, port.address)), { code: 'UNAVAILABLE' });
  t.true((await port.metric('tessera_tls_refused_total', 'removed')) >= 2);
});

test('only the connections of removed nodes are closed', async (t) => {
  const port = await openPort(t);
  for (const nodeId of ['w1', 'w2'])
    await listNodes(clientOf(t, await materialOf(nodeId, NodeRole.WORKER), port.address));
  const isOpen = (count: number) => async (): Promise<boolean> =>
    (await port.metric('tessera_tls_connections', '')) === count;
  await poll('both are connected', isOpen(2));
  port.listener.sweep();
  port.removed.add('w1');
  port.listener.sweep();
  await poll('one of them is gone', isOpen(1));
  t.is(await port.metric('tessera_tls_refused_total', 'removed'), 1);
});

test('clients reject managers of another root CA, and nodes that are not managers', async (t) => {
  const port = await openPort(t);
  const strange = {
    ...(await materialOf('w1', NodeRole.WORKER)),
    rootPem: foreignRoot.certificatePem,
  };
  await t.throwsAsync(listNodes(clientOf(t, strange, port.address)), { code: 'UNAVAILABLE' });
  port.listener.rotate(await materialOf('w9', NodeRole.WORKER));
  const client = clientOf(t, await materialOf('w1', NodeRole.WORKER), port.address);
  await t.throwsAsync(listNodes(client), { code: 'UNAVAILABLE' });
});

test('certificates can be rotated on both sides during calls', async (t) => {
  const port = await openPort(t);
  const channels = new Channels(await materialOf('w1', NodeRole.WORKER));
  t.teardown(() => channels.close());
  await listNodes(channels.channelFor(port.address));
  port.listener.rotate(await materialOf('manager1', NodeRole.MANAGER));
  await listNodes(channels.channelFor(port.address));
  channels.rotate(await materialOf('w1', NodeRole.MANAGER));
  await listNodes(channels.channelFor(port.address));
  t.deepEqual(
    port.contexts.map(({ caller }) => (caller.kind === 'node' ? caller.role : undefined)),
    [NodeRole.WORKER, NodeRole.WORKER, NodeRole.MANAGER],
  );
});

test('a worker cannot impersonate another node', async (t) => {
  const port = await openPort(t);
  const client = clientOf(t, await materialOf('w1', NodeRole.WORKER), port.address);
  const metadata = new grpc.Metadata();
  metadata.set(
    'tessera-caller-bin',
    Buffer.from(JSON.stringify({ caller: { kind: 'local' }, address: '' })),
  );
  await t.throwsAsync(
    callUnary(client, ControlService.listNodes, ListNodesRequest.create(), {
      ...deadline,
      metadata,
    }),
    { code: 'PERMISSION_DENIED' },
  );
  t.is(await port.metric('tessera_rpc_refused_total', 'forwarding'), 1);
  t.deepEqual(port.contexts, []);
});

test('errors keep their code, and details of unexpected errors appear only in the log', async (t) => {
  const port = await openPort(t, {
    control: () => ({
      getService: () =>
        Promise.reject(new ClusterError('NOT_FOUND', 'no service', { details: { ref: 'web' } })),
      listNodes: () => Promise.reject(new Error('a secret of the inside')),
    }),
  });
  const client = clientOf(t, await materialOf('m2', NodeRole.MANAGER), port.address);
  const get = callUnary(client, ControlService.getService, GetServiceRequest.create(), deadline);
  const error = await t.throwsAsync(get, { code: 'NOT_FOUND', message: 'no service' });
  t.true(error instanceof ClusterError);
  t.deepEqual(error instanceof ClusterError ? error.details : {}, { ref: 'web' });
  await t.throwsAsync(listNodes(client), {
    code: 'INTERNAL',
    message: /^internal error \w{8}: see the log$/,
  });
  t.is(await port.metric('tessera_rpc_server_calls_total', 'NOT_FOUND'), 1);
});

test('a response with 20,000 nodes is accepted', async (t) => {
  const port = await openPort(t, {
    control: () => ({
      listNodes: (_request, context) => {
        const count = context.address === '' ? 0 : 20_000;
        const nodes = Array.from({ length: count }, (_, i) => Node.create({ id: `node${i}` }));
        return Promise.resolve(ListNodesResponse.create({ nodes }));
      },
    }),
  });
  const client = clientOf(t, await materialOf('m2', NodeRole.MANAGER), port.address);
  const response = await listNodes(client);
  t.is(response.nodes.length, 20_000);
});
