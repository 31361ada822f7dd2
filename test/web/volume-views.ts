/** Volumes with a size in a browser, judged by what `tsctl` shows. */
import test from 'ava';
import { serveDashboard } from '#cli/dashboard/local-server-io';
import { connectTo } from '#client/client-io';
import type { Connection } from '#client/connection';
import { systemClock } from '#lib/clock-io';
import { ControlService, Grant, Role } from '#proto';
import { Tab, launchBrowser } from '../_support/dashboard/browser.ts';
import { poll } from '../_support/poll.ts';
import { SimulatedLab } from '../_support/simulated-lab.ts';

test('long: snapshots are taken, restored, cloned and removed, but not by a viewer', async (t) => {
  t.timeout(300_000);
  const lab = await SimulatedLab.up(2);
  t.teardown(() => lab.close());
  const browser = await launchBrowser();
  t.teardown(() => browser.close());
  const open = async (connection: Connection): Promise<Tab> => {
    t.teardown(() => connection.close());
    const dashboard = await serveDashboard(connection, systemClock(), 0);
    t.teardown(() => dashboard.close());
    const tab = await Tab.open(browser, dashboard.url);
    await tab.loggedIn();
    return tab;
  };
  const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
  const listed = (line: string, pattern: RegExp): Promise<unknown> =>
    poll(`${line} shows ${pattern}`, async () => pattern.test(await tsctl(line)));
  await tsctl('volume create --size 256M --standby-every 10s db');
  await tsctl('volume create uploads');
  await tsctl('service create --name db --mount source=db,target=/data db:1');
  const root = connectTo({ host: `unix://${lab.daemon('host1').socket}` });
  const tab = await open(root);
  const { page } = tab;
  const dialog = page.getByRole('dialog');
  const row = page.getByRole('row', { name: /^first/ });
  const act = async (within: typeof row, name: string, text?: string): Promise<void> => {
    await within.getByRole('button', { name, exact: true }).click();
    if (text !== undefined) await dialog.getByRole('textbox').fill(text);
    await dialog.locator('[type=submit]').click();
    await dialog.waitFor({ state: 'hidden' });
  };

  await tab.visit('/volumes');
  await page.getByText(/^host\d, (up to date|\d+s old)/).waitFor();
  await page.getByRole('link', { name: 'db', exact: true }).first().click();
  await act(page.locator('main'), 'Take snapshot', 'first');
  t.regex(await tsctl('volume snapshot ls db'), /first +manual/);
  await act(row, 'Clone', 'db2');
  await listed('why db2', /no problems/);
  await act(row, 'Restore');
  await page.getByRole('row', { name: /^before-restore/ }).waitFor();
  await tab.audit();

  const grants = [Grant.create({ role: Role.VIEWER })];
  const { token, managerAddresses: hosts } = await root.call(ControlService.createToken, {
    name: 'viewer',
    grants,
    lifeMs: 600_000,
  });
  const viewer = await open(
    connectTo({ host: hosts.join(','), login: { read: () => ({ token, hosts }) } }),
  );
  await viewer.visit('/volumes/db');
  await viewer.page.getByRole('row', { name: /^first/ }).waitFor();
  const enabled = viewer.page.locator('main button:not([aria-disabled=true])');
  t.notRegex((await enabled.allInnerTexts()).join(), /snapshot|Restore|Clone|Remove/);

  await act(row, 'Remove');
  t.notRegex(await tsctl('volume snapshot ls db'), /first/);
  t.deepEqual([...tab.problems, ...viewer.problems], []);
});
