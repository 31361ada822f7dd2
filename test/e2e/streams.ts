/**
 * The fast path on real hosts: long connections between tasks on two hosts bypass the firewall rules, transfer data
 * correctly, and are blocked when the rules change.
 */
import test from 'ava';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { labTask, labTasks, runAt, virtualAddress, waiting } from '#test/bench/network/place';
import type { Place } from '#test/bench/network/place';
import { registerLabCleanup, Lab } from '#test/_support/lab';
import { poll } from '#test/_support/poll';

const port = 9_000;
/** On the virtual address only. */
const mappedPort = 90;
/** Longer than a connection stays on the fast path before it has to pass the rules again. */
const seconds = 3;

/** Prints the number of bytes received on each connection and their hash. */
const sink = `require('node:net').createServer((socket) => {
  const hash = require('node:crypto').createHash('sha256'); let bytes = 0;
  socket.on('data', (data) => { hash.update(data); bytes += data.length; });
  socket.on('end', () => { console.log(bytes, hash.digest('hex')); socket.end(); });
  socket.on('error', () => 0);
}).listen(${port}, '::', () => console.log('listening'))`;

/** Sends for some time, and until its standard input ends. Prints its source port, and at the end what it has sent. */
const source = (target: string, forSeconds: number, localPort = 0, toPort = port): string => `
const hash = require('node:crypto').createHash('sha256'); let bytes = 0;
let mayEnd = false; process.stdin.resume().on('end', () => { mayEnd = true; });
const to = { host: '${target}', port: ${toPort}, localPort: ${localPort} };
const socket = require('node:net').connect(to, () => {
  console.log(socket.localPort);
  const end = Date.now() + ${forSeconds} * 1000;
  const block = require('node:crypto').randomBytes(1 << 20);
  (function send() {
    if (mayEnd && Date.now() > end) return socket.end();
    block.writeUInt32LE(bytes / 1024, 0);
    hash.update(block); bytes += block.length;
    socket.write(Buffer.from(block), send);
  })();
}).resume().on('end', () => console.log(bytes, hash.digest('hex')))`;

function start(place: Place, script: string) {
  const [file, ...args] = [...place.enter, process.execPath, '-e', script];
  return spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] });
}

let lab: Lab;
let from: Place;
let to: Place;
let toV6 = '';

const rulesOf = async (host: string): Promise<string> =>
  (await lab.tryExec(host, ['/usr/sbin/nft', 'list', 'table', 'netdev', 'tessera_fast'])).stdout;

test.before('a lab of two hosts with a service and an allowed client', async () => {
  lab = await Lab.up('streams', 2, 1);
  await lab.setHeartbeat('long');
  // Each network namespace has its own settings. Tessera's bridges must not depend on these.
  const off = ['iptables', 'ip6tables'].map((name) => `net.bridge.bridge-nf-call-${name}=0`);
  for (const host of lab.hosts) await lab.exec(host, ['/usr/sbin/sysctl', '-w', ...off]);
  await lab.tsctl(['network', 'create', '--isolated', '--ipv6', 'ov']);
  for (const [name, host, ...more] of [
    ['caller', 'host1'],
    ['called', 'host2', '--allow-from', 'caller', '--port-map', `${mappedPort}:${port}`],
  ] as const) {
    const where = ['--constraint', `node.hostname==${host}`, '--network', 'ov', ...more];
    await lab.tsctl(['service', 'create', '--name', name, ...where, 'busybox:latest', ...waiting]);
  }
  from = await labTask(lab, 'caller', 'host1');
  to = await labTask(lab, 'called', 'host2');
  const shown = await runAt(to, ['ip', '-6', '-o', 'address', 'show', 'dev', 'eth0']);
  toV6 = /inet6 (fd[\da-f:]+)/.exec(shown)?.[1] ?? '';
  for (const host of lab.hosts)
    await poll(`${host} has its fast path`, async () => (await rulesOf(host)).includes('te0'));
});

registerLabCleanup(test, () => lab);

test.serial('data on the fast path arrives unchanged', async (t) => {
  const server = start(to, sink);
  t.teardown(() => void server.kill('SIGKILL'));
  await once(server.stdout, 'data');
  for (const [how, target, flows] of [
    ['by address', to.address, 'ip_flows'],
    ['by IPv6', toV6, 'ip6_flows'],
    ['by virtual address', await virtualAddress(lab, 'called', 'ov'), 'to_virtual'],
  ] as const) {
    const client = start(from, source(target, seconds));
    const sent = text(client.stdout);
    const received = once(server.stdout, 'data');
    await poll(`a connection ${how} is on the fast path`, async () => {
      const sets = (await rulesOf('host1')).split(/^\t(?=set|map|chain)/m);
      return sets.some((set) => set.includes(` ${flows}`) && set.includes(`. ${port} expires`));
    });
    client.stdin.end();
    const [, summary = ''] = (await sent).trim().split('\n');
    t.is(String((await received)[0]).trim(), summary, how);
    t.log(`${how}: ${Math.round(Number(summary.split(' ')[0]) / 1e6)} MB`);
  }
});

test.serial('a long stream to a mapped port arrives unchanged', async (t) => {
  const server = start(to, sink);
  t.teardown(() => void server.kill('SIGKILL'));
  await once(server.stdout, 'data');
  const client = start(from, source(await virtualAddress(lab, 'called', 'ov'), 1, 0, mappedPort));
  t.teardown(() => void client.kill('SIGKILL'));
  const [sent, received] = [text(client.stdout), once(server.stdout, 'data')];
  await poll('it has been sampled', async () => {
    const sets = (await rulesOf('host1')).split(/^\t(?=set|map|chain)/m);
    return sets.some((set) => set.includes(' ip_seen') && set.includes(`. ${mappedPort} . `));
  });
  t.notRegex(await rulesOf('host1'), new RegExp(`\\. ${mappedPort} expires`));
  client.stdin.end();
  const [, summary = ''] = (await sent).trim().split('\n');
  t.is(String((await received)[0]).trim(), summary);
  t.log(`${Math.round(Number(summary.split(' ')[0]) / 1e6)} MB`);
});

