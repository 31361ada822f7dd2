import test from 'ava';
import { silentLogger, silentMetrics } from '#lib';
import { HostMonitor } from '#agent/host/problems/host-monitor';
import { isolationProblem } from '#agent/host/problems/rejected-tables';
import type { HostFacts } from '#agent/host/problems/findings';
import { manualClock } from '#test/_support/manual-clock';

const healthy: HostFacts = {
  missingTools: [],
  containerdError: '',
  hasVxlan: true,
  hasOverlayfs: true,
  hasBridgeFilter: true,
  disks: [],
};

const startedMonitor = async (facts: Partial<HostFacts>): Promise<HostMonitor> => {
  const readFacts = () => Promise.resolve({ ...healthy, ...facts });
  const monitor = new HostMonitor({
    readFacts,
    clock: manualClock(),
    log: silentLogger,
    metrics: silentMetrics,
  });
  const checked = monitor.checkedProblems();
  void monitor.start();
  await checked;
  monitor.stop();
  return monitor;
};

test('without nft a host has no networks and reports which package to install', async (t) => {
  const monitor = await startedMonitor({ missingTools: ['nft'] });
  t.regex(monitor.networkProblem(false), /'nft' is not installed.*apt install nftables/);
  t.regex(monitor.networkProblem(true), /'nft' is not installed/);
});

test("without VXLAN the node's bridge still works", async (t) => {
  const monitor = await startedMonitor({ hasVxlan: false });
  t.is(monitor.networkProblem(false), '');
  t.not(monitor.networkProblem(true), '');
});

test('a clock that differs from the managers’ is a problem until it is corrected', async (t) => {
  const monitor = await startedMonitor({});
  monitor.setManagerTime(3_600_001);
  t.regex(monitor.problems[0]?.what ?? '', /more than an hour behind/);
  monitor.setManagerTime(5);
  t.deepEqual(monitor.problems, []);
});

test('without bridge filtering a host has no cluster networks, until the module is loaded', async (t) => {
  const facts = { hasBridgeFilter: false };
  const monitor = await startedMonitor(facts);
  t.regex(monitor.networkProblem(true), /isolated networks.*'modprobe br_netfilter'/);
  t.is(monitor.networkProblem(false), '');
  facts.hasBridgeFilter = true;
  await monitor.start();
  t.deepEqual(monitor.problems, []);
});

test('a table that nft keeps rejecting is a problem until it is written', async (t) => {
  const monitor = await startedMonitor({});
  let changes = 0;
  monitor.onChange = () => void changes++;
  const written = monitor.watchTable('tessera_mesh');
  const rejection =
    '/dev/stdin:8:23-45: Error: can not use variable sized data types; typeof ip daddr';
  for (const error of [rejection, rejection, '', rejection, rejection, rejection]) written(error);
  t.deepEqual(monitor.problems, []);
  written(rejection);
  written('Error: another message');
  t.regex(
    monitor.networkProblem(true),
    /table tessera_mesh .*: can not use variable sized data types; install/,
  );
  t.not(isolationProblem(monitor.problems), '');
  t.is(monitor.networkProblem(false), '');
  written('');
  t.deepEqual(monitor.problems, []);
  t.is(changes, 2);
});

test('a rejected fast path is only a warning', async (t) => {
  const monitor = await startedMonitor({});
  monitor.watchTable('tessera_fast')('Error: datatype mismatch');
  t.regex(monitor.problems[0]?.what ?? '', /tessera_fast .*: datatype mismatch$/);
  t.is(monitor.networkProblem(true), '');
  t.is(isolationProblem(monitor.problems), '');
});

test('a full disk that holds only volumes is a problem, but keeps no task from the node', async (t) => {
  const disk = { path: '/volumes', isReadOnly: false, sizeBytes: 1e9, availableBytes: 4e7 };
  const roomy = { ...disk, path: '/other', availableBytes: 6e7 };
  const monitor = await startedMonitor({ volumeDisks: [disk, roomy] });
  t.deepEqual(
    monitor.problems.map(({ code, what, impact }) => [code, what, impact]),
    [['disk', 'the disk of the volumes in /volumes is full, or nearly so', 0]],
  );
  t.deepEqual(monitor.pressures, []);
});
