/**
 * Floating addresses with the real keepalived. A client outside the hosts asks one address ten times a second, each time
 * on a new connection, and never repeats a request.
 */
import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import test from 'ava';
import { gatewayAddress, gatewayAddressV6, hostAddress, hostAddressV6 } from '#cli/lab/names';
import { run } from '#test/_support/command';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { indexOf, saveFile } from '#test/_support/lab-routes';
import { poll } from '#test/_support/poll';

const patient = { deadlineMs: 90_000, everyMs: 300 };
const managers = ['host1'];

let lab: Lab;
let address: string;
let addressV6: string;

function ask(host: string, port = 80): Promise<void> {
  const options = { host, port, agent: false, headers: { host: 'web.test' } };
  return new Promise((resolve, reject) => {
    get({ ...options, signal: AbortSignal.timeout(5_000) }, (answer) => {
      const { statusCode } = answer.on('error', reject).resume();
      answer.on('end', () => (statusCode === 200 ? resolve() : reject(new Error(`${statusCode}`))));
    }).on('error', reject);
  });
}

const answered = (host: string, port = 80): Promise<boolean> =>
  poll(`${host} answers on port ${port}`, () => ask(host, port).then(() => true), patient);

/** `gapMs`: the longest time without an answer. */
async function asking(work: () => Promise<unknown>) {
  const answersAtMs = [performance.now()];
  const failures: string[] = [];
  const requests: Promise<unknown>[] = [];
  const timer = setInterval(() => {
    requests.push(
      ask(address).then(
        () => answersAtMs.push(performance.now()),
        (error: unknown) => failures.push(String(error)),
      ),
    );
  }, 100);
  try {
    await sleep(500);
    await work();
    await sleep(2_000);
  } finally {
    clearInterval(timer);
  }
  answersAtMs.push(performance.now());
  await Promise.all(requests);
  const gaps = answersAtMs.slice(1).map((atMs, at) => atMs - (answersAtMs[at] ?? 0));
  return { count: requests.length, failures, gapMs: Math.round(Math.max(...gaps)) };
}

/** According to the kernels. */
async function holders(text = address, hosts = lab.hosts): Promise<readonly string[]> {
  const argv = ['ip', '-o', 'address', 'show', 'to', text];
  const shown = await Promise.all(hosts.map((host) => lab.exec(host, argv)));
  return hosts.filter((_, at) => shown[at]?.trim() !== '');
}

const heldBy = (wanted: readonly string[], hosts = lab.hosts): Promise<string> =>
  poll(
    `one of ${wanted.join(', ')} alone holds the address`,
    async () => {
      const [holder = '', second] = await holders(address, hosts);
      return second === undefined && wanted.includes(holder) && holder;
    },
    patient,
  );

const listed = (pattern: RegExp): Promise<boolean> =>
  poll(
    `'address ls' matches ${pattern}`,
    async () => pattern.test(await lab.tsctl(['address', 'ls', '--no-trunc'])),
    patient,
  );

async function moveTo(host: string): Promise<void> {
  await poll(`moved to ${host}`, () => lab.tsctl(['address', 'move', address, host]), patient);
  await heldBy([host]);
}

const shell = (host: string, line: string): Promise<string> => lab.exec(host, ['sh', '-c', line]);

test.before('one manager, two workers, and a service on each', async () => {
  lab = await Lab.up('floating', 3, managers.length);
  await lab.setHeartbeat('long');
  address = hostAddress(indexOf(lab), 200);
  addressV6 = hostAddressV6(indexOf(lab), 200);
  // The task is on the manager, so that only the address is at stake when a worker fails.
  await lab.tsctl(
    [
      ...['service', 'create', '--name', 'web', '--route', 'http://web.test=80'],
      ...['--publish', '8080:80', '--constraint', 'node.hostname==host1', 'busybox:latest'],
      ...['sh', '-c', 'echo hello >/tmp/index.html; exec httpd -f -h /tmp'],
    ],
    patient,
  );
});

registerLabCleanup(test, () => lab);

test.serial('an address that is in use, or on another network, is refused', async (t) => {
  const refusal = async (text: string): Promise<string> =>
    (await lab.tryTsctl(['address', 'create', text])).stderr;
  t.regex(await refusal(gatewayAddress(indexOf(lab))), /is in use by the machine 02:54:4c:/);
  t.regex(await refusal(gatewayAddressV6(indexOf(lab))), /is in use by the machine 02:54:4c:/);
  t.regex(await refusal(hostAddressV6(indexOf(lab), 2)), /is in use by node host2/);
  t.regex(await refusal('192.0.2.1'), /no ingress node can hold 192.0.2.1/);
});

test.serial('routes and published ports answer at an IPv4 and an IPv6 address', async (t) => {
  for (const one of [address, addressV6]) {
    await lab.tsctl(['address', 'create', one]);
    t.is((await holders(one)).length, 1);
    await answered(one);
  }
  await answered(address, 8080);
  await lab.tsctl(['address', 'move', addressV6, 'host3']);
  t.deepEqual(await holders(addressV6), ['host3']);
  await answered(addressV6);
  t.log(await lab.tsctl(['address', 'ls']));
  t.log(await lab.tsctl(['address', 'inspect', '--pretty', address]));
});

