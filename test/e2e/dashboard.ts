/** An operator's day in Chromium, with three real managers: at a gateway route, at a manager's port, and through tsctl. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { pipeline } from 'node:stream';
import test from 'ava';
import type { Browser, Locator } from 'playwright-core';
import { hostAddress, hostNumber } from '#cli/lab/names';
import { loadLab } from '#cli/lab/state-io';
import type { AuditRecord } from '#proto';
import { chromiumPath, launchBrowser, Tab } from '#test/_support/dashboard/browser';
import { Lab, labsRoot, registerLabCleanup, tsctlPath } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

const name = 'tessera.test';

let lab: Lab;
let browser: Browser;
let addressOf: (host: string) => string;
/** The host whose proxy the browser reaches under `name`. */
let entryHost = 'host2';
let alice: Tab;

/** Stands for the DNS record of `name`. */
const connections = new Set<Socket>();
const balancer = createServer((client) => {
  connections.add(client);
  pipeline(client, connect(443, addressOf(entryHost)), client, () => connections.delete(client));
}).unref();

const composeFile = (script: string): string => `services:
  web:
    image: busybox:latest
    stop_signal: SIGKILL
    command: [sh, -c, '${script}']
    deploy: {replicas: 3}
`;
const serving = 'i=0; while :; do echo "<b>order</b> $$((i+=1))"; sleep 1; done';

const tsctl = (line: string, context = `lab-${lab.name}`): Promise<string> =>
  lab.tsctl(['--context', context, ...line.split(' ')]);
const button = ({ page }: Tab, label: string): Locator =>
  page.getByRole('button', { name: label, exact: true, disabled: false }).last();
const see = ({ page }: Tab, text: string | RegExp): Promise<void> =>
  page.getByText(text).first().waitFor();

/** Creates a user and a context, and returns the user's link. */
async function linkFor(user: string, role: string): Promise<string> {
  const invitation = await poll('the cluster version', () =>
    tsctl(`user create ${user} --role ${role} -q`),
  );
  await lab.tsctl(['context', 'create', user, '--invitation', '-'], { input: invitation });
  return (await poll('the link', () => tsctl('dashboard --gateway --no-open', user))).trim();
}

async function deploy(script: string): Promise<void> {
  const { page } = alice;
  await page.getByRole('textbox', { name: 'Compose file' }).click();
  await page.keyboard.press('Control+a');
  await page.keyboard.insertText(composeFile(script));
  await see(alice, 'Valid, 1 service');
  await alice.audit();
  await button(alice, 'Show the plan').click();
  await button(alice, 'Apply this plan').waitFor();
  await alice.audit();
}

test.before('three managers with a gateway, and a browser', async () => {
  lab = await Lab.up('dashboard', 3, 3);
  await lab.setHeartbeat('long');
  const { index } = loadLab(labsRoot, lab.name);
  addressOf = (host) => hostAddress(index, hostNumber(host, 3));
  await poll('the gateway', () =>
    tsctl(`cluster update --gateway-port 7443 --gateway-route ${name}`),
  );
  await once(balancer.listen(0, '127.0.0.1'), 'listening');
  const { port } = balancer.address() as AddressInfo;
  browser = await launchBrowser(chromiumPath, [
    `--host-resolver-rules=MAP ${name} 127.0.0.1:${port}`,
  ]);
  await poll('the route', () =>
    lab.exec('host2', [
      'curl',
      '-fk',
      '--noproxy',
      '*',
      '-m',
      '5',
      '-H',
      'Accept: text/html',
      '--resolve',
      `${name}:443:${addressOf('host2')}`,
      `https://${name}/`,
    ]),
  );
});

registerLabCleanup(
  test,
  () => lab,
  async () => await browser?.close(),
);

test.afterEach.always(async (t) => {
  if (!t.passed) t.log(await alice.page.locator('body').innerText(), alice.problems);
});

test.serial('a user logs in, and deploys a Compose file through its plan', async (t) => {
  alice = await Tab.open(browser, await linkFor('alice', 'admin'));
  await see(alice, 'Nothing runs here yet');
  t.is(alice.page.url(), `https://${name}/`);
  await alice.audit();
  await alice.page.getByRole('link', { name: 'Deploy a stack' }).click();
  await alice.page.getByLabel('Stack name').fill('shop');
  await deploy(serving);
  await see(alice, '3 affected');
  t.is(await tsctl('service ls -q'), '');
  await button(alice, 'Apply this plan').click();
  await see(alice, 'Revision 1 is deployed');
  await alice.audit();
  t.is((await lab.runningOf('shop_web')).length, 3);
  t.deepEqual(alice.problems.splice(0), []);
});

test.serial('a broken file shows its cause, and is rolled back', async (t) => {
  await alice.page.getByRole('link', { name: 'Edit the file' }).click();
  await deploy('echo cannot reach the database; exit 3');
  await button(alice, 'Apply this plan').click();
  await alice.page
    .getByText('Revision 2 failed, and was rolled back')
    .waitFor({ timeout: 120_000 });
  await see(alice, /exit \(3\)/);
  await see(alice, 'cannot reach the database');
  await alice.audit();
  await lab.awaitRunning('shop_web', 3);
  t.deepEqual(alice.problems.splice(0), []);
});

test.serial('the logs follow, and include the task that failed', async (t) => {
  const { page } = alice;
  await alice.visit('/logs?stack=shop');
  const newest = async (): Promise<string> => page.locator('.log-line').last().innerText();
  await see(alice, '<b>order</b>');
  const before = await newest();
  await poll('a new line', async () => (await newest()) !== before);
  await alice.audit();
  await page.getByRole('searchbox', { name: 'Search the logs' }).fill('database');
  await poll(
    'only the match',
    async () => !(await page.getByRole('log').innerText()).includes('order'),
  );
  t.regex(await newest(), /cannot reach the database/);
  t.deepEqual(alice.problems.splice(0), []);
});

