/** `stack clone` through tsctl and complete daemons, with real files; only the containers are simulated. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

const compose = `
services:
  db:
    image: db:1
    ports: ["5432:5432"]
    volumes: [data:/data]
    secrets: [password]
    deploy: {update_config: {monitor: 1ms}}
volumes:
  data: {name: pgdata}
secrets:
  password: {environment: PASSWORD}
`;

test('long: a clone has the data, keeps it through a deployment, and outlives the original', async (t) => {
  const lab = await SimulatedLab.up(1);
  t.teardown(() => lab.close());
  const project = mkdtempSync(join(tmpdir(), 'clone-'));
  t.teardown(() => rmSync(project, { recursive: true }));
  const daemon = lab.daemon('host1');
  await daemon.stop();
  daemon.clusterVolumes = clusterVolumes(join(daemon.directory, 'volumes'));
  await daemon.start();
  const tsctl = (line: string) => lab.tsctl(line.split(' '), { env: { PASSWORD: 'hunter2' } });
  await poll('the node is ready', async () =>
    (await lab.tryTsctl(['node', 'ls'])).stdout.includes('Ready'),
  );
  const rowsOf = async (name: string): Promise<string> => {
    const [volume] = JSON.parse(await tsctl(`volume inspect ${name}`)) as { id: string }[];
    return join(daemon.directory, 'volumes', volume?.id ?? '', '_data', 'rows');
  };
  const file = join(project, 'compose.yaml');
  writeFileSync(file, compose);
  await tsctl(`stack deploy --resolve-image never -c ${file} shop`);
  writeFileSync(await rowsOf('pgdata'), 'one');

  const cloned = await lab.tryTsctl(['stack', 'clone', 'shop', 'staging']);
  t.like(cloned, { code: 0, stderr: 'tsctl: warning: staging_db: port 5432 is not published\n' });
  t.regex(cloned.stdout, /Copying the data of staging_pgdata \(1\/1\)\n[^]*staging\n$/);
  t.is(lab.runningOf('staging_db').length, 1);
  t.regex(await tsctl('audit'), /CloneStack +stack shop .*as staging/);
  const rows = await rowsOf('staging_pgdata');
  t.is(readFileSync(rows, 'utf8'), 'one');
  writeFileSync(rows, 'two');
  t.is(readFileSync(await rowsOf('pgdata'), 'utf8'), 'one');

  await tsctl(`stack deploy --resolve-image never --prune -c ${file} staging`);
  await tsctl('stack rm --volumes shop');
  t.is(await tsctl('volume ls -q'), 'staging_pgdata\n');
  t.is(readFileSync(rows, 'utf8'), 'two');
  await lab.awaitRunning('staging_db', 1);

  await tsctl('stack clone --no-start staging third');
  t.is(readFileSync(await rowsOf('third_pgdata'), 'utf8'), 'two');
  t.deepEqual(lab.runningOf('third_db'), []);
  const bad = await lab.tryTsctl(['stack', 'clone', '--route', 'example.com', 'staging', 'x']);
  t.regex(bad.stderr, /invalid --route "example.com": use two host names/);
});
