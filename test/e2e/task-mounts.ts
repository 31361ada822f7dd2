/** Scratch volumes, subpaths, `--fs-group` and a shared process namespace, with both OCI runtimes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import { Lab, labsRoot, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

const test = anyTest as TestFn<Record<string, never>>;
let lab: Lab;

registerLabCleanup(test, () => lab);

/** `web` starts first, and `side` once that is healthy. */
const pod = `
services:
  web:
    image: busybox:latest
    user: '1000'
    read_only: true
    stop_grace_period: 1s
    command: [sh, -c, 'mkdir -p /tmp/job/conf; echo first >/tmp/job/file; exec sleep 1001']
    healthcheck: {test: [CMD, test, -f, /tmp/job/file], interval: 200ms}
    x-tessera: {fs-group: 2000, share-process-namespace: true}
    volumes:
      - {type: volume, target: /tmp/job, x-tessera: {scratch: work}}
      - {type: tmpfs, target: /memory, tmpfs: {size: 1m}, x-tessera: {scratch: memory}}
      - {type: volume, source: data, target: /data, volume: {subpath: a/b}}
    configs: [{source: one, target: /tmp/job/inner/one}]
  side:
    image: busybox:latest
    user: '1000'
    read_only: true
    stop_grace_period: 1s
    command: [sleep, '1002']
    network_mode: service:web
    depends_on: {web: {condition: service_healthy}}
    volumes:
      - {type: volume, target: /file, volume: {subpath: file}, x-tessera: {scratch: work}}
      - {type: volume, target: /conf, read_only: true, volume: {subpath: conf}, x-tessera: {scratch: work}}
      - {type: tmpfs, target: /memory, tmpfs: {size: 1m}, x-tessera: {scratch: memory}}
    configs: [{source: one, target: /conf/deep/one}]
configs:
  one: {content: text}
volumes:
  data:
`;

const inside = async (container: string, script: string): Promise<string> =>
  (await lab.tsctl(['exec', '--container', container, 'pod_web', 'sh', '-c', script])).trim();
const onHost = async (script: string): Promise<string> =>
  (await lab.exec('host1', ['sh', '-c', script])).trim();

const leftovers = `grep -E 'subpaths|tessera-scratch' /proc/self/mountinfo
  ls -d /var/lib/tessera/tasks/*/scratch /run/tessera/subpaths/* /var/lib/tessera/pid/* 2>/dev/null
  ctr -n tessera containers ls -q`;

for (const runtime of ['runc', 'crun']) {
  test.serial(`${runtime}: the containers of a task share files and processes`, async (t) => {
    if (runtime !== 'runc') await lab.close();
    lab = await Lab.up('e2e-task-mounts', 1, 1, [`--oci-runtime=${runtime}`]);
    const file = join(labsRoot, lab.name, 'pod.yaml');
    writeFileSync(file, pod);
    await lab.tsctl(['stack', 'deploy', '-c', file, 'pod'], { deadlineMs: 60_000 });

    t.is(await inside('side', 'cat /file /conf/deep/one'), 'first\ntext');
    t.is(await inside('web', 'cat /tmp/job/inner/one'), 'text');
    t.regex(await inside('side', 'touch /conf/new 2>&1 || :'), /Read-only/);
    const filling = 'dd if=/dev/zero of=/memory/big bs=1M count=2 2>&1 || :';
    t.regex(await inside('side', filling), /No space left/);
    t.is(await inside('web', 'stat -c "%s %g" /memory/big'), '1048576 2000');
    t.is(await inside('web', 'echo row >/data/rows; stat -c "%a %g" /data'), '2775 2000');

    new LabFaults(lab).signal('host1', 'SIGKILL');
    await poll('tesserad is back', () => inside('side', 'cat /file'));
    t.is(await inside('side', 'wc -c </memory/big'), '1048576');
    const processes = await inside('side', '(sleep 0.1 &); sleep 0.5; ps -o stat,pid,args');
    const [, pid] = /(\d+) sleep 1001/.exec(processes) ?? [];
    t.truthy(pid, processes);
    t.notRegex(processes, /^Z.*sleep/m, 'orphans are reaped');
    const asRoot = ['exec', '--user', '0', 'pod_web', 'sh', '-c', 'ls /proc/1/root/ 2>&1 || :'];
    t.regex(await lab.tsctl(asRoot), /Permission denied/);

    const [first] = await lab.tasks('pod_web');
    // The task fails, and may take this command with it.
    await lab.tryTsctl(['exec', '--container', 'side', 'pod_web', 'kill', pid ?? '']);
    await poll('a new task starts empty', async () => (await inside('side', 'ls /memory')) === '');
    t.is(await inside('web', 'cat /data/rows'), 'row');
    await poll('the ended task has left nothing', async () => {
      return !(await onHost(leftovers)).includes(first?.id ?? '');
    });

    await lab.tsctl(['stack', 'rm', 'pod'], { deadlineMs: 60_000 });
    await poll('nothing is left', async () => (await onHost(leftovers)) === '');
    t.is(await onHost('cat /var/lib/tessera/volumes/.cluster/*/_data/a/b/rows'), 'row');
  });

  test.serial(`${runtime}: a link that a container left in a volume is not mounted`, async (t) => {
    const run = (mount: string, ...command: readonly string[]) =>
      lab.tryTsctl(['run', '--rm', '--mount', mount, 'busybox:latest', ...command]);
    t.is((await run('source=links,target=/v', 'ln', '-s', '/etc', '/v/out')).code, 0);
    const { stdout, stderr } = await run('source=links,target=/v,volume-subpath=out', 'ls', '/v');
    t.regex(stderr, /"out" is a symbolic link/);
    t.is(stdout, '');
  });

  test.serial(`${runtime}: files on a read-only tmpfs hide the image's directory`, async (t) => {
    const file = join(labsRoot, lab.name, 'script');
    writeFileSync(file, '#!/bin/sh\necho ran\n');
    await lab.tsctl(['config', 'create', 'script', file]);
    const configs = Array.from({ length: 100 }, (_, at) => [
      '--config',
      `source=script,target=/var/a/b/${at},mode=0755`,
    ]);
    const covers = ['/var', '/empty'].map((target) => [
      '--mount',
      `type=tmpfs,target=${target},tmpfs-mode=755,readonly`,
    ]);
    const script = 'ls /var; ls /empty; ls /var/a/b | wc -l; /var/a/b/99; touch /var/x 2>&1 || :';
    const output = await lab.tsctl([
      ...['run', '--rm', '--read-only', '--user', '1000', ...covers.flat(), ...configs.flat()],
      ...['busybox:latest', 'sh', '-c', script],
    ]);
    t.regex(output, /^a\n100\nran\n.*Read-only file system\n$/);
  });
}
