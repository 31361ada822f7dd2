/**
 * Saves screenshots of the dashboard with the example application, and prints what would fail a browser test.
 *
 *   screenshots.ts serve [--calm]    keeps a cluster running, which later calls use; Ctrl-C stops it
 *   screenshots.ts [OPTION...] VIEW...
 *
 * A VIEW is a path, and steps after `::`, each of which is `click=TEXT`, `focus=LABEL`, `press=KEY`, `type=TEXT`, `wait=MS` or `see=TEXT`:
 * '/services/shop_web::click=Scale'. The options are --dark, --phone, --full (the whole page), --axe, --role ROLE,
 * --scale FACTOR, --calm (no failure, no canary), --host HOST (a cluster, as for tsctl), --out FOLDER (default build/screenshots)
 * and, for one view, --as FILE.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Page } from 'playwright-core';
import { serveDashboard } from '#cli/dashboard/local-server-io';
import { connectTo } from '#client/client-io';
import type { Connection } from '#client/connection';
import { systemClock } from '#lib/clock-io';
import { ControlService, Grant, Role } from '#proto';
import { launchBrowser, Tab } from './browser.ts';

const build = join(import.meta.dirname, '../../../build');
/** Has the socket of the cluster that `serve` keeps. */
const keptFile = join(build, 'example-cluster');

const flag = { type: 'boolean', default: false } as const;
const { values: options, positionals: views } = parseArgs({
  allowPositionals: true,
  options: {
    ...{ dark: flag, phone: flag, full: flag, axe: flag, calm: flag },
    role: { type: 'string' },
    as: { type: 'string' },
    host: { type: 'string' },
    scale: { type: 'string', default: '1' },
    out: { type: 'string', default: join(build, 'screenshots') },
  },
});

async function startCluster(): Promise<{ socket: string; close(): Promise<void> }> {
  const cluster = await (await import('./example-cluster.ts')).startExampleCluster();
  if (!options.calm) {
    const canary = '--update-canary 2 --image registry.example.com/shop/web:2.16.0';
    await cluster.lab.tsctl(`service update ${canary} shop_web`.split(' '));
    await cluster.addTrouble();
  }
  return { socket: cluster.lab.daemon('host1').socket, close: () => cluster.close() };
}

async function asRole(root: Connection, name: string): Promise<Connection> {
  const grants = [Grant.create({ role: Role[name.toUpperCase() as keyof typeof Role] })];
  const request = { name: `${name}-${process.pid}`, grants, lifeMs: 600_000 };
  const { token, managerAddresses: hosts } = await root.call(ControlService.createToken, request);
  return connectTo({ host: hosts.join(','), login: { read: () => ({ token, hosts }) } });
}

async function perform(page: Page, step: string): Promise<void> {
  const [, kind, value = ''] = /^(\w+)=(.*)$/s.exec(step) ?? [];
  const named = (role: 'button' | 'link') => page.getByRole(role, { name: value });
  if (kind === 'click') await named('button').or(named('link')).last().click();
  else if (kind === 'focus') await page.getByLabel(value, { exact: true }).focus();
  else if (kind === 'press') await page.keyboard.press(value);
  else if (kind === 'type') await page.keyboard.insertText(value);
  else if (kind === 'wait') await page.waitForTimeout(Number(value));
  else if (kind === 'see') await page.getByText(value).first().waitFor();
  else throw new Error(`unknown step '${step}'`);
}

async function shoot(tab: Tab, view: string): Promise<void> {
  const [path = '', ...steps] = view.split('::');
  try {
    await tab.visit(path);
    for (const step of steps) await perform(tab.page, step);
    await tab.settled();
  } catch (error) {
    tab.problems.push(String(error));
  }
  // Graphs and logs arrive a moment later.
  await tab.page.waitForTimeout(600);
  const words = [view.slice(0, 60), options.role, options.dark && 'dark', options.phone && 'phone'];
  const name = words.filter(Boolean).join(' ').replaceAll(/\W+/g, '-').replaceAll(/^-|-$/g, '');
  const file = options.as ?? resolve(options.out, `${name || 'overview'}.png`);
  await tab.page.screenshot({ path: file, fullPage: options.full });
  if (options.axe) await tab.audit();
  console.log([file, ...tab.problems].join('\n  '));
  if (tab.problems.splice(0).length > 0) process.exitCode = 1;
}

async function shootAll(host: string): Promise<void> {
  const root = connectTo({ host });
  const connection = options.role === undefined ? root : await asRole(root, options.role);
  const [dashboard, browser] = await Promise.all([
    serveDashboard(connection, systemClock(), 0),
    launchBrowser(),
  ]);
  try {
    const tab = await Tab.open(browser, dashboard.url, {
      colorScheme: options.dark ? 'dark' : 'light',
      deviceScaleFactor: Number(options.scale),
      ...(options.phone && { viewport: { width: 390, height: 844 }, hasTouch: true }),
    });
    tab.page.setDefaultTimeout(20_000);
    await tab.loggedIn();
    for (const view of views) await shoot(tab, view);
  } finally {
    await Promise.all([browser.close(), dashboard.close()]);
  }
}

mkdirSync(build, { recursive: true });
const kept = existsSync(keptFile) ? readFileSync(keptFile, 'utf8') : '';
if (views[0] === 'serve') {
  const cluster = await startCluster();
  writeFileSync(keptFile, cluster.socket);
  console.log(`the cluster is running: try 'bin/tsctl --host unix://${cluster.socket} dashboard'`);
  await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]);
  rmSync(keptFile, { force: true });
  await cluster.close();
} else if (options.host !== undefined || existsSync(kept))
  await shootAll(options.host ?? `unix://${kept}`);
else {
  const cluster = await startCluster();
  try {
    await shootAll(`unix://${cluster.socket}`);
  } finally {
    await cluster.close();
  }
}
process.exit();
