/** `tsctl stack` against a real control API, without nodes. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { ControlService } from '#proto';
import { aCall, makeTestControl } from '#test/_support/control';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

/** A typical file for `docker stack`, with everything that such files usually contain. */
const swarmFile = `
version: "3.8"
services:
  web:
    image: registry/web:2
    command: ["serve", "--verbose"]
    environment:
      - LEVEL=info
      - NODE={{.Node.Hostname}}
    ports:
      - "8080:80"
    networks: [front, back]
    configs:
      - source: motd
        target: /etc/motd
        mode: 0440
    secrets: [key]
    healthcheck:
      test: ["CMD", "true"]
      interval: 5s
    stop_grace_period: 20s
    cap_add: [net_admin]
    deploy:
      replicas: 2
      labels: [tier=front]
      update_config: { parallelism: 1, order: start-first, failure_action: rollback }
      restart_policy: { condition: any, delay: 5s, window: 120s }
      placement:
        constraints: [node.role == worker]
        preferences: [{ spread: node.labels.zone }]
      resources:
        limits: { cpus: "0.50", memory: 50M }
        reservations: { memory: 20M }
  agent:
    image: registry/agent:1
    volumes: [state:/state, "/var/log:/logs:ro"]
    ports: [{ target: 53, published: 5353, protocol: udp, mode: host }]
    deploy: { mode: global }
  db:
    image: registry/db:1
    volumes: ["data:/data", "scratch:/scratch"]
    deploy: { replicas: 3 }
networks:
  front:
  back: { driver: overlay, internal: true }
volumes:
  state: {}
  data: { name: "db-{{.Task.Slot}}" }
  scratch: { name: "scratch-{{.Node.Hostname}}" }
secrets: { key: { file: ./key.txt } }
configs: { motd: { file: ./motd.txt } }
`;

test('an old Swarm file is accepted, and shows no diff against itself', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'stack-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const file = join(folder, 'stack.yaml');
  await writeFile(file, swarmFile);
  await writeFile(join(folder, 'key.txt'), 'geheim');
  await writeFile(join(folder, 'motd.txt'), 'hello');
  const { control } = await makeTestControl();
  const call = aCall();
  const daemon = new FakeDaemon()
    .on(ControlService.deployStack, (request) => control.deployStack(request, call) as never)
    .on(ControlService.getStack, (request) => control.getStack(request, call) as never)
    .on(
      ControlService.listStackRevisions,
      (request) => control.listStackRevisions(request, call) as never,
    );
  const deploy = ['stack', 'deploy', '--detach', '--resolve-image', 'never', '-c', file, 'shop'];
  const first = await tsctl(daemon, deploy);
  t.is(first.code, 0, first.err);
  t.is(first.err, '');
  t.deepEqual(first.out.trimEnd().split('\n').sort(), [
    'Creating config shop_motd',
    'Creating network shop_back',
    'Creating network shop_default',
    'Creating network shop_front',
    'Creating secret shop_key',
    'Creating service shop_agent',
    'Creating service shop_db',
    'Creating service shop_web',
  ]);
  t.is((await tsctl(daemon, deploy)).out, 'Nothing has changed\n');
  const same = await tsctl(daemon, ['stack', 'diff', '-c', file, 'shop']);
  t.like(same, { code: 0, out: '' });
  await writeFile(file, swarmFile.replace('web:2', 'web:3'));
  const changed = await tsctl(daemon, ['stack', 'diff', '-c', file, 'shop']);
  t.regex(changed.out, /^- .*web:2$/m);
  t.regex(changed.out, /^\+ .*web:3$/m);
  await writeFile(join(folder, 'key.txt'), 'other');
  await writeFile(join(folder, 'motd.txt'), 'goodbye');
  const contents = await tsctl(daemon, ['stack', 'diff', '-c', file, 'shop']);
  t.regex(contents.out, /^- +data: hello\n\+ +data: goodbye$/m);
  t.notRegex(contents.out, /other|b3RoZXI/);
});
