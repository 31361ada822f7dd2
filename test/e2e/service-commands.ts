/** `tsctl service` on real hosts: logs, waiting for updates and removals, volumes and devices. */
import { spawn } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import { execLabTests } from '#test/_support/exec-lab-tests';
import { registerLabCleanup, Lab, tsctlPath } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { storeArchive } from '#test/_support/store-image';

const test = anyTest as TestFn<Record<string, never>>;
let lab: Lab;

test.before('a lab of three managers', async () => {
  lab = await Lab.up('commands', 3, 3, ['--allow-device=/dev/fuse']);
});

registerLabCleanup(test, () => lab);

const countingLoop = [
  'sh',
  '-c',
  'trap "exit 0" TERM; i=0; while :; do echo "line $i"; i=$((i+1)); sleep 0.05; done',
];

/** Open files of all daemons of the lab. */
function openFiles(): number {
  const faults = new LabFaults(lab);
  const pids = lab.hosts.map((host) => faults.daemonPid(host));
  return pids.reduce((sum, pid) => sum + readdirSync(`/proc/${pid}/fd`).length, 0);
}

/** Runs `act` `count` times, four at a time. */
async function times(count: number, act: () => Promise<void>): Promise<void> {
  const one = async (from: number): Promise<void> => {
    for (let i = from; i < count; i += 4) await act();
  };
  await Promise.all([0, 1, 2, 3].map(one));
}

/** A running `tsctl service logs -f`. */
function follow(...args: readonly string[]) {
  const child = spawn(tsctlPath, ['service', 'logs', '-f', ...args], { env: lab.env() });
  let text = '';
  child.stdout.on('data', (bytes: Buffer) => {
    text += bytes.toString();
  });
  const ended = new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? -1)));
  return {
    lines: () => text.split('\n').slice(0, -1),
    interrupt: async () => {
      child.kill('SIGINT');
      return await ended;
    },
  };
}

execLabTests(test, () => lab);

test.serial('stats shows what the tasks of all nodes use', async (t) => {
  const limits = ['--limit-cpu', '0.2', '--limit-memory', '32m'];
  const busy = ['sh', '-c', 'trap "exit 0" TERM; while :; do :; done'];
  const create = ['service', 'create', '-q', '--mode', 'global', '--name', 'busy'];
  await lab.tsctl([...create, ...limits, 'busybox:latest', ...busy]);
  const text = await lab.tsctl(['stats', '--no-stream', '--format', 'json', 'busy']);
  const tasks = JSON.parse(text) as readonly Readonly<Record<string, number | string>>[];
  const nodes = tasks.map(({ nodeHostname }) => String(nodeHostname));
  t.deepEqual(nodes.toSorted(), lab.hosts.toSorted());
  for (const { cpuPercent, memoryBytes, memoryLimitBytes, processes } of tasks) {
    t.true(Number(cpuPercent) > 1 && Number(cpuPercent) < 40, text);
    t.true(Number(memoryBytes) > 0 && memoryLimitBytes === 32 << 20, text);
    t.is(processes, 1);
  }
  await lab.tsctl(['service', 'rm', 'busy']);
});

test.serial('aborted log requests leave no open files', async (t) => {
  await lab.tsctl(['service', 'create', '--name', 'chat', 'busybox:latest', ...countingLoop]);
  const before = openFiles();
  await times(100, async () => {
    const first = await lab.shell(`'${tsctlPath}' service logs --raw chat | head -1`);
    t.is(first.stdout, 'line 0\n', first.stderr);
  });
  await times(100, async () => {
    const reader = follow('--raw', '--tail', '1', 'chat');
    await poll('the first line', () => reader.lines().length > 0);
    t.is(await reader.interrupt(), 0);
  });
  // The number of connections between nodes varies.
  await poll('the files are closed', () => openFiles() <= before + 6, {
    describe: () => `${before} open files before, ${openFiles()} now`,
  });
  t.is((await lab.awaitRunning('chat', 1)).length, 1);
});

test.serial('logs -f shows each line once when the leader is killed', async (t) => {
  const reader = follow('--raw', 'chat');
  await poll('the first lines', () => reader.lines().length > 10);
  const status = await lab.tsctl(['node', 'ls', '--format', 'json']);
  const nodes = JSON.parse(status) as {
    readonly description: { readonly hostname: string };
    readonly managerStatus?: { readonly isLeader?: boolean };
  }[];
  const leader = nodes.find((node) => node.managerStatus?.isLeader === true);
  t.truthy(leader, status);
  new LabFaults(lab).signal(leader?.description.hostname ?? '', 'SIGKILL');
  // Lines that were in transit may still arrive, and the next commands need this daemon.
  await poll('the daemon is back', async () => (await lab.tryTsctl(['node', 'ls'])).code === 0);
  const last = reader.lines().length;
  await poll('lines after the failover', () => reader.lines().length > last + 100);
  await reader.interrupt();
  const lines = reader.lines();
  t.deepEqual(
    lines,
    lines.map((_, i) => `line ${i}`),
  );
});

