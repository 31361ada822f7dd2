/** Volumes through the whole program: tsctl, managers, agents and real files; only the containers are simulated. */
import { existsSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import { NodeRole } from '#proto';
import { attempt, run } from '#test/_support/command';
import { awaitReady, cluster, joinTo } from '#test/_support/daemon-cluster';
import { tsctlPath } from '#test/_support/lab';
import type { TaskView } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import type { TestDaemon } from '#test/_support/test-daemon';
import { TinyS3, s3Keys } from '#test/_support/tiny-s3';
import { sh } from '#test/_support/volume-copy';

interface VolumeView {
  readonly id: string;
  readonly nodeId: string;
  readonly oldCopies?: readonly unknown[];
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
      existsSync(backups) && /^db-\d{8}T\d{6}Z\.tar$/.test(readdirSync(backups).join()),
    ),
  );

  await tsctl('node', 'drain', daemonOf(first).name);
  const second = await running(first);
  t.is(readFileSync(join(folderOf(daemonOf(second), id), 'rows'), 'utf8'), 'one');
  await poll('the earlier copy is deleted', async () => (await volume()).oldCopies === undefined);
  t.false(existsSync(folderOf(daemonOf(first), id)));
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
  t.regex(reason, /volume db is on host\d, which is down: wait for the node, restore a backup/);
  t.log(reason);
  await tsctl('volume', 'restore', 'db', archive);
  const third = await running(second);
  t.is(readFileSync(join(folderOf(daemonOf(third), id), 'rows'), 'utf8'), 'one');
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
      [...store.objects.keys()].some((key) => /^auto\/db-\d{8}T\d{6}Z\.tar$/.test(key)),
    ),
  );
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
