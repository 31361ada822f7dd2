/** Backups with restic, and backup commands, through the whole program; only the containers are simulated. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import { NodeRole } from '#proto';
import { run } from '#test/_support/command';
import { awaitReady, cluster, joinTo } from '#test/_support/daemon-cluster';
import { tsctlPath } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import type { TestDaemon } from '#test/_support/test-daemon';
import { TinyS3, s3Keys } from '#test/_support/tiny-s3';
import { sh } from '#test/_support/volume-copy';

const password = 'correct-horse';

interface Setup {
  readonly one: TestDaemon;
  /** It has the volume db. */
  readonly two: TestDaemon;
  readonly tsctl: (line: string, ...more: readonly string[]) => Promise<string>;
  readonly secret: (name: string, text: string) => Promise<string>;
  readonly filesOf: (daemon: TestDaemon, volume: string) => Promise<string>;
  readonly shown: (label: string) => Promise<string>;
}

async function setUp(t: ExecutionContext): Promise<Setup> {
  t.timeout(300_000);
  const [one] = await cluster(t, []);
  const two = await joinTo(t, one, 'host2', NodeRole.WORKER);
  for (const daemon of [one, two]) {
    await daemon.stop();
    daemon.clusterVolumes = clusterVolumes(join(daemon.directory, 'volumes'));
    await daemon.start();
  }
  await awaitReady(one, 2);
  const tsctl: Setup['tsctl'] = (line, ...more) =>
    run([tsctlPath, '--host', `unix://${one.socket}`, ...line.split(' '), ...more]);
  const secret: Setup['secret'] = (name, text) => {
    writeFileSync(join(one.directory, name), text);
    return tsctl(`secret create ${name} ${join(one.directory, name)}`);
  };
  const filesOf: Setup['filesOf'] = async ({ directory }, volume) => {
    const [view] = JSON.parse(await tsctl(`volume inspect ${volume}`)) as { id: string }[];
    return join(directory, 'volumes', view?.id ?? '', '_data');
  };
  const shown: Setup['shown'] = (label) =>
    poll(
      label,
      async () =>
        new RegExp(`^${label}: +(.*)$`, 'm').exec(await tsctl('volume inspect --pretty db'))?.[1],
      { deadlineMs: 120_000 },
    );
  await secret('key', `${password}\n`);
  const mount = '--mount type=cluster,source=db,target=/data --constraint node.hostname==host2';
  await tsctl(`service create --name db ${mount} busybox`);
  return { one, two, tsctl, secret, filesOf, shown };
}

const schedule = '--backup-every 1h --backup-format restic --backup-password-secret key';

test.serial('long: backups to another node are incremental, and outlive the volume', async (t) => {
  const { one, two, tsctl, secret, filesOf, shown } = await setUp(t);
  await tsctl('service scale db=0');
  const files = await filesOf(two, 'db');
  sh(files, 'head -c 20M /dev/urandom >big; echo one >rows');
  const folder = join(one.directory, 'backups');
  await tsctl(`volume update ${schedule} --backup-to host1:${folder} db`);
  await shown('Last check');
  const storedKiB = (): number => Number.parseInt(sh(folder, 'du -sk'), 10);
  const first = storedKiB();
  sh(files, 'echo two >rows');
  const [byHand = ''] = (await tsctl('volume backup --restic db')).split(': ');
  t.true(first > 20_000 && storedKiB() < first + 200);
  t.regex(
    await tsctl('volume backups db'),
    /^host1:\S+\/db\.restic@\w{8} .* 21MB +this volume\nhost1:\S+ .* 21MB +unknown$/m,
  );
  await t.throwsAsync(tsctl('secret rm key'), { message: /in use by the backups of volume db/ });

  const sum = sh(files, 'cksum *');
  await tsctl('service rm db');
  await tsctl('volume rm db');
  await tsctl('volume create again');
  await secret('wrong', 'guess');
  const restore = (name: string): Promise<string> =>
    tsctl(`volume restore --node host2 --password-secret ${name} again ${byHand}`);
  await t.throwsAsync(restore('wrong'), { message: /the password does not open the repository/ });
  await restore('key');
  t.is(sh(await filesOf(two, 'again'), 'cksum *'), sum);
  await two.stop();
  await poll('host2 is down', async () => /host2 +Down/i.test(await tsctl('node ls')));
  t.regex(
    await tsctl(`volume backups --from host1:${folder} --password-secret key db`),
    /another volume/,
  );
  await tsctl(`volume restore --password-secret key again ${byHand}`);
  t.is(sh(await filesOf(one, 'again'), 'cksum *'), sum);
  t.false([...one.lines, ...two.lines].join().includes(password));

  // As the manual describes it.
  await one.stop();
  sh(
    one.directory,
    'restic --no-cache -r backups/db.restic --password-file key restore latest --target out',
  );
  t.is(sh(join(one.directory, 'out/data'), 'cksum *'), sum);
});