test.serial('data for a virtual address bypasses the rules of the sender', async (t) => {
  const server = start(to, sink);
  t.teardown(() => void server.kill('SIGKILL'));
  await once(server.stdout, 'data');
  const nft = (command: string) => lab.exec('host1', ['/usr/sbin/nft', command]);
  const chain = `type filter hook prerouting priority raw; tcp dport ${port} counter;`;
  await nft(`table ip counting { chain packets { ${chain} }; }`);
  const arrived = async (): Promise<number> =>
    Number(/eth0: *(\d+)/.exec(await runAt(to, ['cat', '/proc/net/dev']))?.[1]);
  const before = await arrived();
  const client = start(from, source(await virtualAddress(lab, 'called', 'ov'), 600));
  t.teardown(() => void client.kill('SIGKILL'));
  let seen = '';
  const isBypassed = async (): Promise<boolean> => {
    const bytes = (await arrived()) - before;
    const counted = Number(/bytes (\d+)/.exec(await nft('list table ip counting'))?.[1]);
    seen = `${bytes} bytes arrived, ${counted} were counted`;
    return counted > 0 && bytes > 1.2 * counted + 1e6;
  };
  await poll('part of the data has not been counted', isBypassed, { describe: () => seen });
  t.log(seen);
  await t.notThrowsAsync(nft('delete table ip counting'));
});

test.serial('a source port that is reused immediately reaches the new destination', async (t) => {
  const server = start(to, sink);
  t.teardown(() => void server.kill('SIGKILL'));
  await once(server.stdout, 'data');
  const virtual = await virtualAddress(lab, 'called', 'ov');
  for (const [target, ownPort] of [
    [to.address, 20_000],
    [virtual, 20_000],
    [virtual, 20_001],
    [to.address, 20_001],
  ] as const) {
    const received = once(server.stdout, 'data');
    const client = start(from, source(target, 0.5, ownPort));
    client.stdin.end();
    const [, summary = ''] = (await text(client.stdout)).trim().split('\n');
    t.is(String((await received)[0]).trim(), summary, target);
  }
});

/**
 * Sends for half a second from one source port, then waits for the reply. The server closes first, so the port is free
 * immediately.
 */
const caller = (target: string): string => `
const to = { host: '${target}', port: ${port}, localPort: 20_002 };
const socket = require('node:net').connect(to, () => {
  const end = Date.now() + 500;
  const block = Buffer.alloc(1 << 20);
  (function send() { Date.now() < end ? socket.write(block, send) : socket.write('?'); })();
}).on('data', (data) => { console.log(String(data)); }).on('end', () => socket.end())
  .on('error', (error) => console.log(error.code)).setTimeout(5000, () => { console.log('silence'); socket.destroy(); })`;

const answerer = (name: string): string => `require('node:net').createServer((socket) => socket
  .on('data', (data) => { if (data.at(-1) === 63) socket.end('${name}'); }).on('error', () => 0)
).listen(${port}, () => console.log('listening'))`;

test.serial('a new connection from the same source port is balanced again', async (t) => {
  const where = ['--constraint', 'node.hostname==host2', '--network', 'ov', '--replicas', '2'];
  const what = ['--name', 'pair', ...where, '--allow-from', 'caller', 'busybox:latest', ...waiting];
  await lab.tsctl(['service', 'create', ...what]);
  const places = await labTasks(lab, 'pair', 'host2');
  t.is(places.length, 2);
  for (const [i, place] of places.entries()) {
    const server = start(place, answerer(`task ${i}`));
    t.teardown(() => void server.kill('SIGKILL'));
    await once(server.stdout, 'data');
  }
  const target = await virtualAddress(lab, 'pair', 'ov');
  const answers: string[] = [];
  for (let i = 0; i < 10; i++)
    answers.push((await text(start(from, caller(target)).stdout)).trim());
  t.deepEqual([...new Set(answers)].toSorted(), ['task 0', 'task 1'], answers.join());
});

test.serial('a connection is blocked when its client is no longer allowed', async (t) => {
  const server = start(to, sink);
  t.teardown(() => void server.kill('SIGKILL'));
  await once(server.stdout, 'data');
  const client = start(from, source(to.address, 600));
  t.teardown(() => void client.kill('SIGKILL'));
  const own = String((await once(client.stdout, 'data'))[0]).trim();
  const isOnFastPath = async (): Promise<boolean> =>
    (await rulesOf('host2')).includes(`. ${own} . ${port} expires`);
  let before = 0;
  const arrives = async (): Promise<boolean> => {
    const devices = await runAt(to, ['cat', '/proc/net/dev']);
    const bytes = Number(/eth0: *(\d+)/.exec(devices)?.[1]);
    const came = bytes - before;
    before = bytes;
    return came > 100_000;
  };
  await poll('it is on the fast path', isOnFastPath);
  t.true(await arrives());
  await lab.tsctl(['service', 'update', '--detach', '--allow-from-rm', 'caller', 'called']);
  const sinceMs = performance.now();
  await poll('no more data arrives', async () => !(await arrives()));
  t.log(`refused after ${(performance.now() - sinceMs).toFixed(0)} ms`);
  await poll('it has left the fast path', async () => !(await isOnFastPath()));
  t.false(await arrives());
});
