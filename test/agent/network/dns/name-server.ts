/** The name server with real sockets; loopback addresses are used as gateways. */
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import {
  DnsConfig,
  Endpoint,
  Network,
  NetworkAllocation,
  NetworkChanges,
  NetworkService,
  NetworkSpec,
  SubnetConfig,
  Task,
  TaskSpec,
} from '#proto';
import { Forwarder, inFlightPerClientMax } from '#agent/network/dns/forwarder-io';
import { connectionsPerClientMax } from '#agent/network/dns/listener-io';
import { MessageReader, framed } from '#agent/network/dns/frames';
import { NameServer } from '#agent/network/dns/name-server-io';
import { LiveNetworkView } from '#agent/network/view/view';
import { parseDnsName, parseMappedPort } from '#spec/service/syntax/names';
import { ask, read } from '#test/_support/dns';
import type { Read } from '#test/_support/dns';
import { freePort } from '#test/_support/free-port';
import { poll } from '#test/_support/poll';
import { VirtualClock } from '#test/_support/virtual-clock';

/** Behaviour of an external name server. */
interface Outside {
  readonly port: number;
  readonly seen: { readonly bytes: Buffer; readonly isUdp: boolean }[];
  isSilent: boolean;
}

/** Answers every query with NXDOMAIN, by UDP and TCP, on 127.0.0.1. */
async function outside(t: ExecutionContext): Promise<Outside> {
  const udp = createSocket('udp4');
  const tcp = createServer();
  const state: { -readonly [K in keyof Outside]: Outside[K] } = {
    port: 0,
    seen: [],
    isSilent: false,
  };
  const answerTo = (asked: Buffer): Buffer => {
    const answer = Buffer.from(asked);
    answer.writeUInt16BE(0x8183, 2);
    return answer;
  };
  udp.on('message', (bytes, { port, address }) => {
    state.seen.push({ bytes, isUdp: true });
    if (state.isSilent) return;
    const strange = answerTo(bytes);
    strange.writeUInt16BE((bytes.readUInt16BE(0) + 1) % 0x10000, 0);
    udp.send(strange, port, address);
    udp.send(answerTo(bytes), port, address);
  });
  tcp.on('connection', (socket) => {
    const reader = new MessageReader();
    socket.on('error', () => undefined);
    socket.on('data', (bytes: Buffer) => {
      for (const message of reader.read(bytes)) {
        state.seen.push({ bytes: Buffer.from(message), isUdp: false });
        socket.write(framed(answerTo(Buffer.from(message))));
      }
    });
  });
  t.teardown(() => {
    udp.close();
    if (tcp.listening) tcp.close();
  });
  state.port = await poll('a port that is free in both protocols', async () => {
    tcp.listen(0, '127.0.0.1');
    await once(tcp, 'listening');
    const { port } = tcp.address() as AddressInfo;
    try {
      udp.bind(port, '127.0.0.1');
      await once(udp, 'listening');
      return port;
    } catch {
      tcp.close();
      await once(tcp, 'close');
      return undefined;
    }
  });
  return state;
}

const network = (gateway: string): Network =>
  Network.create({
    id: 'front',
    spec: NetworkSpec.create({ name: 'front' }),
    allocation: NetworkAllocation.create({ subnets: [SubnetConfig.create({ gateway })] }),
  });

/** A task with the address 127.0.0.1, from which the tests send their queries. */
const full = (gateway: string): NetworkChanges =>
  NetworkChanges.create({
    isFull: true,
    networks: [network(gateway)],
    services: [NetworkService.create({ networkId: 'front', serviceId: 'web', name: 'web' })],
    endpoints: [
      Endpoint.create({ networkId: 'front', taskId: 'me', nodeId: 'n1', address: '127.0.0.1' }),
      ...Array.from({ length: 60 }, (_, i) =>
        Endpoint.create({
          networkId: 'front',
          taskId: `w${i}`,
          serviceId: 'web',
          nodeId: 'n2',
          address: `10.0.0.${i + 10}`,
          isServing: true,
        }),
      ),
    ],
  });

interface Running {
  readonly server: NameServer;
  readonly view: LiveNetworkView;
  readonly port: number;
  readonly own: string[];
}

