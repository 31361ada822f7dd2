/** Two stacks move from a real Docker Swarm to real hosts, by the commands that `tsctl import swarm` lists. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { hostAddress } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { run } from '#test/_support/command';
import { Lab, labsRoot, registerLabCleanup, tsctlPath } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import { startSwarm } from '#test/bench/peers/swarm';

const folder = mkdtempSync(join(tmpdir(), 'docker-import-'));
const at = (name: string): string => join(folder, name);
let lab: Lab | undefined;
registerLabCleanup(test, () => lab);
test.after.always(() => rmSync(folder, { recursive: true, force: true }));

const files = {
  key: 'hunter2\n',
  page: `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
echo "$GREETING"; cat /run/secrets/key; wget -qO- http://db:5000/rows
`,
  'store.yaml': `version: "3.8"
services:
  db:
    image: app:1
    command: [httpd, -f, -p, "5000", -h, /data]
    stop_grace_period: 0s
    volumes: ["data:/data"]
    networks: [back]
    deploy: {endpoint_mode: dnsrr}
networks: {back: {}}
volumes: {data: {}}
`,
  'shop.yaml': `version: "3.8"
services:
  web:
    image: app:1
    command: [httpd, -f, -p, "80", -h, /www]
    stop_grace_period: 0s
    environment: {GREETING: "only $$5"}
    ports: ["8080:80"]
    secrets: [key]
    configs: [{source: page, target: /www/cgi-bin/page, mode: 0555}]
    networks: [default, back]
    deploy: {replicas: 2}
networks: {back: {external: true, name: store_back}}
secrets: {key: {file: ./key}}
configs: {page: {file: ./page}}
`,
};

/** It needs the variable, the config, the secret, the other stack's network and name, and its volume. */
const expected = 'only $5\nhunter2\nthree rows\n';

const path = '/cgi-bin/page';

async function answers(where: string, read: () => Promise<string>): Promise<void> {
  let page = '';
  const look = async (): Promise<boolean> => (page = await read()) === expected;
  await poll(`${where} answers`, look, { everyMs: 250, describe: () => page });
}

/** Leaves the import, the image and the data of the volume in the folder. */
async function readSwarm(): Promise<void> {
  const swarm = await startSwarm(1, 'app:1', { name: 'tsimport', network: '10.79.1' });
  try {
    const host = `unix://${swarm.socketOf(1)}`;
    const shell = (line: string): Promise<string> =>
      run(['sh', '-ec', `cd ${folder}; ${line}`], { env: { DOCKER_HOST: host } });
    const withData = 'docker run --rm -v store_data:/data app:1';
    await shell(`${withData} sh -c 'echo three rows >/data/rows'`);
    for (const name of ['store', 'shop'])
      await shell(`docker stack deploy --resolve-image never -c ${name}.yaml ${name}`);
    // Swarm's published ports and virtual IPs need IPVS, which not every kernel has.
    const inWeb = 'docker exec $(docker ps -lq -f name=shop_web)';
    await answers('the Swarm', () => shell(`${inWeb} wget -qO- http://127.0.0.1${path}`));
    await shell(`${tsctlPath} import swarm`);
    await shell(`docker save -o app.tar app:1; ${withData} busybox tar -C /data -c . >data.tar`);
  } finally {
    await swarm.close();
  }
}

test('long: two stacks of a real Swarm are imported and deployed, and give the same answer', async (t) => {
  t.timeout(600_000);
  for (const [name, text] of Object.entries(files)) writeFileSync(at(name), text);
  await readSwarm();
  const todo = readFileSync(at('swarm-import/TODO.md'), 'utf8');
  t.notRegex(todo, /Correct the files|left out|hunter2/);
  t.regex(todo, /shop_key: `shop\/secrets\/key`/);
  t.regex(todo, /`tsctl volume restore store_data store_data.tar`/);
  writeFileSync(at('swarm-import/shop/secrets/key'), files.key);

  lab = await Lab.up('dimport', 2, 1);
  await lab.setHeartbeat('long');
  await lab.tsctl(['image', 'load', at('app.tar')]);
  for (const [, file = '', name = ''] of todo.matchAll(/`tsctl stack deploy -c (\S+) (\S+)`/g))
    await lab.tsctl(['stack', 'deploy', '-c', at(`swarm-import/${file}`), name]);
  await lab.tsctl(['stack', 'stop', 'store']);
  await lab.tsctl(['volume', 'restore', 'store_data', at('data.tar')]);
  await lab.tsctl(['stack', 'start', 'store']);
  await lab.awaitRunning('shop_web', 2);
  for (const number of [1, 2]) {
    const url = `http://${hostAddress(readLab(labsRoot, lab.name)?.index ?? 0, number)}:8080${path}`;
    await answers(url, async () =>
      (await fetch(url, { signal: AbortSignal.timeout(5_000) })).text(),
    );
  }
});
