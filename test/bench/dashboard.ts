/**
 * `make bench ONLY=dashboard`: Chromium at the gateway of one real leader, which has 300 lean agents, 1,000 services and
 * 10,000 tasks. All of them share this machine.
 */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import { connectTo } from '#client/client-io';
import type { Connection } from '#client/connection';
import { changeNode } from '#client/updates';
import { mapBounded } from '#lib';
import { Availability, ClusterSpec, ContainerSpec, ControlService, LocalService } from '#proto';
import { ReplicatedMode, ServiceSpec, TaskSpec } from '#proto';
import { DaemonProcess } from '#test/_support/daemon-process';
import { launchBrowser, Tab } from '#test/_support/dashboard/browser';
import { freePort } from '#test/_support/free-port';
import { poll } from '#test/_support/poll';
import { buildWeb } from '../../scripts/build-web.ts';
import { project } from '../../scripts/steps.ts';
import { Fleet } from './agents/fleet-process.ts';
import { usageOf } from './agents/leader.ts';
import { linesPerTaskAndSecond } from './agents/log-answer.ts';
import type { Row } from './row.ts';

const [nodeCount, serviceCount, replicas] = [300, 1_000, 10];
const taskCount = serviceCount * replicas;
const rounds = 7;
const logsMs = 15_000;

const nameOf = (number: number): string => `team${Math.floor(number / 10)}_service${number % 10}`;
const median = (all: readonly number[]): number =>
  all.toSorted((a, b) => a - b)[all.length >> 1] ?? 0;

function specOf(number: number, count = replicas): ServiceSpec {
  const container = ContainerSpec.create({
    image: `registry.example/team/application-${number % 20}:1.2.3`,
    args: ['serve', '--port', '8080'],
    env: ['LOG_LEVEL=info', 'REGION=north', 'FEATURES=a,b,c'],
  });
  return ServiceSpec.create({
    name: nameOf(number),
    labels: { 'com.docker.stack.namespace': `team${Math.floor(number / 10)}` },
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: count }) },
    task: TaskSpec.create({ containers: [container] }),
  });
}

async function fill(leader: DaemonProcess, root: Connection, fleet: Fleet): Promise<void> {
  const { address } = leader;
  const { tokens } = await root.call(LocalService.init, {
    advertiseAddress: address,
    listenAddress: address,
  });
  await changeNode(root, leader.name, (spec) => ({ ...spec, availability: Availability.PAUSE }));
  const gatewayPort = await freePort();
  await poll('the gateway port', async () => {
    const { cluster } = await root.call(ControlService.getCluster);
    const spec = ClusterSpec.create({ ...cluster?.spec, gatewayPort });
    return root.call(ControlService.updateCluster, { version: cluster?.meta?.version ?? 0, spec });
  });
  const command = {
    port: Number(address.split(':')[1]),
    token: tokens?.worker ?? '',
    count: nodeCount,
  };
  fleet.send({ ...command, kind: 'join' });
  await fleet.until('agents join', ({ joined }) => joined === nodeCount);
  fleet.send({ ...command, kind: 'open' });
  await fleet.until('sessions open', ({ counts }) => counts.sessions === nodeCount);
  await mapBounded([...Array(serviceCount).keys()], 8, (number) =>
    root.call(ControlService.createService, { spec: specOf(number), isImageUnresolved: true }),
  );
  await fleet.until('all running', ({ counts }) => counts.running >= taskCount);
}

/** In the page: resolves after the first frame that has this text, to the time since the navigation and the time of day. */
const untilShown = (text: string): string => `new Promise((resolve, reject) => {
  setTimeout(() => reject(new Error(${JSON.stringify(`the page does not show ${text}`)})), 60000);
  const look = () => document.querySelector('main')?.textContent.includes(${JSON.stringify(text)})
    ? setTimeout(() => resolve([performance.now(), Date.now()]))
    : requestAnimationFrame(look);
  look();
})`;

/** From opening a link, with an empty cache, until the overview has counted all tasks. */
async function firstView(browser: Browser, root: Connection): Promise<{ tab: Tab; ms: number }> {
  const { url } = await root.call(ControlService.createLoginLink);
  const tab = await Tab.open(browser, url);
  const all = taskCount.toLocaleString('en');
  const [ms] = await tab.page.evaluate<[number]>(untilShown(`${all} of ${all} running`));
  return { tab, ms };
}

