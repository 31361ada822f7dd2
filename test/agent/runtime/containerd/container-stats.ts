import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import {
  containerStats,
  containerUsage,
  hostUsage,
} from '#agent/runtime/containerd/container-stats-io';

const group = '/tessera/t1.main';
const device = (name: string, received: number, sent: number): string =>
  `  ${name}: ${received} 9 0 0 0 0 0 0 ${sent} 7 0 0 0 0 0 0\n`;
const devices = `Inter-|   Receive  |  Transmit\n face |bytes packets|bytes packets\n${device('lo', 1, 2)}${device('eth0', 300, 40)}${device('eth1', 5, 6)}`;

const versions: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'version 1': {
    'cpuacct/tessera/t1.main/cpuacct.usage': '2500000\n',
    'memory/tessera/t1.main/memory.usage_in_bytes': '1000\n',
    'memory/tessera/t1.main/memory.stat': 'inactive_file 1\ntotal_inactive_file 400\n',
    'memory/tessera/t1.main/memory.limit_in_bytes': '5000\n',
    'pids/tessera/t1.main/pids.current': '3\n',
    'blkio/tessera/t1.main/blkio.throttle.io_service_bytes':
      '8:0 Read 10\n8:0 Write 20\n8:0 Total 30\n8:16 Read 1\n8:16 Write 2\nTotal 33\n',
  },
  'version 2': {
    'cgroup.controllers': 'cpu memory\n',
    'tessera/t1.main/cpu.stat': 'usage_usec 2500\nuser_usec 2000\n',
    'tessera/t1.main/memory.current': '1000\n',
    'tessera/t1.main/memory.stat': 'active_file 9\ninactive_file 400\n',
    'tessera/t1.main/memory.max': '5000\n',
    'tessera/t1.main/pids.current': '3\n',
    'tessera/t1.main/io.stat':
      '8:0 rbytes=10 wbytes=20 rios=7 wios=8 dbytes=5\n8:16 rbytes=1 wbytes=2 rios=1 wios=1\n',
  },
};

function host(t: ExecutionContext, files: Readonly<Record<string, string>>) {
  const root = mkdtempSync(join(tmpdir(), 'stats-'));
  t.teardown(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  for (const [path, text] of Object.entries(files)) write(join('cgroups', path), text);
  for (const [process, namespace] of [
    ['self', 'net:[1]'],
    ['7', 'net:[2]'],
    ['8', 'net:[1]'],
  ] as const) {
    write(join('proc', process, 'net/dev'), devices);
    mkdirSync(join(root, 'proc', process, 'ns'));
    symlinkSync(namespace, join(root, 'proc', process, 'ns/net'));
  }
  const roots = { cgroups: join(root, 'cgroups'), processes: join(root, 'proc') };
  return { write, roots, read: (pid: number) => containerStats(group, pid, roots) };
}

for (const [version, files] of Object.entries(versions)) {
  test(`the usage of a container is read with cgroup ${version}`, (t) => {
    const { read, write, roots } = host(t, files);
    const used = { cpuUs: 2_500, memoryBytes: 600, memoryLimitBytes: 5_000, processes: 3 };
    const io = { readBytes: 11, writtenBytes: 22 };
    t.deepEqual(read(7), { ...used, ...io, receivedBytes: 305, sentBytes: 46 });
    t.deepEqual(containerUsage(group, roots), { cpuUs: 2_500, memoryBytes: 600 });
    t.like(read(8), { receivedBytes: 0, sentBytes: 0 }, 'on the network of the host');
    t.like(read(9), { ...used, receivedBytes: 0 }, 'its process has just ended');
    const [limit = ''] = Object.keys(files).filter((path) => /memory\.(?:max|limit)/.test(path));
    write(join('cgroups', limit), version === 'version 1' ? '9223372036854771712\n' : 'max\n');
    t.is(read(7)?.memoryLimitBytes, undefined, 'no limit');
  });

  test(`a container has no stats without a cgroup, and partial stats with few controllers, with cgroup ${version}`, (t) => {
    const mark = Object.entries(files).filter(([path]) => path === 'cgroup.controllers');
    t.is(host(t, Object.fromEntries(mark)).read(7), undefined);
    const cpu = Object.entries(files).filter(([path]) => /cpu\.stat|cpuacct/.test(path));
    const { read } = host(t, Object.fromEntries([...mark, ...cpu]));
    t.like(read(7), { cpuUs: 2_500, memoryBytes: 0, memoryLimitBytes: undefined, readBytes: 0 });
  });
}

test("the host's usage leaves out idle, waiting and stolen time, and reclaimable memory", (t) => {
  const { write, roots } = host(t, {});
  t.is(hostUsage(roots), undefined);
  write('proc/stat', 'cpu  1 2 4 8 16 32 64 128 256 512\ncpu0 1 1 1 1 1 1 1 1 1 1\n');
  write('proc/meminfo', 'MemTotal:    900 kB\nMemFree:   100 kB\nMemAvailable:   600 kB\n');
  t.deepEqual(hostUsage(roots), { cpuUs: 1_030_000, memoryBytes: 300 * 1024 });
});