test.serial('logs -f includes tasks that are created later', async (t) => {
  const reader = follow('chat');
  await poll('lines of the first task', () =>
    reader.lines().some((line) => /chat\.1\./.test(line)),
  );
  await lab.tsctl(['service', 'scale', 'chat=2']);
  await poll('the first line of the second task', () =>
    reader.lines().some((line) => /chat\.2\..*\| line 0$/.test(line)),
  );
  t.is(await reader.interrupt(), 0);
  t.false(reader.lines().some((line) => line.includes('cut off')));
});

test.serial('after rm the name and port can be reused immediately', async (t) => {
  const shape = ['--publish', 'mode=host,published=8090,target=80', '--name', 'again'];
  const create = ['service', 'create', '-q', '--mode', 'global', ...shape, 'busybox:latest'];
  const run = ['httpd', '-f', '-p', '80'];
  // httpd ignores SIGTERM as process 1.
  const grace = ['--stop-grace-period', '1s'];
  for (let i = 0; i < 3; i++) {
    const line = [...create.slice(0, -1), ...grace, 'busybox:latest', ...run];
    const made = await lab.tryTsctl(line);
    t.is(made.code, 0, made.stderr);
    await lab.tsctl(['service', 'rm', 'again']);
    t.is((await lab.runningOf('again')).length, 0);
  }
});

test.serial('scale and update succeed after a failed update was rolled back', async (t) => {
  const bad = ['--args', "sh -c 'echo no config >&2; exit 3'", '--restart-condition', 'none'];
  const quick = ['--update-monitor', '1s'];
  const paused = await lab.tryTsctl(['service', 'update', '-q', ...quick, ...bad, 'chat']);
  t.is(paused.code, 1);
  t.regex(paused.stderr, /update paused.*non-zero exit \(3\)/);
  const back = await lab.tryTsctl(['service', 'rollback', '-q', 'chat']);
  t.is(back.code, 0, back.stderr);
  for (const change of [
    ['service', 'scale', 'chat=3'],
    ['service', 'update', '-q', '--label-add', 'a=b', 'chat'],
  ]) {
    const { code, stderr } = await lab.tryTsctl(change);
    t.is(code, 0, stderr);
  }
});

test.serial('an image with a non-root user can write to named and anonymous volumes', async (t) => {
  const archive = join(await mkdtemp(join(tmpdir(), 'store-')), 'store.tar');
  await writeFile(archive, await storeArchive());
  await lab.tsctl(['image', 'load', archive]);
  await rm(dirname(archive), { recursive: true });
  const script = 'cd /var/lib/store && cat seed && echo $WHERE > mine && cat mine; exec sleep 1000';
  const shape = ['--env', 'WHERE={{.Node.Hostname}}.{{.Task.Slot}}', 'store:1', 'sh', '-c', script];
  const named = ['--mount', 'source=data-{{.Task.Slot}},target=/var/lib/store'];
  for (const [name, mount] of [
    ['named', named],
    ['bare', []],
  ] as const) {
    await lab.tsctl(['service', 'create', '-q', '--name', name, ...mount, ...shape]);
    const lines = (await lab.tsctl(['service', 'logs', '--raw', name])).split('\n');
    t.is(lines[0], 'from the image');
    t.regex(lines[1] ?? '', /^host\d\.1$/);
  }
  await lab.tsctl(['service', 'rm', 'named', 'bare']);
});

test.serial(
  'init containers run first, and a sidecar serves all containers until they exit',
  async (t) => {
    const file = `
name: served
image: busybox:latest
args:
  - sh
  - -c
  - trap 'echo last words; wget -qO- localhost:8081; exit 0' TERM; cat /data/page; while :; do sleep 0.2; done
mount: ["source=page,target=/data"]
init-containers:
  - image: busybox:latest
    args: [sh, -c, "wget -qO /data/page localhost:8081"]
    mount: ["source=page,target=/data"]
sidecars:
  - name: pages
    image: busybox:latest
    args: [sh, -c, "mkdir /www; echo hello >/www/index.html; exec httpd -f -p 8081 -h /www"]
    stop-grace-period: 1s
    health-tcp: 8081
`;
    const created = await lab.shell(
      `'${tsctlPath}' service create -q --from - <<'END'\n${file}\nEND`,
    );
    t.is(created.code, 0, created.stderr);
    const task = (await lab.tsctl(['service', 'ps', '-q', '--no-trunc', 'served'])).trim();
    await lab.tsctl(['service', 'update', '-q', '--force', 'served']);
    const logged = await poll('the last words', async () => {
      const text = await lab.tsctl(['service', 'logs', '--raw', task]);
      return text.includes('last words\nhello\n') ? text : undefined;
    });
    t.is(logged, 'hello\nlast words\nhello\n');
    await lab.tsctl(['service', 'rm', 'served']);
  },
);