/** From the start of the call that scales a service until the table of all services shows it. */
async function changes(tab: Tab, root: Connection): Promise<number[]> {
  await tab.visit('/services');
  const times: number[] = [];
  for (let count = replicas + 1; count <= replicas + rounds; count++) {
    await delay(700);
    const { service } = await root.call(ControlService.getService, { ref: nameOf(0) });
    const shown = tab.page.evaluate<[number, number]>(untilShown(`/${count}`));
    const startedMs = Date.now();
    const request = {
      ref: nameOf(0),
      version: service?.meta?.version ?? 0,
      spec: specOf(0, count),
    };
    await root.call(ControlService.updateService, request);
    times.push((await shown)[1] - startedMs);
  }
  return times;
}

/** The longest pause between two frames while lines arrive, and the age of the newest line on the screen at the end. */
async function logs(tab: Tab): Promise<readonly [number, number]> {
  await tab.visit(`/logs?service=${nameOf(1)}`);
  await tab.page.evaluate(untilShown('printed='));
  return tab.page.evaluate<[number, number]>(`new Promise((resolve) => {
    let last = performance.now(), longest = 0;
    const end = last + ${logsMs};
    const frame = () => {
      const now = performance.now();
      [longest, last] = [Math.max(longest, now - last), now];
      if (now < end) return requestAnimationFrame(frame);
      const times = [...document.querySelector('main').textContent.matchAll(/printed=(\\d{13})/g)];
      resolve([longest, Date.now() - Math.max(...times.map(([, ms]) => Number(ms)))]);
    };
    requestAnimationFrame(frame);
  })`);
}

function row(name: string, unit: string, ours: number, max?: number): Row {
  const target =
    max === undefined ? { bar: null, ok: null } : { bar: `<= ${max} ${unit}`, ok: ours <= max };
  return { name: `dashboard: ${name}`, unit, ours, peer: null, ratio: null, ...target };
}

async function measure(browser: Browser, root: Connection, metricsPort: number): Promise<Row[]> {
  const stallMs = async (): Promise<number> => (await usageOf(metricsPort)).stallMs;
  await stallMs();
  await delay(10_000);
  const idleStallMs = await stallMs();
  const views: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const { tab, ms } = await firstView(browser, root);
    views.push(ms);
    await delay(1_000);
    await tab.page.context().close();
  }
  const viewStallMs = await stallMs();
  const { tab } = await firstView(browser, root);
  const changed = await changes(tab, root);
  const changeStallMs = await stallMs();
  const [pauseMs, ageMs] = await logs(tab);
  const logStallMs = await stallMs();
  if (tab.problems.length > 0) throw new Error(tab.problems.join('\n'));
  const lines = `${replicas * linesPerTaskAndSecond} log lines a second`;
  return [
    row(`first view, median of ${rounds}`, 'ms', median(views), 1_000),
    row('first view, slowest', 'ms', Math.max(...views)),
    row(`a change shows, median of ${rounds}`, 'ms', median(changed), 500),
    row('a change shows, slowest', 'ms', Math.max(...changed)),
    row(`${lines}, longest pause of the tab`, 'ms', pauseMs, 200),
    row(`${lines}, delay after ${logsMs / 1000} s`, 'ms', ageMs, 1_000),
    row('longest stall of the manager without a page', 'ms', idleStallMs),
    row('longest stall during first views', 'ms', viewStallMs, 50),
    row('longest stall during changes', 'ms', changeStallMs, 50),
    row('longest stall during logs', 'ms', logStallMs, 50),
  ];
}

export async function bench(): Promise<Row[]> {
  const jobs: (() => unknown)[] = [];
  try {
    const size = row(
      'gzipped at start',
      'kB',
      (await buildWeb(join(project, 'build/web'))) / 1000,
      100,
    );
    const metricsPort = await freePort();
    const owner = { teardown: (job: () => unknown) => void jobs.push(job) };
    const leader = await DaemonProcess.start(owner, 'leader', [
      '--metrics',
      `127.0.0.1:${metricsPort}`,
    ]);
    const [fleet, root] = [new Fleet(), connectTo({ host: `unix://${leader.socket}` })];
    jobs.push(
      () => fleet.close(),
      () => root.close(),
    );
    await fill(leader, root, fleet);
    const browser = await launchBrowser();
    jobs.push(() => browser.close());
    return [...(await measure(browser, root, metricsPort)), size];
  } finally {
    for (const job of jobs.toReversed()) await job();
  }
}