async function running(
  t: ExecutionContext,
  upstreamPort: number,
  options: { readonly gateway?: string; readonly tryMs?: number } = {},
): Promise<Running> {
  const directory = await mkdtemp(join(tmpdir(), 'names-'));
  t.teardown(() => rm(directory, { recursive: true }));
  const resolverPath = join(directory, 'resolv.conf');
  await writeFile(resolverPath, 'nameserver 127.0.0.1\n');
  const own: string[] = [];
  const port = await freePort();
  const server = new NameServer({
    nodeId: 'n1',
    clock: systemClock(),
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
    port,
    forwarder: new Forwarder({ port: upstreamPort, tryMs: options.tryMs ?? 5_000 }),
    resolverPaths: [resolverPath],
  });
  const spec = TaskSpec.create({ dns: DnsConfig.create({ nameservers: own }) });
  server.useTasks((id) => (id === 'me' ? Task.create({ id, spec }) : undefined));
  t.teardown(() => server.close());
  const view = new LiveNetworkView();
  const gateway = options.gateway ?? '127.0.0.2';
  await server.apply(view, view.apply(full(gateway)));
  if (options.gateway === undefined) await poll('it listens', () => server.listening.length === 1);
  return { server, view, port, own };
}

async function byUdp(port: number, message: Buffer, gateway = '127.0.0.2'): Promise<Read> {
  const socket = createSocket('udp4');
  socket.bind(0, '127.0.0.1');
  socket.send(message, port, gateway);
  const [answer] = (await once(socket, 'message')) as [Buffer];
  socket.close();
  return read(answer);
}

async function byTcp(port: number, ...messages: readonly Buffer[]): Promise<readonly Read[]> {
  const socket = connect({ port, host: '127.0.0.2', localAddress: '127.0.0.1' });
  for (const message of messages) socket.write(framed(message));
  const reader = new MessageReader();
  const answers: Read[] = [];
  for await (const bytes of socket) {
    answers.push(...reader.read(bytes as Buffer).map(read));
    if (answers.length === messages.length) break;
  }
  return answers;
}

test('names are resolved over UDP, and over TCP when the answer is truncated', async (t) => {
  const { port } = await running(t, await freePort());
  const cut = await byUdp(port, ask('tasks.web', 'A', { id: 5 }));
  t.like(cut, { id: 5, code: 0, isTruncated: true });
  const [whole, other] = await byTcp(port, ask('tasks.web', 'A'), ask('web', 'AAAA', { id: 6 }));
  t.is(whole?.records.length, 60);
  t.like(other, { id: 6, code: 0, records: [] });
});

test('other names are forwarded to the name servers of the host, over the same protocol', async (t) => {
  const upstream = await outside(t);
  const { port } = await running(t, upstream.port);
  const answer = await byUdp(port, ask('Example.com', 'A', { id: 7 }));
  t.like(answer, { id: 7, code: 3, question: 'Example.com' });
  const [tcp] = await byTcp(port, ask('example.org', 'A', { id: 8 }));
  t.like(tcp, { id: 8, code: 3 });
  t.deepEqual(
    upstream.seen.map(({ isUdp }) => isUdp),
    [true, false],
  );
});

test('queries from a task with custom name servers are forwarded to those servers', async (t) => {
  const upstream = await outside(t);
  const { port, own } = await running(t, upstream.port, { tryMs: 100 });
  own.push('127.0.0.9');
  t.is((await byUdp(port, ask('example.com', 'A'))).code, 2, 'nothing listens there');
  t.is(upstream.seen.length, 0);
  own.push('127.0.0.1');
  t.is((await byUdp(port, ask('example.com', 'A'))).code, 3, 'the next one answers');
});

test('an unresponsive server is asked twice, then the client gets an error', async (t) => {
  const upstream = await outside(t);
  upstream.isSilent = true;
  const { port } = await running(t, upstream.port, { tryMs: 50 });
  t.is((await byUdp(port, ask('example.com', 'A'))).code, 2);
  t.is(upstream.seen.length, 2);
});

test('concurrent queries per task are limited', async (t) => {
  const upstream = await outside(t);
  upstream.isSilent = true;
  const forwarder = new Forwarder({ port: upstream.port, tryMs: 200 });
  const asked = ask('example.com', 'A');
  const asking = Array.from({ length: inFlightPerClientMax }, () =>
    t.throwsAsync(forwarder.ask(asked, ['127.0.0.1'], true, 'me'), { code: 'UNAVAILABLE' }),
  );
  await t.throwsAsync(forwarder.ask(asked, ['127.0.0.1'], true, 'me'), { code: 'LIMIT_EXCEEDED' });
  await t.throwsAsync(forwarder.ask(asked, [], true, 'other'), { code: 'UNAVAILABLE' });
  await Promise.all(asking);
  t.is(forwarder.inFlight, 0);
});