test.serial(
  'long: backups in a store have the layout of restic, and damage is reported',
  async (t) => {
    const { one, two, tsctl, secret, filesOf, shown } = await setUp(t);
    const store = new TinyS3();
    await store.listen();
    t.teardown(() => store.close());
    await tsctl('service scale db=0');
    const rows = join(await filesOf(two, 'db'), 'rows');
    writeFileSync(rows, 'one');
    const keys = `aws_access_key_id=${s3Keys.accessKey}\naws_secret_access_key=${s3Keys.secretKey}`;
    await secret('vault', `${keys}\nendpoint_url=${store.endpoint}`);
    const place = '--backup-to s3://backups/shop --backup-secret vault';
    await tsctl(`volume update ${schedule} ${place} --backup-check-every none db`);
    await shown('Last backup');
    const location = (await tsctl('volume backups -q db')).trim();
    t.regex(location, /^s3:\/\/backups\/shop\/db\.restic@\w{8}$/);
    rmSync(rows);
    await tsctl(`volume restore db ${location}`);
    t.is(readFileSync(rows, 'utf8'), 'one');
    for (const [key, content] of store.objects) {
      mkdirSync(dirname(join(one.directory, key)), { recursive: true });
      writeFileSync(join(one.directory, key), content);
    }
    const dump = 'restic --no-cache -r shop/db.restic --password-file key dump latest /data/rows';
    t.is(sh(one.directory, dump), 'one');

    for (const key of store.objects.keys()) if (key.includes('/index/')) store.objects.delete(key);
    await tsctl('volume update --backup-check-every 1h db');
    const error = await shown('Check error');
    t.log(error);
    t.regex(error, /^the check failed: /);
  },
);

test.serial(
  'long: the command runs before each backup, and its failure is that of the backup',
  async (t) => {
    const { one, two, tsctl, filesOf, shown } = await setUp(t);
    const files = await filesOf(two, 'db');
    let exitCode = 3;
    const seen: string[] = [];
    Object.assign(two.runtime ?? {}, {
      execOf(_: string, args: readonly string[]) {
        seen.push(args.join(' '));
        writeFileSync(join(files, 'dump'), `dump ${seen.length}`);
        return { exitCode, output: `${'x'.repeat(5_000)} role "hunter2" is unknown\n` };
      },
    });
    const place = `--backup-every 1h --backup-to host1:${one.directory}/backups`;
    await tsctl(`volume update ${place} db --backup-command`, 'pg_dump -f /data/dump');
    const failure = /backup command in service db exited with 3: x+ role "hunter2" is unknown/;
    t.regex(await shown('Backup error'), failure);
    t.deepEqual(seen, ['/bin/sh -c pg_dump -f /data/dump']);
    const backUp = `volume backup db ${one.directory}/db.tar`;
    await t.throwsAsync(tsctl(backUp), { message: failure });
    t.false([...one.lines, ...two.lines].join().includes('hunter2'));
    exitCode = 0;
    await tsctl(backUp);
    t.is(sh(one.directory, 'tar -xOf db.tar ./dump'), 'dump 3');
    await tsctl('service scale db=0');
    await t.throwsAsync(tsctl(backUp), { message: /no running task mounts volume db/ });
    await tsctl(`${backUp} --no-command`);
  },
);
