/** Calls that followers forward to the leader. */
import test from 'ava';
import { ClusterError } from '#lib';
import { NodeRole } from '#proto';
import { ControlService, ImageProgress, LoadImageRequest, WatchRequest } from '#proto';
import { CreateServiceRequest, WatchResponse } from '#proto';
import { DiagnoseNetworksRequest, DiagnoseNetworksResponse, ListNodesResponse } from '#proto';
import { callDuplex, callServerStream, callUnary, fromStatus } from '#proto/rpc';
import { poll } from '../_support/poll.ts';
import { clientOf, deadline, listNodes, materialOf, openPort } from '../_support/tls-port.ts';

test('a follower forwards calls to the leader with the identity of the caller', async (t) => {
  const leader = await openPort(t);
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address: leader.address }),
  });
  await listNodes(clientOf(t, await materialOf('w1', NodeRole.WORKER), follower.address));
  const [context] = leader.contexts;
  t.deepEqual(context?.caller, { kind: 'node', nodeId: 'w1', role: NodeRole.WORKER });
  t.true(context?.isForwarded);
  t.is(await follower.metric('tessera_rpc_forwarded_total', 'ListNodes'), 1);
});

test('without a leader calls fail with NO_LEADER after a short wait', async (t) => {
  const port = await openPort(t, { isLeader: () => false });
  const client = clientOf(t, await materialOf('m2', NodeRole.MANAGER), port.address);
  await t.throwsAsync(listNodes(client), {
    code: 'NO_LEADER',
    message: /^The cluster does not have a leader: /,
  });
});

test('a call is retried on the new leader after a leader change', async (t) => {
  let leads = true;
  const leader = await openPort(t);
  const former = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => leads,
    leader: () => ({ nodeId: 'manager1', address: leader.address }),
    control: () => ({
      listNodes: () => {
        leads = false;
        return Promise.reject(new ClusterError('NOT_LEADER', 'not any more'));
      },
    }),
  });
  await listNodes(clientOf(t, await materialOf('m3', NodeRole.MANAGER), former.address));
  t.is(leader.contexts.length, 1);
});

test('a call waits until the managers agree on the leader', async (t) => {
  let calls = 0;
  const leader = await openPort(t, {
    control: () => ({
      listNodes: () => {
        calls++;
        if (calls <= 5) return Promise.reject(new ClusterError('NOT_LEADER', 'not yet'));
        return Promise.resolve(ListNodesResponse.create());
      },
    }),
  });
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address: leader.address }),
  });
  await listNodes(clientOf(t, await materialOf('m3', NodeRole.MANAGER), follower.address));
  t.is(calls, 6);
});

test('a read-only call is retried on the next leader', async (t) => {
  let calls = 0;
  const healthy = await openPort(t, {
    control: () => ({ diagnoseNetworks: () => Promise.resolve(DiagnoseNetworksResponse.create()) }),
  });
  let { address } = healthy;
  const lost = await openPort(t, {
    control: () => ({
      diagnoseNetworks: () => {
        calls++;
        address = healthy.address;
        void lost.listener.close();
        return new Promise(() => undefined);
      },
    }),
  });
  ({ address } = lost);
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address }),
  });
  const client = clientOf(t, await materialOf('m3', NodeRole.MANAGER), follower.address);
  const request = DiagnoseNetworksRequest.create();
  await callUnary(client, ControlService.diagnoseNetworks, request, deadline);
  t.is(calls, 1);
});

test('a write that loses its leader fails with OUTCOME_UNKNOWN and is not retried', async (t) => {
  let calls = 0;
  const leader = await openPort(t, {
    control: () => ({
      createService: () => {
        calls++;
        void leader.listener.close();
        return new Promise(() => undefined);
      },
    }),
  });
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address: leader.address }),
  });
  const client = clientOf(t, await materialOf('m3', NodeRole.MANAGER), follower.address);
  await t.throwsAsync(
    callUnary(client, ControlService.createService, CreateServiceRequest.create(), deadline),
    { code: 'OUTCOME_UNKNOWN', message: /CreateService, which may or may not have succeeded/ },
  );
  t.is(calls, 1);
});

test('streams work through a follower, and closing them is forwarded to the leader', async (t) => {
  let isOver = false;
  const leader = await openPort(t, {
    control: () => ({
      async *watch(_request, context) {
        for (let version = 1; version <= 100; version++) yield WatchResponse.create({ version });
        await new Promise((resolve) => context.signal.addEventListener('abort', resolve));
        isOver = true;
      },
    }),
  });
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address: leader.address }),
  });
  const client = clientOf(t, await materialOf('m3', NodeRole.MANAGER), follower.address);
  const stream = callServerStream(client, ControlService.watch, WatchRequest.create(), {
    deadlineMs: Number.POSITIVE_INFINITY,
  });
  let last = 0;
  for await (const { version } of stream) {
    t.is(version, last + 1);
    last = version;
    if (version === 100) break;
  }
  await poll('the leader sees the end', () => isOver);
  t.is(last, 100);
});

test('a stream through a follower ends if its leader is replaced and does not respond', async (t) => {
  const silent = () => new Promise<void>(() => undefined);
  const former = await openPort(t, {
    control: () => ({
      async *watch() {
        yield WatchResponse.create({ version: 1 });
        await silent();
      },
    }),
  });
  let address = former.address;
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address }),
  });
  const client = clientOf(t, await materialOf('m3', NodeRole.MANAGER), follower.address);
  const stream = callServerStream(client, ControlService.watch, WatchRequest.create(), {
    deadlineMs: Number.POSITIVE_INFINITY,
  });
  const follow = async (): Promise<void> => {
    for await (const { version } of stream) {
      t.is(version, 1);
      address = '127.0.0.1:1';
    }
  };
  await t.throwsAsync(follow(), { code: 'UNAVAILABLE', message: /was lost during Watch/ });
});

test('an upload whose leader disconnects fails with OUTCOME_UNKNOWN, not with a socket error', async (t) => {
  const leader = await openPort(t, {
    control: () => ({
      async *loadImage(request) {
        for await (const _ of request) void leader.listener.close();
        yield ImageProgress.create();
      },
    }),
  });
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address: leader.address }),
  });
  const client = clientOf(t, await materialOf('m3', NodeRole.MANAGER), follower.address);
  const call = callDuplex(client, ControlService.loadImage);
  call.write(LoadImageRequest.create());
  const error: unknown = await new Promise((resolve) => call.on('error', resolve).resume());
  t.like(fromStatus(error), { code: 'OUTCOME_UNKNOWN' });
  t.regex(fromStatus(error).message, /connection to the leader was lost during LoadImage/);
});

test('an error returned by the leader is not mistaken for a lost connection', async (t) => {
  const refuse = () => Promise.reject(new ClusterError('UNAVAILABLE', 'no node is ready'));
  const leader = await openPort(t, {
    control: () => ({ listNodes: refuse, createService: refuse }),
  });
  const follower = await openPort(t, {
    nodeId: 'manager2',
    isLeader: () => false,
    leader: () => ({ nodeId: 'manager1', address: leader.address }),
  });
  const client = clientOf(t, await materialOf('m3', NodeRole.MANAGER), follower.address);
  await t.throwsAsync(listNodes(client), { code: 'UNAVAILABLE', message: 'no node is ready' });
  await t.throwsAsync(
    callUnary(client, ControlService.createService, CreateServiceRequest.create(), deadline),
    { code: 'OUTCOME_UNKNOWN', message: /^no node is ready: CreateService may or may not have/ },
  );
});
