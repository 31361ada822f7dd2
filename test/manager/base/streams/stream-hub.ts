import test from 'ava';
import type { ExecutionContext } from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { frameOf, StreamHello } from '#proto';
import type { NodeStream } from '#proto';
import { streamOn } from '#proto/node-stream-io';
import { AgentRequestRouter } from '#manager/base/agent-requests/router';
import { connectNodes, StreamHub } from '#manager/base/streams/index';
import { FakeWorker } from '../../../_support/fake-worker.ts';
import { poll } from '../../../_support/poll.ts';
import { socketPair } from '../../../_support/socket-pair.ts';

const parts = {
  clock: systemClock(),
  random: seededRandom(5),
  log: silentLogger,
  metrics: silentMetrics,
};

/** A hub, and a function that connects a node to it. */
function make(t: ExecutionContext) {
  const hub = new StreamHub(parts);
  t.teardown(() => hub.close());
  const connect = async (nodeId: string, hello: Partial<StreamHello>) => {
    const [socket, accepted] = await socketPair();
    t.teardown(() => socket.destroy());
    // In two pieces, as TCP may deliver it.
    const bytes = frameOf(StreamHello.encode(StreamHello.create(hello)));
    socket.write(bytes.subarray(0, 6));
    hub.accept(accepted, nodeId);
    setImmediate(() => socket.write(bytes.subarray(6)));
    return { socket, stream: streamOn(socket, parts.clock) };
  };
  return { hub, connect };
}

async function first({ incoming }: NodeStream): Promise<string> {
  for await (const message of incoming) return Buffer.from(message).toString();
  return 'end';
}

test('an expected stream is connected with the node that has its id, once', async (t) => {
  const { hub, connect } = make(t);
  const expected = hub.expect();
  const { stream } = await connect('n1', expected.hello);
  const opened = await expected.opened;
  t.is(opened.nodeId, 'n1');
  await stream.send(Buffer.from('hello'));
  t.is(await first(opened.stream), 'hello');
  const again = await connect('n2', expected.hello);
  await poll('the second connection to close', () => again.socket.destroyed);
});

test('unknown ids and invalid hellos are refused', async (t) => {
  const { hub, connect } = make(t);
  const { socket } = await connect('n1', { streamId: 'no such stream' });
  await poll('the connection to close', () => socket.destroyed);
  const [other, accepted] = await socketPair();
  hub.accept(accepted, 'n1');
  other.on('error', () => undefined);
  other.write('GET / HTTP/1.1\r\n\r\n');
  await poll('the invalid one to close', () => other.destroyed);
  const expected = hub.expect();
  expected.cancel(new Error('not asked'));
  await t.throwsAsync(expected.opened, { message: 'not asked' });
});

test('two nodes are connected only with each other', async (t) => {
  const { connect } = make(t);
  const hello = { streamId: 's1' };
  const a = await connect('n1', { ...hello, peerNodeId: 'n2' });
  // Names the right node, but is not the one that n1 waits for.
  const wrong = await connect('n3', { ...hello, peerNodeId: 'n1' });
  await a.stream.send(Buffer.from('data'));
  const b = await connect('n2', { ...hello, peerNodeId: 'n1' });
  t.is(await first(b.stream), 'data');
  t.false(wrong.socket.destroyed);
});

test('the leader asks both nodes to connect to the same manager', async (t) => {
  const work = new AgentRequestRouter(parts);
  const asked = ['n1', 'n2'].map((id) => {
    const worker = new FakeWorker(work, id, (stream) => stream.done());
    work.nodeConnected(id, worker.send, ['volume']);
    return worker;
  });
  const end = (nodeId: string) => ({ nodeId, kind: 'volume', request: Buffer.from(nodeId) });
  await connectNodes(work, [end('n1'), end('n2')], 'm1:7377', 's1');
  const sent = asked.map(({ requests }) => {
    const kind = requests[0]?.kind;
    return kind?.kind === 'openStream' ? kind.openStream : undefined;
  });
  t.deepEqual(
    sent.map((open) => [open?.address, open?.hello?.streamId, open?.hello?.peerNodeId]),
    [
      ['m1:7377', 's1', 'n2'],
      ['m1:7377', 's1', 'n1'],
    ],
  );
  await t.throwsAsync(
    connectNodes(work, [{ ...end('n1'), kind: 'newer' }, end('n2')], 'm1:7377', 's2'),
    { code: 'UNIMPLEMENTED', message: /older version/ },
  );
});
