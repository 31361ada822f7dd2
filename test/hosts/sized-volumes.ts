/** Volumes with a size on a stock kernel: they grow, move and have a standby copy, through a reboot and a power cut. */
import assert from 'node:assert/strict';
import { retry } from './machines.ts';
import type { Machine } from './machines.ts';

interface Cluster {
  /** The second is a worker. */
  readonly hosts: readonly [Machine, Machine];
  readonly tsctl: (...args: readonly string[]) => Promise<string>;
}

const inTask = (role: string, path: string): string => `/proc/$(pid_of ${role})/root/${path}`;
const sharedFile = inTask('shared', 'shared/file');
const mountsOf = (names: readonly string[]): readonly string[] =>
  names.flatMap((name) => ['--mount', `source=${name},target=/${name}`]);

const createService = (
  { tsctl }: Cluster,
  name: string,
  flags: readonly string[],
): Promise<string> =>
  tsctl(
    ...['service', 'create', '--quiet', '--timeout', '8m', '--name', name, '--env', `ROLE=${name}`],
    ...['--stop-signal', 'SIGKILL', ...flags, 'web:latest'],
  );

/** The service `records` has btrfs and ext4 on the worker. */
export async function growAndRestore(cluster: Cluster): Promise<void> {
  const { hosts, tsctl } = cluster;
  const [, worker] = hosts;
  await tsctl('volume', 'create', '--size', '256M', 'btrfs');
  await tsctl('volume', 'create', '--size', '256M', '--filesystem', 'ext4', 'ext4');
  const place = ['--constraint', `node.hostname==${worker.name}`];
  await createService(cluster, 'records', [...place, ...mountsOf(['btrfs', 'ext4'])]);
  for (const name of ['btrfs', 'ext4']) {
    const folder = inTask('records', name);
    await worker.run(
      `echo first >${folder}/file; ! fallocate -l 300M ${folder}/large || exit 1; rm ${folder}/large`,
    );
    await tsctl('volume', 'update', '--size', '512M', name);
    await worker.run(`fallocate -l 300M ${folder}/large; rm ${folder}/large`);
  }
  // Growing must not have punched holes.
  await worker.run(`for file in /var/lib/tessera/volumes/.cluster/*/_data; do
      [ ! -f "$file" ] || [ $(($(stat -c %b "$file") * 512)) -ge "$(stat -c %s "$file")" ]; done`);
  await tsctl('volume', 'snapshot', 'create', 'btrfs', 'first');
  await worker.run(`echo second >${inTask('records', 'btrfs/file')}`);
  await tsctl('volume', 'snapshot', 'restore', 'btrfs@first');
  await retry(() => worker.run(`grep -x first ${inTask('records', 'btrfs/file')}`));
}

/** The service `shared` ends up on the worker, with its standby copy on the manager. */
export async function moveWithStandby(cluster: Cluster): Promise<void> {
  const { hosts, tsctl } = cluster;
  const [manager, worker] = hosts;
  await tsctl('volume', 'create', '--size', '256M', '--standby-every', '20s', 'shared');
  const place = `node.hostname==${manager.name}`;
  await createService(cluster, 'shared', ['--constraint', place, ...mountsOf(['shared'])]);
  await manager.run(`echo moved >${sharedFile}`);
  await tsctl('service', 'update', '--detach', '--constraint-rm', place, 'shared');
  await tsctl('volume', 'move', 'shared', worker.name);
  await retry(() => worker.run(`grep -x moved ${sharedFile}`));
}

export async function assertRebooted({ hosts: [, worker], tsctl }: Cluster): Promise<void> {
  const files = ['btrfs/file', 'ext4/file'].map((path) => inTask('records', path)).join(' ');
  assert.equal(await retry(() => worker.run(`cat ${files}`), 600_000), 'first\nfirst');
  await retry(() => worker.run(`grep -x moved ${sharedFile}`));
  assert.match(await tsctl('volume', 'snapshot', 'ls', 'btrfs'), /^first +manual/m);
}

/** Appends numbers until the power is cut, and prints each once it has been synced. */
const writer = `for n in $(seq 100000); do for name in btrfs ext4; do
  echo $n | dd of="$root/$name/records" oflag=append conv=notrunc,fsync status=none; done; echo "synced $n." >/dev/console; done`;

export async function cutPower({ hosts, tsctl }: Cluster): Promise<void> {
  const [manager, worker] = hosts;
  await worker.run(`echo last >${sharedFile}`);
  const writtenAtMs = Number(await manager.run('date +%s%3N'));
  // Whether or not an update has just taken the first write, there is one more.
  await worker.run(`touch ${sharedFile}`);
  await worker.run(`export root=${inTask('records', '')}
    setsid bash -ec '${writer}' </dev/null &>/dev/null &`);
  const synced = (): number =>
    Number([...worker.console().matchAll(/synced (\d+)\./g)].at(-1)?.[1] ?? 0);
  await retry(async () => {
    const text = await tsctl('volume', 'inspect', '--format', '{{json .standby}}', 'shared');
    // The time at which its snapshot was taken is the start of the id.
    const atMs = Number.parseInt((JSON.parse(text) as { snapshot: string }).snapshot, 10);
    assert.ok(atMs > writtenAtMs && synced() >= 20, `${text}, ${synced()} records`);
  });
  await worker.cutPower();
  const count = synced();
  // It is refused until the node is down.
  await retry(() => tsctl('volume', 'adopt', 'shared'));
  await Promise.all([worker.powerOn(), retry(() => manager.run(`grep -x last ${sharedFile}`))]);
  for (const name of ['btrfs', 'ext4']) {
    const text = await retry(
      () => worker.run(`cat ${inTask('records', `${name}/records`)}`),
      600_000,
    );
    const expected = Array.from({ length: count }, (_, at) => String(at + 1));
    assert.deepEqual(text.split('\n').slice(0, count), expected);
  }
  await worker.run(`if pid_of shared; then exit 1; fi
    for point in $(findmnt -n -l -t btrfs -o TARGET); do btrfs scrub start -B "$point"; done
    rm -rf /var/lib/btrfs`);
}
