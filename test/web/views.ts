/** The dashboard's actions on services, stacks and nodes in a browser, judged by what `tsctl` shows afterwards. */
import test from 'ava';
import type { Locator } from 'playwright-core';
import { serveDashboard } from '#cli/dashboard/local-server-io';
import { connectTo } from '#client/client-io';
import { systemClock } from '#lib/clock-io';
import { Tab, launchBrowser } from '../_support/dashboard/browser.ts';
import { poll } from '../_support/poll.ts';
import { SimulatedLab } from '../_support/simulated-lab.ts';

test('services, stacks and nodes are found and changed with the commands that the page shows', async (t) => {
  t.timeout(600_000);
  const lab = await SimulatedLab.up(2);
  t.teardown(() => lab.close());
  const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
  const shows = (line: string, wanted: RegExp): Promise<boolean> =>
    poll(`'${line}' shows ${wanted}`, async () => wanted.test(await tsctl(line)));
  const connection = connectTo({ host: `unix://${lab.daemon('host1').socket}` });
  t.teardown(() => connection.close());
  const dashboard = await serveDashboard(connection, systemClock(), 0);
  t.teardown(() => dashboard.close());
  const browser = await launchBrowser();
  t.teardown(() => browser.close());
  const tab = await Tab.open(browser, dashboard.url);
  const { page } = tab;
  const see = (text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();
  const dialog = page.getByRole('dialog');
  const button = (name: string, within: Locator = page.locator('main')): Locator =>
    within.getByRole('button', { name, exact: true });
  /** Opens the dialog of an action, checks its command, and confirms it. */
  const act = async (name: string, command: string, fillIn = async () => {}): Promise<void> => {
    await button(name).click();
    await fillIn();
    t.is(await dialog.locator('.command code').textContent(), command);
    await tab.audit();
    await dialog.locator('[type=submit]').click();
    await dialog.waitFor({ state: 'detached' });
  };
  const find = async (text: string, name: string): Promise<void> => {
    await page.keyboard.press('Control+k');
    await page.keyboard.type(text);
    await page.getByRole('option', { selected: true, name }).waitFor();
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { level: 1, name }).waitFor();
  };

  await see('Nothing runs here yet');
  await see('All is well');
  await tsctl('service create --name web --replicas 2 --update-monitor 1ms web:1');
  await find('we', 'web');
  t.is(new URL(page.url()).pathname, '/services/web');

  await act('Scale', 'tsctl service scale web=3', () => dialog.getByLabel('Replicas').fill('3'));
  await shows('service ls', /web +replicated +3\/3/);
  await see('3 of 3 running');

  // The dialog follows a change that is made while it is open.
  await act('Scale', 'tsctl service scale web=3', async () => {
    await button('One more', dialog).click();
    await see('1 task will start');
    await tsctl('service scale --detach web=5');
    await see('Somebody has scaled it to 5');
    t.is(await dialog.getByLabel('Replicas').inputValue(), '5');
    await dialog.getByLabel('Replicas').fill('3');
    await see('2 tasks will stop');
  });
  await shows('service ls', /web +replicated +3\/3/);
  await shows('service ps -q web', /^(?:\w+\n){3}$/);

  await tsctl('service create --detach --name auto --autoscale min=1,max=4,cpu=0.5 auto:1');
  await find('auto', 'auto');
  await act('Scale', 'tsctl service update --autoscale min=2 auto', async () => {
    await dialog.getByLabel('At least').fill('2');
    await tsctl('service update --detach --autoscale max=9 auto');
  });
  await shows('service inspect auto', /"min": 2,\s+"max": 9/);
  await tsctl('service rm auto');
  await find('we', 'web');

  const before = await tsctl('service ps -q web');
  await act('Restart', 'tsctl service update --force web');
  await shows('service inspect web', /"state": "COMPLETED"/);
  const after = await tsctl('service ps -q -f desired-state=running web');
  t.false(
    after
      .trim()
      .split('\n')
      .some((id) => before.includes(id)),
  );

  await tsctl('service update --image web:2 --update-canary 1 web');
  await see('1 of 3 tasks');
  t.is(await page.locator('.slot.is-old').count(), 2);
  await act('Promote', 'tsctl service promote web');
  await shows('service ps -f desired-state=running web', /(?:web:2 .* Running +Running [^]*){3}/);
  await shows('service inspect web', /"state": "COMPLETED"/);

  await page.getByRole('link', { name: 'Revisions' }).click();
  await page.locator('ins', { hasText: 'web:2' }).waitFor();
  // The plan is outdated when it is confirmed: the dialog says so, and nothing changes until the new one is confirmed.
  await act('Roll back to 1', 'tsctl service rollback web --to 1', async () => {
    await dialog.locator('del', { hasText: 'web:2' }).waitFor();
    await tsctl('service update --image web:3 --update-canary 0 web');
    await dialog.locator('[type=submit]').click();
    await dialog.getByRole('alert').getByText('The plan above is a new one').waitFor();
    await dialog.locator('del', { hasText: 'web:3' }).waitFor();
    t.regex(await tsctl('service ls'), /web:3/);
  });
  await shows('service ls', /3\/3 +web:1/);

  await tsctl('service create --detach --name large --reserve-memory 100G large:1');
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('list', { name: 'Problems' }).getByRole('link', { name: /large/ }).click();
  await see(/needs 100 GiB/);
  await tsctl('service rm large');
  await see('There is no such service');

  await find('host2', 'host2');
  await page.getByRole('link', { name: 'What if it is lost?' }).click();
  await see('The other nodes have room for the tasks');
  await page.goBack();
  await act('Drain', 'tsctl node drain host2', () => see(/would move to other nodes/));
  await see('Drained');
  t.is((await lab.awaitRunning('web', 3, { hosts: ['host1'] })).length, 3);
  await act('Uncordon', 'tsctl node uncordon host2');
  await shows('node ls', /host2 +Ready +Active/);

  await tsctl(`stack deploy -c ${import.meta.dirname}/../_support/dashboard/billing.yaml billing`);
  await find('billing', 'billing');
  await page.getByRole('group', { name: 'Map of the stack' }).getByText('port 8090').waitFor();
  await act('Stop', 'tsctl stack stop billing');
  await shows('stack ls', /billing .*stopped/);
  await act('Start', 'tsctl stack start billing');
  await shows('stack services billing', /billing_mailer +replicated +2\/2/);

  t.deepEqual(tab.problems, []);
});
