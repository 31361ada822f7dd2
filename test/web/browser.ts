/** The dashboard in Chromium, with daemons in this process. test/e2e/dashboard.ts has real hosts. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import type { Browser, BrowserContextOptions } from 'playwright-core';
import { connectTo } from '#client/client-io';
import { systemClock } from '#lib/clock-io';
import { launchBrowser, Tab } from '#test/_support/dashboard/browser';
import { startExampleCluster } from '#test/_support/dashboard/example-cluster';
import type { ExampleCluster } from '#test/_support/dashboard/example-cluster';
import { FakeDaemon, tsctl as runTsctl } from '#test/_support/fake-cli';
import { freePort } from '#test/_support/free-port';
import { TestProvider, clientId, clientSecret } from '#test/_support/oidc-provider';
import { poll } from '#test/_support/poll';

/** Any element, attribute or script that this makes is noticed. */
const markup = `"><img/src=x/onerror=alert(1)><b/id=injected>bold</b><script>alert(2)</script>`;

let browser: Browser;
let cluster: ExampleCluster;
let gateway: string;

const tsctl = (line: string): Promise<string> => cluster.lab.tsctl(line.split(' '));

test.before(async () => {
  [browser, cluster] = await Promise.all([launchBrowser(), startExampleCluster()]);
  await cluster.addTrouble();
  const port = await freePort();
  // The managers share one address, so the port is bound by only one of them.
  await cluster.lab.tryTsctl(['cluster', 'update', '--gateway-port', String(port)]);
  gateway = `https://127.0.0.1:${port}`;
});

test.after.always(() => Promise.all([browser.close(), cluster.close()]));

async function openTab(
  t: ExecutionContext,
  url: string,
  options?: BrowserContextOptions,
): Promise<Tab> {
  const tab = await Tab.open(browser, url, options);
  t.teardown(() => tab.page.context().close());
  await tab.settled();
  return tab;
}

const asRoot = async (t: ExecutionContext, options?: BrowserContextOptions): Promise<Tab> =>
  openTab(t, (await tsctl('dashboard --gateway --no-open')).trim(), options);

/** The views in the navigation, and those of one object of each kind. */
async function pathsOf(tab: Tab, service: string): Promise<string[]> {
  const [task] = await cluster.lab.tasks(service);
  const listed = await tab.page.evaluate<string[]>(
    `[...document.querySelectorAll('nav[aria-label=Views] a')].map((one) => one.getAttribute('href'))`,
  );
  return [
    ...listed,
    ...['/stacks/shop', '/stacks/shop/revisions', '/nodes/host4', '/simulate?lose=zone%3Da'],
    ...['', '/revisions', '/spec'].map((part) => `/services/${service}${part}`),
    ...[`/tasks/${task?.id}`, `/logs?service=${service}`],
  ];
}

for (const colorScheme of ['light', 'dark'] as const)
  test.serial(`every view loads by its address, in the ${colorScheme} theme`, async (t) => {
    const tab = await asRoot(t, { colorScheme });
    const paths = await pathsOf(tab, 'shop_web');
    t.true(paths.length > 20);
    for (const path of paths) {
      await tab.visit(path);
      t.notRegex(await tab.page.locator('main').innerText(), /could not be loaded|no such/i, path);
      await tab.audit();
    }
    t.deepEqual(tab.problems, []);
  });

test.serial('overview and logs fit a phone', async (t) => {
  const phone = await asRoot(t, { viewport: { width: 390, height: 844 } });
  for (const path of ['/', '/logs?stack=shop']) {
    await phone.visit(path);
    await phone.audit();
    t.true(await phone.page.evaluate('document.documentElement.scrollWidth <= innerWidth'), path);
  }
  t.deepEqual(phone.problems, []);
});

