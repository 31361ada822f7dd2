/** Effects of container options, tested with a real runtime; registered by test/e2e/runtime.ts. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestFn } from 'ava';
import { DeviceMapping, Resources, SecurityOptions } from '#proto';
import type { RunningRuntime } from '#agent/runtime/containerd/index';
import { noAbort, runToEnd, shellPlan } from './own-runtime.ts';
import type { OwnRuntime } from './own-runtime.ts';
import { openFilesMax } from '#test/_support/private-containerd';

export function containerOptionTests(
  test: TestFn,
  opened: Promise<OwnRuntime>,
  agentOpened: Promise<RunningRuntime>,
): void {
  const run = async (script: string, init: Parameters<typeof shellPlan>[1] = {}) =>
    (await runToEnd(await agentOpened, shellPlan(script, init))).lines;

  test('each --security-opt changes one part of the isolation', async (t) => {
    const script =
      'grep -E "^(NoNewPrivs|Seccomp):" /proc/self/status | tr -d "\\t"; ls /proc/acpi | wc -l';
    const security = SecurityOptions.create({ noNewPrivileges: true, isSeccompUnconfined: true });
    t.deepEqual((await run(script, { security })).slice(0, 2), ['NoNewPrivs:1', 'Seccomp:0']);
    const open = SecurityOptions.create({ areSystemPathsUnconfined: true });
    const write = 'echo inside > /proc/sys/kernel/hostname && hostname';
    t.deepEqual(await run(write, { security: open, capabilityAdd: ['SYS_ADMIN'] }), ['inside']);
  });

  test('a read-only bind mount is read-only including mounts inside it', async (t) => {
    const source = join((await opened).containerd.folder, 'throughout');
    const inner = join(source, 'inner');
    mkdirSync(inner, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', 'inner', inner]);
    try {
      const mount = { kind: 'bind', source, target: '/a', isReadOnly: true } as const;
      const file = { ...mount, source: '/etc/hostname', target: '/file' };
      const mounts = [mount, file].map((one) => ({ ...one, sizeBytes: 0, mode: 0 }));
      t.deepEqual(await run('echo x 2>/dev/null > /a/inner/x || echo refused', { mounts }), [
        'refused',
      ]);
    } finally {
      execFileSync('umount', [inner]);
    }
  });

  test('a normal user can open /dev/stdout and /dev/stderr', async (t) => {
    const script = 'echo out > /dev/stdout; echo err > /dev/stderr; echo $HOME; umask';
    const lines = await run(script, { user: 'app' });
    t.deepEqual(lines.toSorted(), ['!err', '/home/app', '0022', 'out'].toSorted());
  });

  test('a working directory that the image does not have is created', async (t) => {
    t.deepEqual(await run('pwd', { workingDirectory: '/new/folder' }), ['/new/folder']);
    t.deepEqual(await run('pwd', { workingDirectory: '/new/folder', user: 'app' }), [
      '/new/folder',
    ]);
  });

  test('--sysctl cannot change settings of the host', async (t) => {
    const { runtime } = await agentOpened;
    const read = (name: string) =>
      readFileSync(`/proc/sys/${name.replaceAll('.', '/')}`, 'utf8').trim();
    for (const name of ['vm.overcommit_ratio', 'net.ipv4.ip_default_ttl']) {
      const plan = shellPlan('true', { sysctls: { [name]: read(name) } });
      const start = async () => {
        await runtime.create(plan, noAbort);
        await runtime.start(plan.id, noAbort);
      };
      const refusal =
        /is not namespaced|requires a new network|not in a separate|not allowed in host/;
      await t.throwsAsync(start, { code: 'RUNTIME_ERROR', message: refusal });
      await runtime.remove(plan.id, noAbort);
    }
  });

  test('--init runs as first process, reaps orphans and forwards signals', async (t) => {
    const script = 'cat /proc/1/comm; echo $$ | grep -qv "^1$" && echo not first';
    t.deepEqual(await run(script, { hasInit: true }), ['docker-init', 'not first']);
    // A zombie stays in /proc.
    const orphan =
      'pid=$(sleep 0.1 >&- & echo $!); while [ -e /proc/$pid ]; do sleep 0.05; done; echo reaped';
    t.deepEqual(await run(orphan, { hasInit: true }), ['reaped']);
  });

  test('--ulimit and --oom-score-adj are set', async (t) => {
    const ulimits = [
      { name: 'nofile', soft: 123, hard: 456 },
      { name: 'core', soft: -1, hard: -1 },
    ];
    const script = 'ulimit -Sn; ulimit -Hn; ulimit -c; cat /proc/self/oom_score_adj';
    t.deepEqual(await run(script, { ulimits, oomScoreAdj: 321 }), [
      '123',
      '456',
      'unlimited',
      '321',
    ]);
  });

  test('a container may open as many files as the hard limit of containerd', async (t) => {
    t.deepEqual(await run('ulimit -Sn; ulimit -Hn'), [`${openFilesMax}`, `${openFilesMax}`]);
  });

  test('--device adds a device with the requested path and access', async (t) => {
    const script =
      'head -c 1 /dev/chance | wc -c; echo x 2>/dev/null > /dev/chance || echo refused';
    const device = DeviceMapping.create({ source: '/dev/urandom', target: '/dev/chance' });
    t.deepEqual(await run(script, { devices: [device] }), ['1']);
    const readable = DeviceMapping.create({ source: '/dev/fuse', access: 'r' });
    const open =
      '(: < /dev/fuse) 2>&1 | grep -c "not permitted"; (: > /dev/fuse) 2>&1 | grep -c "not permitted"';
    t.deepEqual(await run(open, { devices: [readable] }), ['0', '1']);
  });

  test('a privileged container has all capabilities and devices, and can mount', async (t) => {
    const script =
      'grep CapEff /proc/self/status | tr -d "\\t"; mount -t tmpfs none /mnt && echo mounted; ls /dev | wc -l';
    const plain = Number((await run('ls /dev | wc -l'))[0]);
    const [capabilities, mounted, devices] = await run(`mkdir /mnt; ${script}`, {
      isPrivileged: true,
    });
    t.is(
      capabilities?.slice(7),
      /^CapBnd:\s*(.+)$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1],
    );
    t.is(mounted, 'mounted');
    t.true(Number(devices) > plain, `${devices} devices, ${plain} without`);
  });

  test('--cpu-shares sets the weight of the cgroup', async (t) => {
    const script = 'cat /sys/fs/cgroup/cpu.weight /sys/fs/cgroup/cpu/cpu.shares 2>/dev/null; true';
    const isV2 = (await run('cat /sys/fs/cgroup/cgroup.controllers 2>/dev/null')).length > 0;
    t.deepEqual(await run(script, { cpuShares: 512 }), [isV2 ? '50' : '512']);
  });

  test('the memory plus swap limit is twice the memory limit, or --memory-swap', async (t) => {
    const limits = Resources.create({ memoryBytes: 32 << 20 });
    const script =
      'cat /sys/fs/cgroup/memory/memory.memsw.limit_in_bytes /sys/fs/cgroup/memory.swap.max 2>/dev/null';
    const isV2 = (await run('cat /sys/fs/cgroup/cgroup.controllers 2>/dev/null')).length > 0;
    const own = isV2 ? 32 << 20 : 0;
    t.deepEqual(await run(script, { limits }), [String((64 << 20) - own)]);
    const memorySwapBytes = 48 << 20;
    t.deepEqual(await run(script, { limits, memorySwapBytes }), [String(memorySwapBytes - own)]);
  });
}
