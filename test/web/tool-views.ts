/** Deployments, logs, alerts, users and tokens in a browser, judged by what `tsctl` shows and the tasks have printed. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { Locator } from 'playwright-core';
import { serveDashboard } from '#cli/dashboard/local-server-io';
import { connectTo } from '#client/client-io';
import { systemClock } from '#lib/clock-io';
import { Tab, launchBrowser } from '../_support/dashboard/browser.ts';
import { poll } from '../_support/poll.ts';
import { SimulatedLab } from '../_support/simulated-lab.ts';

let lab: SimulatedLab;
let tab: Tab;
const teardowns: (() => unknown)[] = [];

const tsctl = (line: string): Promise<string> => lab.tsctl(line.split(' '));
const see = (text: string | RegExp): Promise<void> => tab.page.getByText(text).first().waitFor();
const dialog = (): Locator => tab.page.getByRole('dialog');
const press = (name: string | RegExp, within = tab.page.locator('main')): Promise<void> =>
  within.getByRole('button', { name, exact: true }).click();
const commandOf = async (): Promise<string> =>
  (await dialog().locator('.command code').textContent()) ?? '';
const confirm = (): Promise<void> => dialog().locator('[type=submit]').click();

test.before(async (t) => {
  t.timeout(300_000);
  lab = await SimulatedLab.up(2);
  const connection = connectTo({ host: `unix://${lab.daemon('host1').socket}` });
  teardowns.push(
    () => lab.close(),
    () => connection.close(),
  );
  const dashboard = await serveDashboard(connection, systemClock(), 0);
  teardowns.push(() => dashboard.close());
  const browser = await launchBrowser();
  teardowns.push(() => browser.close());
  tab = await Tab.open(browser, dashboard.url);
  await tab.loggedIn();
});

test.beforeEach((t) => t.timeout(300_000));
test.afterEach((t) => void t.deepEqual(tab.problems.splice(0), []));
test.afterEach.always(async (t) => {
  if (!t.passed) t.log((await tab.page.locator('main').innerText()).slice(-2_000), tab.problems);
});
test.after.always(async () => {
  for (const step of teardowns.toReversed()) await step();
});

const composeFile = `services:
  web:
    image: web:\${TAG}
    env_file: web.env
    deploy: {replicas: 2, update_config: {monitor: 1ms}}
`;

test.serial(
  'a file is deployed with its variables and files, but not by an old plan',
  async (t) => {
    const { page } = tab;
    await tab.visit('/deploy?stack=shop');
    await page.getByLabel('Compose file').focus();
    await page.keyboard.insertText(composeFile);
    await page.getByLabel('Variables').fill('TAG=1');
    await page.getByRole('button', { name: 'Line 4' }).waitFor();
    t.regex(await page.locator('.cm-line.is-error').innerText(), /env_file/);
    const file = { name: 'any.env', mimeType: 'text/plain', buffer: Buffer.from('KEY=hunter2') };
    await page.getByLabel('web.env').locator('input').setInputFiles(file);
    await see('Valid, 1 service');
    await press('Show the plan');
    await see('2 to create');
    t.notRegex((await page.locator('main').textContent()) ?? '', /hunter2/);
    t.notRegex(await tsctl('stack ls'), /shop/);
    await press('Apply this plan');
    await see('Revision 1 is deployed');
    t.regex(await tsctl('service inspect shop_web'), /web:1[^]*KEY=hunter2/);

    await page.getByRole('link', { name: 'Edit the file' }).click();
    await page.getByLabel('Variables').fill('TAG=2');
    await press('Show the plan');
    await page.locator('ins', { hasText: 'web:2' }).first().waitFor();
    await tsctl('service update --image web:3 shop_web');
    await press('Apply this plan');
    await see('The plan was not applied');
    t.regex(await tsctl('service ls'), /web:3/);
    await press('Plan again');
    await page.locator('del', { hasText: 'web:3' }).first().waitFor();
    await tab.audit();
    await press('Apply this plan');
    await see('Revision 2 is deployed');
    t.regex(await tsctl('service ls'), /2\/2 +web:2/);
  },
);

const vaultFile = `services:
  db:
    image: db:\${TAG:-1}
    environment: {DBPASS: "\${DBPASS}"}
    volumes: ["./key:/key:ro", "./site:/site"]
    deploy: {update_config: {monitor: 1ms}}
`;

test.serial(
  'a redeployment keeps a private file private, and warns of what it loses',
  async (t) => {
    const { page } = tab;
    const folder = mkdtempSync(join(tmpdir(), 'tessera-views-'));
    t.teardown(() => rmSync(folder, { recursive: true }));
    mkdirSync(join(folder, 'site/uploads'), { recursive: true });
    const files = { 'compose.yaml': vaultFile, '.env': 'DBPASS=hunter2', key: 'k', 'site/a': 'a' };
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(folder, name), text, { mode: name === 'key' ? 0o600 : 0o644 });
    await tsctl(`stack deploy -c ${folder}/compose.yaml vault`);

    await tab.visit('/deploy?stack=vault');
    await page.getByLabel('Compose file').focus();
    await page.keyboard.insertText(vaultFile);
    await see('its files stay');
    const need = (name: string): Locator => page.getByRole('listitem', { name, exact: true });
    await need('key').locator('input').first().setInputFiles(join(folder, 'key'));
    const [chooser] = await Promise.all([
      page.waitForEvent('filechooser'),
      press('Folder', need('site')),
    ]);
    await chooser.setFiles(join(folder, 'site'));
    await see('Valid, 1 service');
    await press('Show the plan');
    await see('Permissions and empty folders may be lost: /site in vault_db');
    await see('Not set, and so empty: DBPASS');
    t.notRegex((await page.locator('main').textContent()) ?? '', /hunter2|mode=/);
    await tab.audit();
    await press('Show values');
    await see('DBPASS=hunter2');
    await press('Apply this plan');
    await see('Revision 2 is deployed');
    t.regex(await tsctl('service inspect vault_db'), /"target": "\/key",[^}]*"mode": 256/);

    await tab.visit('/stacks/vault/revisions');
    await press('Compare with 1');
    await dialog().locator('ins', { hasText: 'DBPASS=(empty)' }).waitFor();
    t.notRegex((await dialog().textContent()) ?? '', /hunter2/);
    await tab.audit();
  },
);

test.serial('after a failed deployment, the page counts the tasks that run', async (t) => {
  const { page } = tab;
  for (const host of ['host1', 'host2']) {
    const { runtime } = lab.daemon(host);
    if (runtime === undefined) continue;
    const usual = runtime.behaviourOf;
    runtime.behaviourOf = (container) =>
      container.image.includes(':broken') ? { exitAfterMs: 100, exitCode: 1 } : usual(container);
  }
  await tab.visit('/deploy?stack=blog');
  await page.getByLabel('Compose file').focus();
  await page.keyboard.insertText(
    'services: {web: {image: "web:$TAG", deploy: {replicas: 3, update_config: {monitor: 2s}}}}',
  );
  const deploy = async (tag: string, outcome: string): Promise<void> => {
    await page.getByLabel('Variables').fill(`TAG=${tag}`);
    await press('Show the plan');
    await press('Apply this plan');
    await see(outcome);
  };
  await deploy('1', 'Revision 1 is deployed');
  await page.getByRole('link', { name: 'Edit the file' }).click();
  await deploy('broken', 'Revision 2 failed, and was rolled back');
  await page.getByRole('cell', { name: '3/3' }).waitFor();
  t.regex(await tsctl('stack services blog'), /3\/3 +web:1/);
});

test.serial(
  'logs follow until the reader scrolls up, and draw only what is in sight',
  async (t) => {
    const { page } = tab;
    await tsctl('service create --name talker --constraint node.hostname==host1 talker:1');
    const [{ id } = { id: '' }] = await lab.awaitRunning('talker', 1);
    let count = 0;
    const print = (lines: number): void => {
      for (const end = count + lines; count < end; )
        lab.daemon('host1').runtime?.print(id, `line ${++count} ${'wraps '.repeat(count % 40)}end`);
    };
    const [log, lines] = [page.getByRole('log'), page.locator('.log-line')];
    const inSight = (): Promise<string> =>
      page.evaluate(`document.elementFromPoint(700, 400).closest('.log-line').textContent`);
    print(500);
    await tab.visit('/logs?service=talker');
    await see('line 500 ');
    print(500);
    await see('line 1000 ');
    t.true((await lines.count()) < 100);
    // The rows that are not drawn are as high as they were taken to be.
    const spare = `(({ lastChild, style }) => lastChild.offsetTop + lastChild.offsetHeight - parseFloat(style.height))(document.querySelector('.log-lines'))`;
    t.true(Math.abs(await page.evaluate<number>(spare)) < 20);

    await log.evaluate((frame: { scrollTop: number }) => (frame.scrollTop -= 3_000));
    await page.getByRole('button', { name: 'Follow' }).waitFor();
    const before = await inSight();
    // More than the ring holds, so the lines in sight are dropped from it.
    print(52_000);
    await page.getByText('52,000 new lines').waitFor({ timeout: 240_000 });
    t.is(await inSight(), before);
    await press(/^Follow/);
    await see('line 53000 ');
    await see(/The newest [\d,]+ lines of 53,001/);

    lab.daemon('host1').runtime?.print(id, '\x1b[31m<b>Needle</b>\x1b[0m\x1b]0;title\x07 (1)');
    await page.getByRole('searchbox').fill('needle</B>');
    await see(/^1 line$/);
    t.is(await log.locator('.ansi-red').first().innerText(), '<b>');
    t.is(await log.locator('mark').innerText(), 'Needle</b>');
    const [download] = await Promise.all([page.waitForEvent('download'), press('Download')]);
    t.regex(
      readFileSync(await download.path(), 'utf8'),
      /Z talker\.1\.\w+@host1 \| <b>Needle<\/b> \(1\)\n$/,
    );
    await tab.audit();
  },
);

test.serial(
  'a user and a token are created, changed and removed, and the audit log has it',
  async (t) => {
    const { page } = tab;
    await tab.visit('/users');
    await press('Add a user');
    await dialog().getByLabel('Name').fill('carol');
    await dialog().getByLabel('deployer').check();
    await dialog().getByLabel('Only these stacks').fill('shop, team-*');
    t.is(
      await commandOf(),
      "tsctl user create carol --role deployer --stack shop --stack 'team-*'",
    );
    await confirm();
    await see('Invitation for carol');
    t.regex(await commandOf(), /^tsctl context create prod --invitation \S{20}/);
    await press('Done', dialog());
    t.regex(await tsctl('user ls'), /carol +deployer +shop, team-\*/);
    await press('Change role');
    await dialog().getByLabel('admin').check();
    await tsctl('user update carol --role viewer');
    await see('Somebody has changed the role');
    t.true(await dialog().getByLabel('viewer').isChecked());
    await dialog().getByLabel('admin').check();
    await confirm();
    await page.getByRole('cell', { name: 'admin' }).waitFor();
    t.regex(await tsctl('user ls'), /carol +admin +\(all\)/);
    await press('Remove');
    await confirm();
    await see('No users yet');

    await tab.visit('/tokens');
    await press('Create a token');
    await dialog().getByLabel('Name').fill('ci');
    await confirm();
    await see('The token is not shown again');
    await press('Done', dialog());
    t.regex(await tsctl('token ls'), /ci +viewer/);
    await press('Remove');
    await confirm();
    await see('No tokens yet');

    await tab.visit('/audit?q=carol');
    await see('RemoveUser');
    t.deepEqual(await page.locator('tbody code').allInnerTexts(), [
      'RemoveUser',
      'UpdateUser',
      'UpdateUser',
      'CreateUser',
    ]);
  },
);

test.serial('a lost node is named in the logs, and its alert can be silenced', async (t) => {
  const { page } = tab;
  await tsctl('service create --name far --constraint node.hostname==host2 far:1');
  await lab.daemon('host2').stop();
  await tab.visit('/logs?service=far');
  await see('Lines from host2 may be missing');

  await tab.visit('/alerts?q=node-down');
  await press('Silence');
  await dialog().getByLabel('Comment').fill('new disk');
  t.regex(await commandOf(), /^tsctl alert silence --for 4h --comment 'new disk' \w+$/);
  await confirm();
  await see('node-down alerts of node host2');
  t.regex(await tsctl('alert ls --silences'), /new disk/);
  await press('End');
  await confirm();
  await poll(
    'the silence ends',
    async () => !(await tsctl('alert ls --silences')).includes('disk'),
  );

  await tab.visit('/events?type=node');
  await page.getByRole('row', { name: /Down node host2/ }).waitFor();
});