test.serial('markup in names, labels, variables, logs and errors stays text', async (t) => {
  const { lab } = cluster;
  const create = 'service create --detach --no-resolve-image';
  await tsctl(`node update --label-add note=${markup} host4`);
  await tsctl(
    `${create} --name marked --label note=${markup} --env NOTE=${markup} app:1 ${markup}`,
  );
  await lab.awaitRunning('marked', 1);
  for (const host of lab.hosts) {
    const { runtime } = lab.daemon(host);
    if (runtime === undefined) continue;
    const { behaviourOf } = runtime;
    runtime.behaviourOf = (plan) =>
      plan.image.includes('refused') ? { startError: markup } : behaviourOf(plan);
  }
  await tsctl(`${create} --name refused refused:1`);
  // Objects cannot have such a name, but a refused request and an address can.
  t.not((await lab.tryTsctl(['service', 'rm', markup])).code, 0);
  const tab = await asRoot(t);
  const shown = [
    '/services/marked/spec',
    '/logs?service=marked',
    '/services/refused',
    '/nodes/host4',
    '/audit',
  ];
  for (const path of [...shown, `/services/${encodeURIComponent(markup)}`]) {
    await tab.visit(path);
    await t.notThrowsAsync(tab.page.getByText(markup).first().waitFor(), path);
    t.is(await tab.page.locator('#injected, #app img[src], #app script').count(), 0, path);
  }
  for (const path of await pathsOf(tab, 'refused')) {
    await tab.visit(path);
    t.is(await tab.page.locator('#injected, #app img[src], #app script').count(), 0, path);
  }
  t.deepEqual(tab.problems, []);
  await t.throwsAsync(tab.page.evaluate(`document.body.innerHTML = '<b>text</b>'`), {
    message: /TrustedHTML/,
  });
  await tsctl('service rm --detach marked refused');
});

test.serial('only the terminal may have inline styles, or be framed', async (t) => {
  const { page } = await asRoot(t);
  const policyOf = async (path: string): Promise<string> =>
    (await page.request.get(gateway + path, { headers: { accept: 'text/html' } })).headers()[
      'content-security-policy'
    ] ?? '';
  t.regex(
    await policyOf('/terminal?task=1'),
    /script-src 'self'; style-src 'self' 'unsafe-inline';.*frame-ancestors 'self'/,
  );
  for (const path of ['/', '/terminal/', '/tasks/1/terminal', '/assets/terminal.html'])
    t.notRegex(await policyOf(path), /unsafe|frame-ancestors 'self'/, path);
});

test.serial('a page on another port gets the cookie, and can do nothing with it', async (t) => {
  const cookies: string[] = [];
  const neighbour = createServer((request, response) => {
    cookies.push(request.headers.cookie ?? '');
    response.setHeader('content-type', 'text/html').end('<h1>A task</h1>');
  }).listen(0, '127.0.0.1');
  await once(neighbour, 'listening');
  t.teardown(() => neighbour.close().closeAllConnections());
  const tab = await asRoot(t);
  const proof = await tab.loggedIn();
  const other = await tab.page.context().newPage();
  await other.goto(`http://127.0.0.1:${(neighbour.address() as AddressInfo).port}`);
  const [, name = '', value = ''] = /(__Host-tessera-\d+)=(\w+)/.exec(cookies.join()) ?? [];
  t.not(value, '');
  const socket = `new Promise((resolve) => {
    const socket = new WebSocket('${gateway.replace('https', 'wss')}/session/socket');
    socket.onopen = socket.onerror = ({ type }) => resolve(type);
  })`;
  t.is(await other.evaluate(socket), 'error');
  t.is(await tab.page.evaluate(socket), 'open');
  // Not even with both halves.
  const logOut = `{ method: 'POST', credentials: 'include', headers: { 'tessera-proof': '${proof}' }, body: '{}' }`;
  await t.throwsAsync(other.evaluate(`fetch('${gateway}/session/logout', ${logOut})`));
  await tab.visit('/nodes');
  t.is(await tab.page.locator('h1').innerText(), 'Nodes');

  const thief = await openTab(t, gateway);
  await thief.page.context().addCookies([{ name, value, url: gateway, secure: true }]);
  await thief.page.evaluate(`localStorage.setItem('tessera-proof', '${'0'.repeat(32)}')`);
  await thief.visit('/nodes');
  t.is(await thief.page.locator('h1').innerText(), 'Log in');
  await thief.audit();
  t.deepEqual(thief.problems, []);
});

