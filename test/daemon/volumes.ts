/** Volumes through the whole program: tsctl, managers, agents and real files; only the containers are simulated. */
import { existsSync, readFileSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import { ClusterError } from '#lib';
import { NodeRole } from '#proto';
import { attempt, run } from '#test/_support/command';
import { awaitReady, cluster, joinTo } from '#test/_support/daemon-cluster';
import { tsctlPath } from '#test/_support/lab';
import type { TaskView } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';
import type { TestDaemon } from '#test/_support/test-daemon';
import { TinyS3, s3Keys } from '#test/_support/tiny-s3';
import { sh } from '#test/_support/volume-copy';

interface VolumeView {
  readonly id: string;
  readonly nodeId: string;
}

const folderOf = ({ directory }: TestDaemon, id: string): string =>
  join(directory, 'volumes', id, '_data');

test('data follows its task on a drain, and comes back from a backup after a loss', async (t) => {
  const [one] = await cluster(t, []);
  const daemons = [one];
  for (const name of ['host2', 'host3']) daemons.push(await joinTo(t, one, name, NodeRole.WORKER));
  for (const daemon of daemons) {
    await daemon.stop();
    daemon.clusterVolumes = clusterVolumes(join(daemon.directory, 'volumes'));
    await daemon.start();
  }
  const nodes = await awaitReady(one, 3);
  const tsctl = (...args: readonly string[]): Promise<string> =>
    run([tsctlPath, '--host', `unix://${one.socket}`, ...args]);
  const daemonOf = (id: string): TestDaemon => {
    const name = nodes.find((node) => node.id === id)?.description?.hostname;
    const found = daemons.find((daemon) => daemon.name === name);
    if (found === undefined) throw new Error(`no daemon for node ${id}`);
    return found;
  };
  const volume = async (): Promise<VolumeView> =>
    (JSON.parse(await tsctl('volume', 'inspect', 'db')) as VolumeView[])[0] as VolumeView;
  const running = (except = ''): Promise<string> =>
    poll('the task runs', async () => {
      const text = await tsctl('service', 'ps', 'db', '--format', 'json');
      const task = (JSON.parse(text) as TaskView[]).find(
        ({ status, desiredState }) => status.state === 'RUNNING' && desiredState === 'RUNNING',
      );
      return task?.nodeId !== except && task?.nodeId;
    });

  const backups = join(one.directory, 'backups');
  const policy = ['--backup-every', '1h', '--backup-to', `host1:${backups}`];
  await tsctl('volume', 'create', '--label', 'team=web', 'db');
  const mount = ['--mount', 'source=db,target=/data', '--constraint', 'node.hostname!=host1'];
  await tsctl('service', 'create', '--name', 'db', ...mount, 'busybox');
  const first = await running();
  const { id } = await volume();
  writeFileSync(join(folderOf(daemonOf(first), id), 'rows'), 'one');

  await tsctl('volume', 'update', ...policy, 'db');
  await poll('a scheduled backup', () =>
    Promise.resolve(
      existsSync(backups) && /^db-\d{8}T\d{6}Z-\w{12}\.tar$/.test(readdirSync(backups).join()),
    ),
  );

  await tsctl('node', 'drain', daemonOf(first).name);
  const second = await running(first);
  t.is(readFileSync(join(folderOf(daemonOf(second), id), 'rows'), 'utf8'), 'one');
  t.regex(
    await tsctl('volume', 'inspect', '--pretty', 'db'),
    new RegExp(
      `Old copies: +host\\d:${folderOf(daemonOf(first), id)}, from before a move, kept until 2`,
    ),
  );
  t.regex(await tsctl('volume', 'ls'), new RegExp(`local +db +${daemonOf(second).name} `));
  const { metrics } = daemonOf(first);
  t.regex(await metrics.render(), /streams_total\{kind="volume-send",outcome="ok"\}/);
  const refused = await attempt([
    tsctlPath,
    '--host',
    `unix://${one.socket}`,
    'volume',
    'rm',
    'db',
  ]);
  t.regex(refused.stderr, /volume db is in use by service db/);

  const archive = join(one.directory, 'db.tar.gz');
  await tsctl('volume', 'backup', 'db', archive);
  await tsctl('node', 'uncordon', daemonOf(first).name);
  await daemonOf(second).stop();
  const reason = await poll('the reason', async () => {
    const text = await tsctl('why', 'db');
    return text.includes('volume restore') && text;
  });
  t.regex(
    reason,
    /volume db is on host\d, which is down: wait for the node, use the copy on .*, restore a backup/,
  );
  t.log(reason);
  await tsctl('volume', 'restore', 'db', archive);
  const third = await running(second);
  t.is(readFileSync(join(folderOf(daemonOf(third), id), 'rows'), 'utf8'), 'one');
});

test('a new volume keeps the backups of a removed one with its name, and is restored from them', async (t) => {
  const lab = await SimulatedLab.up(2);
  t.teardown(() => lab.close());
  for (const daemon of lab.hosts.map((host) => lab.daemon(host))) {
    await daemon.stop();
    daemon.clusterVolumes = clusterVolumes(join(daemon.directory, 'volumes'));
    await daemon.start();
  }
  await awaitReady(lab.daemon('host1'), 2);
  const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
  const folder = `host1:${join(lab.daemon('host1').directory, 'backups')}`;
  const backUpNewVolume = async (host: string, rows: string) => {
    const mount = '--mount type=cluster,source=db,target=/data';
    await tsctl(`service create --name db --constraint node.hostname==${host} ${mount} busybox`);
    const [{ id }] = JSON.parse(await tsctl('volume inspect db')) as [VolumeView];
    const path = join(folderOf(lab.daemon(host), id), 'rows');
    writeFileSync(path, rows);
    const schedule = `--backup-every 1h --backup-keep 1 --backup-to ${folder}`;
    const { stderr } = await lab.tryTsctl(`volume update ${schedule} db`.split(' '));
    await poll('a backup', async () => (await tsctl('volume ls')).match(/ago.* ago/) !== null);
    await tsctl('service rm db');
    return { path, stderr };
  };
  const first = await backUpNewVolume('host1', 'precious');
  t.regex(first.stderr, /the backups of volume db are on host1 like its data/);
  t.regex(await tsctl('volume ls'), /ago \(on the same node\)/);
  await tsctl('volume rm db');
  t.regex((await lab.tryTsctl(['volume', 'backups', 'db'])).stderr, /not found.* add --from/);
  const archive = (await tsctl(`volume backups -q --from ${folder} db`)).trim();

  const second = await backUpNewVolume('host2', '');
  t.is(second.stderr, '');
  const listed = await tsctl('volume backups db');
  t.log(listed);
  t.regex(listed, /^host1:.*B +another volume$/m);
  t.regex(listed, /^host1:.*B +this volume$/m);
  for (const [path, error] of [
    [`${archive}x`, /is not a file/],
    ['host1:/dev/zero', /is not a file/],
    [`host1:${import.meta.filename}`, /is not a tar archive/],
  ] as const)
    t.regex((await lab.tryTsctl(['volume', 'restore', 'db', path])).stderr, error);
  await tsctl(`volume restore db ${archive}`);
  t.is(readFileSync(second.path, 'utf8'), 'precious');
});

test('a task waits for a missing folder, and a move that fails or is cancelled leaves it running', async (t) => {
  const lab = await SimulatedLab.up(2);
  t.teardown(() => lab.close());
  for (const daemon of lab.hosts.map((host) => lab.daemon(host))) {
    await daemon.stop();
    daemon.clusterVolumes = clusterVolumes(join(daemon.directory, 'volumes'));
    await daemon.start();
  }
  await awaitReady(lab.daemon('host1'), 2);
  const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
  const shows = (line: string, text: string): Promise<string> =>
    poll(`${line} shows ${text}`, async () => {
      const { stdout } = await lab.tryTsctl(line.split(' '));
      return stdout.includes(text) && stdout;
    });
  await tsctl('node cordon host2');
  await tsctl('service create -d --name db --mount type=cluster,source=db,target=/data busybox');
  await lab.awaitRunning('db', 1);
  await tsctl('node uncordon host2');
  const [{ id }] = JSON.parse(await tsctl('volume inspect db')) as [VolumeView];
  const [source, target] = [folderOf(lab.daemon('host1'), id), folderOf(lab.daemon('host2'), id)];
  writeFileSync(join(source, 'rows'), 'one');
  await tsctl('service scale -d db=0');
  await lab.awaitRunning('db', 0);

  renameSync(source, `${source}-aside`);
  await tsctl('service scale -d db=1');
  const reason = await shows('why db', 'volume db is missing on host1');
  t.regex(reason, /mount its disk or put \S+ back, restore a backup .*, or start empty/);
  t.log(reason);
  t.false(existsSync(source));
  renameSync(`${source}-aside`, source);
  await lab.awaitRunning('db', 1);

  const volumes = lab.daemon('host2').clusterVolumes ?? {};
  let error = new ClusterError('DISK_FULL', 'no space left on host2');
  Object.assign(volumes, { prepare: () => Promise.reject(error) });
  const failed = await lab.tryTsctl(['volume', 'move', 'db', 'host2']);
  t.is(failed.code, 1);
  t.regex(failed.stderr, /volume db was not moved to host2, and is on host1: no space left/);
  t.log(await shows('volume inspect --pretty db', 'failed, to host2: no space left'));
  error = new ClusterError('UNAVAILABLE', 'try again');
  await tsctl('volume move -d db host2');
  await tsctl('volume move --cancel db');
  t.regex(await tsctl('volume ls'), /db +host1 (?!->)/);
  t.is(lab.runningOf('db', ['host1']).length, 1);
  t.is(readFileSync(join(source, 'rows'), 'utf8'), 'one');
  t.false(existsSync(target));
  const refused = await lab.tryTsctl(['volume', 'adopt', 'db', 'host2']);
  t.regex(refused.stderr, /node host2 has no complete copy of volume db/);
});

test('the node with the data writes backups into an S3-compatible store, and restores them', async (t) => {
  const [one] = await cluster(t, []);
  const store = new TinyS3();
  await store.listen();
  t.teardown(() => store.close());
  await one.stop();
  one.clusterVolumes = clusterVolumes(join(one.directory, 'volumes'));
  await one.start();
  await awaitReady(one, 1);
  const tsctl = (...args: readonly string[]): Promise<string> =>
    run([tsctlPath, '--host', `unix://${one.socket}`, ...args]);
  const credentials = join(one.directory, 'credentials');
  writeFileSync(
    credentials,
    `[default]\naws_access_key_id = ${s3Keys.accessKey}\naws_secret_access_key=${s3Keys.secretKey}\n` +
      `endpoint_url = ${store.endpoint}\n`,
  );
  await tsctl('secret', 'create', 'vault', credentials);
  const schedule = ['--backup-every', '1h', '--backup-to', 's3://backups/auto'];
  await tsctl('volume', 'create', ...schedule, '--backup-secret', 'vault', 'db');
  await tsctl('service', 'create', '--name', 'db', '--mount', 'source=db,target=/data', 'busybox');
  const [view] = JSON.parse(await tsctl('volume', 'inspect', 'db')) as VolumeView[];
  const rows = join(folderOf(one, view?.id ?? ''), 'rows');
  writeFileSync(rows, 'one');
  await poll('a scheduled backup', () =>
    Promise.resolve(
      [...store.objects.keys()].some((key) => /^auto\/db-\d{8}T\d{6}Z-\w{12}\.tar$/.test(key)),
    ),
  );
  t.regex(
    await tsctl('volume', 'backups', 'db'),
    /^s3:..backups.auto.db-\S+ .* \d\S*B +this volume$/m,
  );
  t.false((await tsctl('volume', 'backups', '--format', 'json', 'db')).includes(s3Keys.secretKey));
  // Uses the credentials from the schedule.
  t.regex(
    await tsctl('volume', 'backup', 'db', 's3://backups/db.tar.gz'),
    /^s3:\/\/backups\/db\.tar\.gz: \d/,
  );
  const all = ['volume', 'inspect', 'db', '--format', 'json'];
  t.false((await tsctl(...all)).includes(s3Keys.secretKey));
  const refused = await attempt([
    tsctlPath,
    '--host',
    `unix://${one.socket}`,
    'secret',
    'rm',
    'vault',
  ]);
  t.regex(refused.stderr, /secret vault is in use by the backups of volume db/);
  const types = ['--filter', 'type=secret', '--filter', 'type=volume'];
  const events = await tsctl('events', '--since', '1h', '--until', '0s', ...types);
  t.regex(
    events,
    /^\S+Z secret create \w+ \(name=vault, revision=1\)\n\S+Z volume create \w+ \(name=db\)\n/,
  );
  t.regex(events, /volume update \w+ \(backup\.new=20\S+, name=db\)/);
  await tsctl('service', 'rm', 'db');
  writeFileSync(rows, 'two');
  await tsctl('volume', 'restore', 'db', 's3://backups/db.tar.gz');
  t.is(readFileSync(rows, 'utf8'), 'one');
  const missing = ['volume', 'restore', 'db', 's3://backups/other.tar'];
  const failed = await attempt([tsctlPath, '--host', `unix://${one.socket}`, ...missing]);
  t.regex(failed.stderr, /s3:\/\/backups\/other\.tar: NoSuchKey/);
  // Errors keep their cause, also in the middle of a stream.
  const cut = join(one.directory, 'cut.tar.gz');
  const script =
    'head -c 300000 /dev/urandom >big; tar -czf cut.tar.gz big; truncate -s 200000 cut.tar.gz';
  sh(one.directory, script);
  await t.throwsAsync(tsctl('volume', 'restore', 'db', cut), {
    message: /cut\.tar\.gz is cut off or damaged: unexpected end of file/,
  });
  await tsctl('volume', 'create', '--backup-every', '1h', '--backup-to', 'host1:/proc/nope', 'web');
  await tsctl(
    'service',
    'create',
    '--name',
    'web',
    '--mount',
    'source=web,target=/data',
    'busybox',
  );
  const error = await poll('the backup has failed', async () => {
    const text = await tsctl('volume', 'inspect', '--pretty', 'web');
    return /^Backup error: +(.*)$/m.exec(text)?.[1];
  });
  t.regex(error, /cannot create the backup folder \/proc\/nope: ENOENT/);
  t.is(readFileSync(rows, 'utf8'), 'one');
});
