import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { openerOf, snapFolder } from '#cli/dashboard/browser-io';
import { ClusterError } from '#lib';
import { ControlService, WhoAmIResponse } from '#proto';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { poll } from '#test/_support/poll';

const url = 'https://tessera.example.com/#login=secret';
const aDaemon = (): FakeDaemon =>
  new FakeDaemon()
    .on(ControlService.whoAmI, () => WhoAmIResponse.create({ name: 'alice' }))
    .on(ControlService.createLoginLink, () => ({
      url,
      expiresAtMs: 0,
      hasClusterCertificate: false,
    }));

test('the browser gets the link in a private file, and not as an argument', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-browser-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const [program, seen] = [join(folder, 'browser'), join(folder, 'arguments')];
  writeFileSync(program, `#!/bin/sh\necho "$@" >${seen}\n`, { mode: 0o755 });
  const env = { BROWSER: program, XDG_CONFIG_HOME: folder };
  const { code, out, err } = await tsctl(aDaemon(), ['dashboard', '--gateway'], { env });
  t.deepEqual([code, out], [0, `${url}\n`]);
  t.regex(err, /^This link logs one browser in as alice/);
  const file = await poll('the browser', () => readFileSync(seen, 'utf8').trim() || undefined);
  t.is(statSync(file).mode & 0o777, 0o600);
  t.true(readFileSync(file, 'utf8').includes(`url=${url}"`));
});

test('no browser is started without a desktop', (t) => {
  t.is(openerOf('linux', {}), undefined);
  t.is(openerOf('darwin', { SSH_CONNECTION: '192.0.2.1 1 192.0.2.2 22' }), undefined);
  t.is(openerOf('linux', { WAYLAND_DISPLAY: 'wayland-0' }), 'xdg-open');
});

test('what the page could not work with fails in the terminal, before there is a link', async (t) => {
  const refusing = aDaemon().on(ControlService.watchSummary, () => {
    throw new ClusterError('PERMISSION_DENIED', 'user alice has no role');
  });
  for (const [daemon, flags, exitCode, message] of [
    [aDaemon(), [], 1, /the managers are too old for the dashboard: update tesserad/],
    [refusing, [], 1, /alice has no role/],
    [aDaemon(), ['--port', '70000'], 2, /use a number from 1 to 65535/],
    [aDaemon(), ['--gateway', '--port', '80'], 2, /cannot be used with/],
  ] as const) {
    const { code, out, err } = await tsctl(daemon, ['dashboard', ...flags]);
    t.deepEqual([code, out], [exitCode, '']);
    t.regex(err, message);
  }
});

test('a browser that is a snap gets the link in its own folder', (t) => {
  const home = mkdtempSync(join(tmpdir(), 'tessera-home-'));
  t.teardown(() => rmSync(home, { recursive: true }));
  writeFileSync(join(home, 'xdg-settings'), '#!/bin/sh\necho firefox_firefox.desktop\n', {
    mode: 0o755,
  });
  t.is(snapFolder({ PATH: home }, home), undefined);
  mkdirSync(join(home, 'snap/firefox/common'), { recursive: true });
  t.is(snapFolder({ PATH: home }, home), join(home, 'snap/firefox/common/tessera'));
  t.is(snapFolder({ PATH: home, BROWSER: '/usr/bin/lynx' }, home), undefined);
});
