/** Volumes with a size, through tsctl and complete daemons with simulated disks. */
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { ClusterError } from '#lib';
import { CopyPhase, snapshotId } from '#proto';
import type { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';
import { chartFolder } from '#test/_support/chart-folder';
import { dockerOf } from '#test/_support/docker';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

async function cluster(t: ExecutionContext, count: number) {
  const lab = await SimulatedLab.up(count);
  t.teardown(() => lab.close());
  const tsctl = (line: string) => lab.tsctl(line.split(' '));
  const refusal = async (line: string): Promise<string> => {
    const { code, stderr } = await lab.tryTsctl(line.split(' '));
    t.not(code, 0, line);
    return stderr;
  };
  const disksOf = (host: string): SimulatedVolumes =>
    lab.daemon(host).simulatedVolumes ?? t.fail(`${host} has no agent`);
  const idOf = async (name: string): Promise<string> =>
    (await tsctl(`volume inspect --format {{.id}} ${name}`)).trim();
  const listed = (pattern: RegExp): Promise<unknown> =>
    poll(`volume ls shows ${pattern}`, async () => pattern.test(await tsctl('volume ls')));
  const serve = (name: string, flags: string): Promise<string> =>
    tsctl(`service create -q --name ${name} --update-monitor 1ms ${flags} db:1`);
  return { lab, tsctl, refusal, disksOf, idOf, listed, serve };
}

test.serial(
  'the volumes of a task get a snapshot together, and go back only together or when told',
  async (t) => {
    const { lab, tsctl, refusal, disksOf, idOf, serve } = await cluster(t, 1);
    const disks = disksOf('host1');
    for (const name of ['db', 'wal']) await tsctl(`volume create --size 1G ${name}`);
    t.regex(await refusal('volume snapshot create db'), /has no data yet/);
    await serve('db', '--mount source=db,target=/db --mount source=wal,target=/wal');
    const ids = [await idOf('db'), await idOf('wal')];
    const write = (text: string): void => ids.forEach((id) => disks.write(id, text));
    write('one');
    t.is(await poll('taken', () => tsctl('volume snapshot create db one')), 'db@one\nwal@one\n');
    t.regex(await refusal('volume snapshot create wal one'), /snapshot one already exists/);
    t.regex(await refusal('volume snapshot create db ../x'), /invalid snapshot name/);
    write('two');
    t.regex(await refusal('volume snapshot restore db@one'), /also mount wal.*--all/);
    t.regex(await refusal('volume snapshot restore db@none'), /has no snapshot "none"/);
    const [before] = await lab.awaitRunning('db', 1);
    t.is(await tsctl('volume snapshot restore --all db@one'), 'db\nwal\n');
    t.deepEqual(
      ids.map((id) => disks.read(id)),
      ['one', 'one'],
    );
    t.deepEqual(Object.values(disks.snapshots(ids[0] ?? '')).toSorted(), ['one', 'two']);
    t.notDeepEqual((await lab.awaitRunning('db', 1))[0], before);
    await tsctl('service update -q --env-add A=1 db');
    await tsctl('volume snapshot rm db one');
    const kinds = await tsctl('volume snapshot ls --format {{.Kind}} db');
    t.is(kinds, 'restore\ndeployment\n');
    await tsctl('volume snapshot create db two');
    const restore = disks.sized.restoreSnapshot.bind(disks.sized);
    disks.sized.restoreSnapshot = (request) =>
      request.volume?.volumeId === ids[0]
        ? Promise.reject(new ClusterError('DISK_FULL', 'too full'))
        : restore(request);
    t.regex(
      await refusal('volume snapshot restore --all db@two'),
      /restore --only wal@before-restore.*db was not restored: .*too full/s,
    );
  },
);

test.serial(
  'a folder gets a size, grows, never shrinks, and stays if its node has no room',
  async (t) => {
    const { lab, tsctl, refusal, disksOf, idOf, listed, serve } = await cluster(t, 1);
    await tsctl('volume create db');
    await serve('db', '--mount source=db,target=/db');
    const [id, disks] = [await idOf('db'), disksOf('host1')];
    disks.write(id, 'rows');
    await poll('refused', async () =>
      /is a folder.*--size/.test(await refusal('volume snapshot ls db')),
    );
    t.regex(await refusal('volume update --size 2T db'), /host1 can spare 1TiB/);
    // Only the node finds out: a smaller disk would get into its next report, at any time.
    const convert = disks.sized.convert.bind(disks.sized);
    disks.sized.convert = () => Promise.reject(new ClusterError('DISK_FULL', 'no room'));
    t.regex(await refusal('volume update --size 1G db'), /db is unchanged.*--size none db/);
    disks.sized.convert = convert;
    await tsctl('volume update --size 1G db');
    await lab.awaitRunning('db', 1);
    await tsctl('volume update --size 2G db');
    await listed(/db +host1 .* of 2GiB/);
    t.is(disks.read(id), 'rows');
    t.regex(await refusal('volume update --size 1G db'), /cannot shrink/);
    t.regex(await refusal('volume update --size none db'), /cannot become a folder/);
    t.regex(
      await refusal('volume update --filesystem ext4 db'),
      /has btrfs, which cannot be changed/,
    );
  },
);

test.serial('the scheduler counts the space, and a task waits until there is room', async (t) => {
  const { lab, tsctl, disksOf } = await cluster(t, 2);
  const mount = 'type=cluster,source=kv-{{.Task.Slot}},target=/data,volume-size=600G';
  await tsctl(`service create -d --name kv --replicas 3 --mount ${mount} db:1`);
  const running = await lab.awaitRunning('kv', 2);
  t.is(new Set(running.map(({ host }) => host)).size, 2);
  await poll('the reason is shown', async () =>
    /too little disk space for volume kv-/.test(await tsctl('service ps --no-trunc kv')),
  );
  disksOf('host2').diskBytes *= 2;
  // Any change of its volumes makes the node report again.
  const name = (await tsctl('volume ls -q -f node=host2')).trim();
  await tsctl(`volume update --size 601G ${name}`);
  await lab.awaitRunning('kv', 3);
});

test.serial(
  'a standby copy follows a move, is deleted when it is turned off, and is adopted after a loss',
  async (t) => {
    const { lab, tsctl, refusal, disksOf, idOf, listed, serve } = await cluster(t, 3);
    await tsctl('volume create --size 1G --standby-every 1s db');
    await serve('db', '--constraint node.hostname!=host1 --mount source=db,target=/db');
    const [{ host: first } = { host: '' }] = await lab.awaitRunning('db', 1);
    const [id, second] = [await idOf('db'), first === 'host2' ? 'host3' : 'host2'];
    const standbyOn = (host: string): string | undefined => {
      const standby = disksOf(host).sized.standbys.get(id);
      return standby?.snapshots[standby.head];
    };
    disksOf(first).write(id, 'one');
    await poll('it is copied', () => standbyOn(second) === 'one');
    await listed(new RegExp(`${second}, up to date`));
    t.regex(
      await refusal('volume adopt db'),
      new RegExp(`run 'tsctl volume move db ${second}' instead`),
    );
    await tsctl(`volume move db ${second}`);
    await poll('it is copied back', () => standbyOn(first) === 'one');
    await tsctl('volume update --standby-every none db');
    await poll('it is deleted', () => standbyOn(first) === undefined);
    await poll(
      'its snapshot is deleted',
      () => Object.keys(disksOf(second).snapshots(id)).length === 0,
    );
    await tsctl('volume update --standby-every 1s db');
    await listed(new RegExp(`${first}, up to date`));
    const lost = disksOf(second);
    await lab.daemon(second).stop();
    lost.write(id, 'two');
    await tsctl(`node rm --force ${second}`);
    await tsctl('volume adopt db');
    await lab.awaitRunning('db', 1, { hosts: [first] });
    t.is(disksOf(first).read(id), 'one');
    t.regex(
      await tsctl('volume inspect --pretty db'),
      /^Failover: .* up to \d+ seconds are lost$/m,
    );
  },
);

test.serial(
  'long: a restored volume without tasks does not look as if it had been handed over',
  async (t) => {
    const { lab, tsctl, disksOf, serve } = await cluster(t, 1);
    await tsctl('volume create --size 1G db');
    await serve('db', '--mount source=db,target=/db');
    await poll('taken', () => tsctl('volume snapshot create db one'));
    await tsctl('service scale db=0');
    await lab.awaitRunning('db', 0);
    await tsctl('volume snapshot restore db@one');
    // A restored cluster adopts such a copy at once, and waits with a closed one.
    t.like((await disksOf('host1').report()).copies, [{ phase: CopyPhase.OPEN }]);
  },
);

test.serial("long: Docker's option size gives a volume a size", async (t) => {
  const { lab, tsctl } = await cluster(t, 1);
  const docker = dockerOf(lab.daemon('host1'));
  const create = (...options: string[]) =>
    docker.attempt(['volume', 'create', ...options.flatMap((one) => ['-o', one]), 'db']);
  await poll('it is created', async () => (await create('size=2G', 'filesystem=ext4')).code === 0);
  const [volume] = JSON.parse(await tsctl('volume inspect db')) as object[];
  t.like(volume, { spec: { storage: { sizeBytes: 2 * 2 ** 30, filesystem: 'ext4' } } });
  t.is((await create('size=1G')).code, 0);
  t.regex((await create('size=3G')).stderr, /exists with another size/);
  t.regex((await create('size=much')).stderr, /--opt size/);
});

test.serial('long: a dry run of a rollback names the snapshot, and changes nothing', async (t) => {
  const { lab, tsctl, disksOf, idOf } = await cluster(t, 1);
  const compose = (tag: number): string => `
services:
  db: {image: "db:${tag}", volumes: ["data:/data"], deploy: {update_config: {monitor: 1ms}}}
volumes:
  data: {x-tessera: {size: 1G}}`;
  const { chart } = chartFolder(t, 'files', { '1.yaml': compose(1), '2.yaml': compose(2) });
  const deploy = (file: string) =>
    tsctl(`stack deploy --resolve-image never -c ${join(chart, file)} shop`);
  await deploy('1.yaml');
  const [id, disks] = [await idOf('shop_data'), disksOf('host1')];
  disks.write(id, 'one');
  await deploy('2.yaml');
  disks.write(id, 'two');
  const state = async () => [
    await tsctl('stack history --format {{.Revision}} shop'),
    disks.read(id),
    disks.snapshots(id),
  ];
  const before = await state();
  const plan = await lab.tryTsctl('stack rollback --with-data --dry-run shop'.split(' '));
  t.is(plan.code, 2);
  t.regex(plan.stdout, /db:2.*db:1/);
  const name = (await tsctl('volume snapshot ls --format {{.Name}} shop_data')).trim();
  t.regex(plan.stdout + plan.stderr, new RegExp(`shop_data.*${name}`));
  t.deepEqual(await state(), before);
  await tsctl('stack rollback --with-data shop');
  t.is(disks.read(id), 'one');
});

test.serial(
  'long: a standby copy from another moment is used only when it is adopted again',
  async (t) => {
    const { lab, tsctl, refusal, disksOf, idOf, listed, serve } = await cluster(t, 2);
    await tsctl('node cordon host1');
    for (const name of ['db', 'wal']) await tsctl(`volume create --size 1G ${name}`);
    await serve('db', '--mount source=db,target=/db --mount source=wal,target=/wal');
    await tsctl('node uncordon host1');
    for (const name of ['db', 'wal']) await tsctl(`volume update --standby-every 1s ${name}`);
    await listed(/host1, up to date[^]*host1, up to date/);
    await lab.daemon('host2').stop();
    await tsctl('node rm --force host2');
    const [id, disks] = [await idOf('db'), disksOf('host1')];
    const copy = disks.sized.standbys.get(id) ?? t.fail('no copy');
    const head = snapshotId(Date.now(), 'copy', 'other');
    disks.sized.standbys.set(id, { ...copy, head, snapshots: { [head]: 'later' } });
    await tsctl('volume adopt wal');
    t.regex(await refusal('volume adopt db'), /same moment .*'tsctl volume adopt db host1'/);
    await poll('the task waits', async () =>
      /missing/.test(await tsctl('service ps --no-trunc db')),
    );
    await tsctl('volume adopt db host1');
    await lab.awaitRunning('db', 1, { hosts: ['host1'] });
    t.is(disks.read(id), 'later');
  },
);