test('connections per client are limited', async (t) => {
  const { port } = await running(t, await freePort());
  const open = await Promise.all(
    Array.from({ length: connectionsPerClientMax }, async () => {
      const socket = connect({ port, host: '127.0.0.2', localAddress: '127.0.0.1' });
      await once(socket, 'connect');
      return socket;
    }),
  );
  const answers = () => byTcp(port, ask('web', 'A')).catch(() => []);
  t.deepEqual(await answers(), [], 'hung up');
  for (const socket of open) socket.destroy();
  await poll('there is room again', async () => (await answers()).length === 1);
});

test('the name server listens on an address while both the address and its network exist', async (t) => {
  const { server, view } = await running(t, await freePort(), { gateway: '192.0.2.1' });
  t.deepEqual(server.listening, []);
  const next = NetworkChanges.create({ networks: [network('127.0.0.3')] });
  await server.apply(view, view.apply(next));
  await poll('it listens', () => server.listening[0]?.address === '127.0.0.3');
  await server.apply(view, view.apply(NetworkChanges.create({ removedNetworkIds: ['front'] })));
  t.deepEqual(server.listening, []);
});

test('an answer that arrives after the network was removed is dropped', async (t) => {
  const upstream = await outside(t);
  upstream.isSilent = true;
  const { server, view, port } = await running(t, upstream.port, { tryMs: 200 });
  const client = createSocket('udp4').bind(0, '127.0.0.1');
  t.teardown(() => client.close());
  client.send(ask('example.com', 'A'), port, '127.0.0.2');
  await poll('it is forwarded', () => upstream.seen.length === 1);
  await server.apply(view, view.apply(NetworkChanges.create({ networks: [network('127.0.0.3')] })));
  await poll('it listens', () => server.listening[0]?.address === '127.0.0.3');
  // This one fails later than the first.
  t.is((await byUdp(port, ask('example.com', 'A'), '127.0.0.3')).code, 2);
});

test('an address in use by another program is taken over once it is free', async (t) => {
  const { server, view, port } = await running(t, await freePort());
  const other = createSocket('udp4').bind(port, '127.0.0.4');
  await once(other, 'listening');
  await server.apply(view, view.apply(NetworkChanges.create({ networks: [network('127.0.0.4')] })));
  t.deepEqual(server.listening, []);
  other.close();
  await poll('it listens', () => server.listening[0]?.address === '127.0.0.4');
});

test('saved state is used after a delay, state from the managers immediately', async (t) => {
  const clock = new VirtualClock();
  const basics = {
    nodeId: 'n1',
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
  };
  const open = async (): Promise<NameServer> => {
    const server = new NameServer({ ...basics, clock, port: await freePort() });
    t.teardown(() => server.close());
    return server;
  };
  const listens = (server: NameServer) => poll('it listens', () => server.listening.length === 1);
  const [lonely, managed] = [await open(), await open()];
  const memory = new LiveNetworkView();
  await lonely.apply(memory, memory.apply(full('127.0.0.3')), 'saved');
  const view = new LiveNetworkView();
  await managed.apply(view, view.apply(full('127.0.0.3')), 'saved');
  await managed.apply(view, view.apply(full('127.0.0.3')), 'managers');
  await listens(managed);
  t.is(lonely.listening.length, 0);
  await clock.advance(3_000);
  await listens(lonely);
});

test("Node's resolver follows an external name to another server, and reads SRV records", async (t) => {
  const upstream = await running(t, 1, { gateway: '127.0.0.1' });
  await poll('the other server listens', () => upstream.server.listening.length === 1);
  const { server, view, port } = await running(t, upstream.port);
  const dnsNames = ['name=far,target=tasks.web', 'name=gone,target=9.web', 'near'];
  const changes = NetworkChanges.create({
    removedServices: ['front/web'],
    services: [
      NetworkService.create({
        networkId: 'front',
        serviceId: 'app',
        dnsNames: dnsNames.map((text) => parseDnsName('', text)),
        portMap: [parseMappedPort('', 'http=8000:80')],
      }),
    ],
  });
  await server.apply(view, view.apply(changes));
  const resolver = new Resolver();
  resolver.setLocalAddress('127.0.0.1');
  resolver.setServers([`127.0.0.2:${port}`]);
  // More than fit into a datagram.
  t.is(new Set(await resolver.resolve4('far')).size, 60);
  t.deepEqual(await resolver.resolveCname('far'), ['tasks.web']);
  await t.throwsAsync(resolver.resolve4('gone'), { code: 'ENOTFOUND' });
  t.like(await resolver.resolveSrv('_http._tcp.near'), [{ name: 'near', port: 8_000 }]);
});