test.serial('what is typed in a terminal runs in the task', async (t) => {
  const { page } = alice;
  const id = (await tsctl('service ps -q --filter desired-state=running shop_web')).split('\n')[0];
  await alice.visit(`/tasks/${id}/terminal`);
  await page.getByText('Connected', { exact: true }).waitFor();
  await page.keyboard.type('echo answer-$((6*7)) | tee /typed\n');
  await page.frameLocator('iframe').getByText('answer-42').waitFor();
  await alice.audit();
  t.is(await tsctl(`exec ${id} cat /typed`), 'answer-42\n');
  await page.keyboard.type('exit 5\n');
  await see(alice, 'Exited with 5');
  t.deepEqual(alice.problems.splice(0), []);
});

test.serial('a viewer can change nothing, and is logged out when removed', async (t) => {
  const link = (await linkFor('victor', 'viewer')).replace(name, `${addressOf('host3')}:7443`);
  const victor = await Tab.open(browser, link);
  await victor.settled();
  for (const [path, labels] of [
    ['/services/shop_web', ['Scale', 'Restart', 'Logs']],
    ['/nodes/host2', ['Drain', 'Cordon']],
    ['/stacks', ['Deploy']],
  ] as const) {
    await victor.visit(path);
    await victor.page
      .getByText(/needs the role/)
      .first()
      .waitFor({ state: 'attached' });
    for (const label of labels)
      await victor.page.getByRole('button', { name: label, disabled: true }).first().waitFor();
    await victor.audit();
  }
  // The managers refuse what a changed page would send.
  const { code } = await victor.page.evaluate<{ code: string }>(`new Promise((resolve) => {
    const text = (number, value) => [number << 3 | 2, value.length, ...new TextEncoder().encode(value)];
    const socket = new WebSocket('wss://' + location.host + '/session/socket');
    socket.onopen = () => socket.send(Uint8Array.from(text(2, localStorage.getItem('tessera-proof'))));
    socket.onmessage = async ({ data }) => {
      if (data.size > 0) return resolve({ code: /[A-Z_]{5,}/.exec(await data.text())?.[0] });
      socket.send(Uint8Array.of(8, 1, ...text(3, 'RemoveStack'), 34, 6, ...text(1, 'shop'), 40, 1));
    };
  })`);
  t.is(code, 'PERMISSION_DENIED');
  await tsctl('user rm victor');
  const removedAt = performance.now();
  await victor.page.getByRole('heading', { name: 'Log in' }).waitFor();
  t.log(`logged out ${Math.round(performance.now() - removedAt)} ms after 'tsctl user rm' ended`);
  t.notRegex(await victor.page.locator('body').innerText(), /shop/);
  t.deepEqual(victor.problems, []);
});

test.serial('tsctl serves the dashboard of a lab', async (t) => {
  const command = spawn(tsctlPath, ['dashboard', '--no-open'], {
    env: { ...process.env, ...lab.env() },
  });
  t.teardown(() => command.kill());
  const [link] = (await once(command.stdout, 'data')) as [Buffer];
  const root = await Tab.open(browser, link.toString().trim());
  await see(root, 'of 3 ready');
  await button(root, 'Log out').click();
  t.deepEqual(await once(command, 'exit'), [0, null]);
});

test.serial('a node is drained', async (t) => {
  await alice.visit('/nodes/host3');
  await button(alice, 'Drain').click();
  await see(alice, 'tsctl node drain host3');
  await alice.settled();
  await alice.audit();
  await button(alice, 'Drain').click();
  await button(alice, 'Uncordon').waitFor();
  await lab.awaitRunning('shop_web', 3, { hosts: ['host1', 'host2'] });
  t.deepEqual(alice.problems.splice(0), []);
});

test.serial('the page and its session outlast the leader', async (t) => {
  const { page } = alice;
  const leader = await poll('a leader', async () => {
    const rows = await tsctl('node ls --format {{.Hostname}}:{{.ManagerStatus}}');
    return /^(host\d):Leader/m.exec(rows)?.[1];
  });
  const others = lab.hosts.filter((host) => host !== leader);
  await page.goto('about:blank');
  entryHost = leader === 'host2' ? 'host1' : 'host2';
  for (const client of connections) client.destroy();
  await lab.setHeartbeat('default');
  await alice.visit('/nodes');
  await page.evaluate('window.isSamePage = true');
  new LabFaults(lab).cutPower(leader);
  await page
    .getByText(/unreachable|down/i)
    .first()
    .waitFor({ timeout: 120_000 });
  await page.getByRole('link', { name: 'Services', exact: true }).click();
  await page.getByRole('link', { name: 'shop_web' }).click();
  await button(alice, 'Scale').click();
  await page.getByLabel('Replicas').fill('4');
  await page.keyboard.press('Enter');
  await lab.awaitRunning('shop_web', 4, { hosts: others });
  t.true(await page.evaluate('window.isSamePage'));
  // The browser itself reports an attempt that a proxy has passed to the lost manager.
  t.deepEqual(
    alice.problems.filter((one) => !one.includes('WebSocket connection to')),
    [],
  );

  const records = JSON.parse(
    await tsctl('audit --user alice --format json', 'alice'),
  ) as AuditRecord[];
  const methods = new Set(records.map(({ method }) => method));
  for (const method of ['AcceptLoginLink', 'ApplyPlan', 'Exec', 'UpdateNode', 'UpdateService'])
    t.true(methods.has(method), method);
});