test.serial('with single sign-on, people open the address of any view', async (t) => {
  const provider = await TestProvider.start(t, `${gateway}/session/callback`);
  const file = join(cluster.lab.daemon('host1').directory, 'secret');
  writeFileSync(file, clientSecret);
  await tsctl(
    `auth-provider create sso --issuer ${provider.issuer} --client-id ${clientId} --client-secret-file ${file}`,
  );
  await tsctl('auth-rule create staff --group staff --role operator');
  provider.accounts.set('ann', ['staff']).set('eve', ['guests']);
  const logIn = async (account: string): Promise<Tab> => {
    const tab = await openTab(t, `${gateway}/services/shop_api`);
    const { page } = tab;
    // The provider's pages name a font on another host.
    await page.route(/googleapis/, (route) => route.abort());
    await page.getByRole('button', { name: 'Log in with sso' }).click();
    await page.locator('[name=login]').fill(account);
    await page.locator('[name=password]').fill('any');
    await page.getByRole('button', { name: 'Sign-in' }).click();
    await page.getByRole('button', { name: 'Continue' }).click();
    return tab;
  };
  await (await logIn('eve')).page.getByText(/no rule of this cluster gives a role/i).waitFor();
  const ann = await logIn('ann');
  const { page } = ann;
  await page.getByRole('heading', { level: 1, name: 'shop_api' }).waitFor();
  t.is(page.url(), `${gateway}/services/shop_api`);
  ann.problems.length = 0;
  await page.getByRole('button', { name: 'Scale', disabled: false }).click();
  await page.getByLabel('Replicas').fill('5');
  await page.getByText('tsctl service scale shop_api=5').waitFor();
  await ann.audit();
  await page.keyboard.press('Enter');
  await cluster.lab.awaitRunning('shop_api', 5);
  t.regex(
    await tsctl('audit --user sso:ann@example.com'),
    /FinishBrowserLogin[^]*UpdateService .*scaled 4 to 5/,
  );

  const stranger = await openTab(t, `${gateway}/session/callback?code=1&state=2`);
  await stranger.page.getByText(/not started in this tab/).waitFor();
  await tsctl('auth-provider rm sso');
  await page.getByRole('heading', { name: 'Log in' }).waitFor();
  t.deepEqual([...ann.problems, ...stranger.problems], []);
});

test.serial(
  'tsctl serves the page, which says when it is stale and outlasts the leader',
  async (t) => {
    const { lab } = cluster;
    const connection = connectTo({ host: `unix://${lab.daemon('host2').socket}` });
    t.teardown(() => connection.close());
    let [out, err] = ['', ''];
    const terminal = {
      ...{ isTty: false, columns: 80, hasColour: false },
      out: (text: unknown) => void (out += String(text)),
      err: (text: unknown) => void (err += String(text)),
    };
    const parts = { clock: systemClock(), terminal, connect: () => Promise.resolve(connection) };
    const command = runTsctl(new FakeDaemon(), ['dashboard'], { parts });
    const url = await poll('the link', () => out.trim() || undefined, { describe: () => err });
    const tab = await openTab(t, url);
    const { page } = tab;
    await tab.visit('/services/billing_invoices');
    t.regex(await (await openTab(t, url)).page.locator('main').innerText(), /was already used/);

    await Promise.all(['host1', 'host3'].map((host) => lab.daemon(host).stop()));
    await page.getByText('Not up to date.').waitFor();
    await page.getByRole('button', { name: 'Scale', disabled: true }).waitFor();
    await tab.audit();
    await lab.daemon('host3').start();
    await page.getByText('Not up to date.').waitFor({ state: 'detached' });
    await lab.tsctl('service update --detach --image invoices:9 billing_invoices'.split(' '), {
      host: 'host2',
    });
    await page.getByText('invoices:9').first().waitFor();
    t.deepEqual(tab.problems, []);

    await page.getByRole('button', { name: 'Log out' }).click();
    await page.getByRole('heading', { name: 'Log in' }).waitFor();
    t.is((await command).code, 0);
    t.regex(
      err,
      /^This link logs one browser in as root, within 10 minutes:\n.*Ctrl-C.*\nLogged out\.\n$/,
    );
  },
);