test.serial('no request fails in a move, and the API answers at a worker too', async (t) => {
  await lab.tsctl(['cluster', 'update', '--gateway-port', '7443']);
  const root = await saveFile(lab, 'root.pem', await lab.tsctl(['swarm', 'ca']));
  const curl = ['curl', '-sS', '--noproxy', '*', '--max-time', '5', '--cacert', root];
  for (const host of ['host1', 'host2']) {
    const result = await asking(() => moveTo(host));
    t.log(result);
    t.deepEqual(result.failures, []);
    await poll('the API answers', () => run([...curl, `https://${address}:7443/`]), patient);
    await answered(address, 8080);
  }
});

test.serial('no request fails in a drain, and the address does not come back', async (t) => {
  const result = await asking(async () => {
    await lab.tsctl(['node', 'update', '--availability', 'drain', 'host2']);
    await heldBy(['host1', 'host3']);
  });
  t.log(result);
  t.deepEqual(result.failures, []);
  await lab.tsctl(['node', 'update', '--availability', 'active', 'host2']);
  await sleep(3_000);
  t.deepEqual(await holders(address, ['host2']), []);
});

test.serial('the address leaves a dead proxy, also without tesserad', async (t) => {
  await moveTo('host2');
  // tesserad would start the proxy again at once.
  await lab.fault('stop', 'host2');
  const result = await asking(async () => {
    await shell(
      'host2',
      'cd /run/tessera/proxy; kill -KILL $(pgrep -P $(cat haproxy.pid)) $(cat haproxy.pid)',
    );
    await heldBy(['host1', 'host3']);
  });
  t.log(result);
  t.true(result.gapMs < 5_000);
  await lab.fault('cont', 'host2');
});

test.serial('a killed keepalived leaves no second holder', async (t) => {
  await moveTo('host2');
  await shell('host2', 'kill -KILL $(cat /run/tessera/addresses/*.pid)');
  await sleep(4_000);
  await heldBy(lab.hosts);
  t.true(await answered(address));
});

test.serial('two holders are reported, and one yields when they hear each other', async (t) => {
  await moveTo('host2');
  await lab.tsctl(['alert', 'rule', 'update', '--after', '1s', 'address-held-twice']);
  const rule = 'type filter hook input priority 0; meta l4proto 112 drop;';
  // Both, since a holder yields to a node of higher rank that it hears, and ranks follow the nodes' random ids.
  const deaf = ['host2', 'host3'];
  for (const host of deaf)
    await lab.exec(host, ['nft', `table ip deaf { chain input { ${rule} }; }`]);
  await listed(/(?:host2 and host3|host3 and host2) hold it at once: let IP protocol 112/);
  const alerts = (): Promise<string> => lab.tsctl(['alert', 'ls']);
  await poll('the alert fires', async () => (await alerts()).includes('held-twice'), patient);
  for (const host of deaf) await lab.exec(host, ['nft', 'delete table ip deaf']);
  await heldBy(lab.hosts);
  t.true(await answered(address));
});

test.serial('after a power cut the gap is at most 3 s', async (t) => {
  await moveTo('host2');
  const result = await asking(async () => {
    await lab.fault('kill', 'host2');
    await heldBy(['host1', 'host3'], ['host1', 'host3']);
  });
  t.log({ ...result, failures: result.failures.length });
  t.true(result.gapMs <= 3_000);
  await lab.start('host2');
});

test.serial('the address stays and fails over without any manager', async (t) => {
  const anywhere = ['--constraint-rm', 'node.hostname==host1'];
  const there = ['--constraint-add', 'node.hostname==host3'];
  await moveTo('host2');
  await lab.tsctl(['service', 'update', ...anywhere, ...there, 'web'], patient);
  await answered(address);
  const without = await asking(async () => {
    for (const host of managers) await lab.fault('kill', host);
    await sleep(5_000);
  });
  t.log(without);
  t.deepEqual(without.failures, []);
  const cut = await asking(async () => {
    await lab.fault('kill', 'host2');
    await heldBy(['host3'], ['host3']);
  });
  t.log({ ...cut, failures: cut.failures.length });
  t.true(cut.gapMs <= 3_000);
  await Promise.all(['host1', 'host2'].map((host) => lab.start(host)));
});

test.serial('the address leaves a node whose tesserad is lost', async (t) => {
  await moveTo('host2');
  await lab.setHeartbeat('default');
  const rule = 'type filter hook output priority 0; tcp dport 7377 drop;';
  await lab.exec('host2', ['nft', `table ip mute { chain output { ${rule} }; }`]);
  await heldBy(['host1', 'host3']);
  await lab.setHeartbeat('long');
  await lab.exec('host2', ['nft', 'delete table ip mute']);
  t.true(await answered(address));
});

test.serial('a sole member holds the address, and a removal leaves nothing', async (t) => {
  await lab.tsctl(['node', 'update', '--label-add', 'edge=1', 'host3']);
  await lab.tsctl(['cluster', 'update', '--ingress-node-label', 'edge']);
  await heldBy(['host3']);
  await sleep(3_000);
  t.deepEqual(await holders(), ['host3']);
  await lab.tsctl(['address', 'rm', address, addressV6]);
  const isClean = '! pgrep -x keepalived && [ ! -e /run/tessera/addresses ] && echo clean';
  for (const host of lab.hosts) await poll(`${host} is clean`, () => shell(host, isClean), patient);
  t.deepEqual([...(await holders()), ...(await holders(addressV6))], []);
});
