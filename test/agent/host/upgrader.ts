import { createHash } from 'node:crypto';
import test from 'ava';
import { UpgradeMethod, UpgradePackage } from '#proto';
import { Upgrader } from '#agent';
import type { InstallResult, PackageFields, PackageHost } from '#agent/host/upgrade/upgrader';
import { upgradeMethod } from '#agent/host/upgrade/upgrade-method';
import { VirtualClock } from '#test/_support/virtual-clock';

const content = Buffer.from('the content of the package');

class FakePackageHost implements PackageHost {
  way: UpgradeMethod = UpgradeMethod.PACKAGE;
  present: PackageFields = { name: 'tessera', version: '0.2.0+9.gabc', architecture: 'amd64' };
  end: InstallResult | undefined;
  isActive = false;
  readonly calls: string[] = [];

  method = (): UpgradeMethod => this.way;

  async receive(chunks: AsyncIterable<Uint8Array>) {
    const hash = createHash('sha256');
    let sizeBytes = 0;
    for await (const chunk of chunks) {
      hash.update(chunk);
      sizeBytes += chunk.length;
    }
    this.calls.push('receive');
    return { sizeBytes, digest: hash.digest() };
  }

  fields = () => Promise.resolve(this.present);
  architecture = () => Promise.resolve('amd64');
  isInstalling = () => Promise.resolve(this.isActive);
  install = () => Promise.resolve(void this.calls.push('install'));
  result = () => Promise.resolve(this.end);
  discard = () => Promise.resolve(void this.calls.push('discard'));
}

const aPackage = (init: Partial<UpgradePackage> = {}): UpgradePackage =>
  UpgradePackage.create({
    version: '0.2.0+9.gabc',
    sizeBytes: content.length,
    digest: createHash('sha256').update(content).digest(),
    ...init,
  });

async function* chunks(bytes: Buffer = content) {
  for (let at = 0; at < bytes.length; at += 5)
    yield await Promise.resolve(bytes.subarray(at, at + 5));
}

async function attempt(
  host: FakePackageHost,
  given: Partial<UpgradePackage> = {},
  bytes: Buffer = content,
): Promise<string> {
  const clock = new VirtualClock();
  const upgrader = new Upgrader(host, clock, '0.2.0+8.gfff');
  const installed = upgrader.install(aPackage(given), chunks(bytes), (status) =>
    Promise.resolve(void host.calls.push(status)),
  );
  return clock.resolve(
    installed.then(
      () => 'done',
      (error: unknown) => (error as Error).message,
    ),
    1_000_000,
  );
}

test('a package is installed after it is complete and verified', async (t) => {
  const host = new FakePackageHost();
  host.end = { exitCode: 0, output: '' };
  t.regex(await attempt(host), /was not restarted: run 'systemctl restart tesserad'/);
  t.deepEqual(host.calls, ['receive', 'installing', 'install']);
});

test('a package that is damaged, older, or for another program or architecture is not installed', async (t) => {
  const cases: readonly (readonly [
    RegExp,
    Partial<PackageFields>,
    Partial<UpgradePackage>,
    Buffer?,
  ])[] = [
    [/damaged/, {}, {}, Buffer.from('the content of the Package')],
    [/damaged/, {}, {}, content.subarray(1)],
    [/not a package of Tessera/, { name: 'bash' }, {}],
    [/is for arm64, and this node is amd64/, { architecture: 'arm64' }, {}],
    [/has version 9, not/, { version: '9' }, {}],
    [/is older than version/, { version: '0.1.0' }, { version: '0.1.0' }],
  ];
  for (const [message, fields, given, bytes] of cases) {
    const host = new FakePackageHost();
    host.present = { ...host.present, ...fields };
    t.regex(await attempt(host, given, bytes), message);
    t.deepEqual(host.calls, ['receive', 'discard'], message.source);
  }
});

test('an older package is installed only if that is requested', async (t) => {
  const host = new FakePackageHost();
  host.present = { ...host.present, version: '0.1.0' };
  host.end = { exitCode: 0, output: '' };
  await attempt(host, { version: '0.1.0', allowsOlder: true });
  t.true(host.calls.includes('install'));
});

test('package manager errors are reported', async (t) => {
  const host = new FakePackageHost();
  const output =
    'Reading package lists...\nE: Unable to correct problems, you have held broken packages.\n';
  host.end = { exitCode: 100, output };
  t.is(
    await attempt(host),
    'the package manager reports: E: Unable to correct problems, you have held broken packages',
  );
});

test('nothing is received while an installation runs, or on a node that does not accept packages', async (t) => {
  const busy = new FakePackageHost();
  busy.isActive = true;
  t.regex(await attempt(busy), /already being installed/);
  const closed = new FakePackageHost();
  closed.way = UpgradeMethod.NOT_ALLOWED;
  t.regex(await attempt(closed), /does not accept packages/);
  t.deepEqual([...busy.calls, ...closed.calls], []);
});

test('how a node is upgraded depends on where tesserad runs', (t) => {
  const packaged = {
    program: '/usr/lib/tessera/tesserad/main.js',
    isService: true,
    isLab: false,
    allowsUpgrades: true,
  };
  t.is(upgradeMethod(packaged), UpgradeMethod.PACKAGE);
  t.is(upgradeMethod({ ...packaged, allowsUpgrades: false }), UpgradeMethod.NOT_ALLOWED);
  t.is(upgradeMethod({ ...packaged, isService: false }), UpgradeMethod.NO_SERVICE);
  t.is(upgradeMethod({ ...packaged, isLab: true }), UpgradeMethod.LAB);
  const npm = '/usr/local/lib/node_modules/tessera/build/tesserad/main.js';
  t.is(upgradeMethod({ ...packaged, program: npm }), UpgradeMethod.NPM);
  const source = '/srv/tessera/build/tesserad/main.js';
  t.is(upgradeMethod({ ...packaged, program: source }), UpgradeMethod.SOURCE);
});