test.serial('a container reads its secret and config, and a rotation replaces both', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'secrets-'));
  const path = join(folder, 'file');
  const put = async (kind: string, verb: string, content: string): Promise<void> => {
    await writeFile(path, content);
    await lab.tsctl([kind, verb, 'key', path]);
  };
  await put('secret', 'create', 'marker-one\n');
  await put('config', 'create', 'config one\n');
  const show = 'cat /run/secrets/key /etc/app.conf; stat -c "%u:%g %a" /run/secrets/key';
  const look = 'grep -c " /run/secrets/key tmpfs ro," /proc/mounts';
  const run = [
    'busybox:latest',
    'sh',
    '-c',
    `trap "exit 0" TERM; ${show}; ${look}; sleep 999 & wait`,
  ];
  const files = [
    '--secret',
    'source=key,uid=7,gid=8,mode=0400',
    '--config',
    'source=key,target=/etc/app.conf',
  ];
  const quick = ['--update-monitor', '100ms'];
  await lab.tsctl(['service', 'create', '-q', '--name', 'files', ...quick, ...files, ...run]);
  const logged = (lines: readonly string[]): Promise<unknown> =>
    poll(`the lines ${lines.join()}`, async () => {
      const text = await lab.tsctl(['service', 'logs', '--raw', 'files']);
      return text.includes(`${lines.join('\n')}\n`);
    });
  await logged(['marker-one', 'config one', '7:8 400', '1']);
  const refused = await lab.tryTsctl(['secret', 'rm', 'key']);
  t.regex(refused.stderr, /secret key is in use by service files/);
  await put('secret', 'rotate', 'marker-two\n');
  await put('config', 'rotate', 'config two\n');
  await logged(['marker-two', 'config two', '7:8 400', '1']);
  const state =
    '/var/lib/tessera/raft /var/lib/tessera/agent /var/lib/containerd/*bolt /run/containerd';
  const search = `grep -rlaE 'marker-(one|two)' ${state}`;
  for (const host of lab.hosts)
    t.is((await lab.tryExec(host, ['sh', '-c', search])).stdout, '', 'no plain text on disk');
  await lab.tsctl(['service', 'rm', 'files']);
  for (const host of lab.hosts)
    await poll(`no secrets in the memory of ${host}`, async () => {
      const { stdout } = await lab.tryExec(host, ['sh', '-c', 'ls /run/tessera/secrets']);
      return stdout === '';
    });
  await lab.tsctl(['secret', 'rm', 'key']);
  await lab.tsctl(['config', 'rm', 'key']);
  await rm(folder, { recursive: true });
});

test.serial(
  '--device works on nodes that allow it, and why reports that none allows --privileged',
  async (t) => {
    const create = ['service', 'create', '-q', '--name'];
    const sleep = ['busybox:latest', 'sleep', '1000'];
    await lab.tsctl([...create, 'fuse', '--device', '/dev/fuse', '--init', ...sleep]);
    await lab.tsctl([...create, 'all', '--detach', '--privileged', ...sleep]);
    const why = await poll('the reason', async () => {
      const text = await lab.tsctl(['why', 'all']);
      return text.includes('nodes are available') ? text : undefined;
    });
    t.regex(why, /3 node\(s\) didn't allow --privileged/);
    t.regex(why, /start its tesserad with --allow-privileged true/);
    await lab.tsctl(['service', 'rm', 'fuse', 'all']);
  },
);

test.serial('ps shows that a task ran out of memory', async (t) => {
  const greedy = ['busybox:latest', 'sh', '-c', 'a=x; while :; do a=$a$a; done'];
  const limits = ['--limit-memory', '16m', '--restart-condition', 'none'];
  await lab.tsctl(['service', 'create', '--detach', '--name', 'greedy', ...limits, ...greedy]);
  const text = await poll('the task has failed', async () => {
    const listed = await lab.tsctl(['service', 'ps', '--no-trunc', 'greedy']);
    return listed.includes('Failed') ? listed : undefined;
  });
  t.true(text.includes('non-zero exit (137): out of memory (limit 16 MiB)'), text);
  await lab.tsctl(['service', 'rm', 'greedy']);
});
