/** What tsctl does differently on Windows and macOS, as far as Linux can show it. */
import { posix, win32 } from 'node:path';
import test from 'ava';
import fc from 'fast-check';
import { isPlainName } from '#archive/tar/root-folder-io';
import { parseSide } from '#cli/exec/copy-argument';
import { splitAtTop } from '#cli/exec/local-files-io';
import { configFolder, helmRepositoriesFile, withHome } from '#cli/platform';
import { addByteMethods, clientEngines, isSupportedNode } from '#packaging/older-node';
import { absolutePath, projectPath } from '#spec/compose/load/local-paths';
import semver from 'semver';

test('contexts are in the folder that is usual on each system', (t) => {
  const appData = { APPDATA: 'C:\\Users\\al\\AppData\\Roaming' };
  t.is(configFolder('win32', appData, 'C:\\Users\\al'), `${appData.APPDATA}\\tessera`);
  t.is(configFolder('win32', { ...appData, XDG_CONFIG_HOME: 'D:\\x' }, 'C:\\'), 'D:\\x\\tessera');
  t.is(configFolder('darwin', appData, '/Users/al'), '/Users/al/.config/tessera');
  t.is(configFolder('linux', { XDG_CONFIG_HOME: '/x' }, '/root'), '/x/tessera');
  t.deepEqual(withHome('win32', {}, 'C:\\Users\\al'), { HOME: 'C:\\Users\\al' });
  t.deepEqual(withHome('linux', {}, '/root'), {});
});

test('cp takes a drive for a local path on Windows, and for a task elsewhere', (t) => {
  for (const path of ['C:\\site', 'c:/site', '\\\\server\\share\\a:b'])
    t.deepEqual(parseSide(path, 'win32'), { kind: 'local', path });
  t.like(parseSide('c:/site', 'darwin'), { kind: 'task', ref: 'c' });
  t.like(parseSide('web.1:/site', 'win32'), { kind: 'task', ref: 'web.1' });
  t.deepEqual(splitAtTop('C:\\a\\site\\.', win32), { top: 'C:\\', below: '/a/site/.' });
  t.deepEqual(splitAtTop('\\\\host\\share\\a\\', win32), {
    top: '\\\\host\\share\\',
    below: '/a/',
  });
  t.deepEqual(splitAtTop('/a\\b/.', posix), { top: '/', below: '/a\\b/.' });
});

test("a task's file name that Windows would read as a path or a device is refused there", (t) => {
  for (const name of ['..\\x', 'C:x', 'a:stream', '.. ', 'x.', 'NUL', 'com1.txt'])
    t.deepEqual([isPlainName(name, 'win32'), isPlainName(name, 'darwin')], [false, true], name);
  for (const name of ['.env', 'console.log', 'a b.txt']) t.true(isPlainName(name, 'win32'), name);
});

test('a checkout on Windows names the paths of a Compose file as one on Linux does', (t) => {
  const written = (paths: typeof posix, home: string, given: string): readonly string[] => {
    const [folder, localPaths] = [paths.join(home, 'src', 'shop'), new Map<string, string>()];
    const found = absolutePath(given, { folder, home, localPaths }, paths);
    const inside = paths.join(found, 'a', 'b');
    return [found, inside].map((path) => projectPath(path, folder, localPaths, paths));
  };
  for (const given of ['./db/data', '../media/x', '~/.app/x']) {
    t.deepEqual(written(win32, 'C:\\Users\\al', given), [given, `${given}/a/b`]);
    t.deepEqual(written(posix, '/Users/al', given), [given, `${given}/a/b`]);
  }
  t.is(written(win32, 'C:\\Users\\al', '.\\db\\data')[0], './db/data');
  t.is(absolutePath('/var/log/', { folder: 'C:\\shop', home: undefined }, win32), '/var/log');
});

test('the check of the Node.js version agrees with the range in package.json', (t) => {
  for (const version of ['20.20.2', '22.20.0', '22.21.0', '23.11.0', '24.4.1', '24.5.0', '26.0.0'])
    t.is(isSupportedNode(version), semver.satisfies(version, clientEngines), version);
});

test('the methods for older Node.js versions behave like the built-in ones', (t) => {
  const own = { prototype: {} } as unknown as typeof Uint8Array;
  addByteMethods(own);
  const outcome = (work: () => unknown): unknown => {
    try {
      return work();
    } catch (error) {
      return (error as Error).name;
    }
  };
  const texts = fc.string({ unit: fc.constantFrom(...'aF09+/-_= \n'.split('')), maxLength: 9 });
  const options = fc.record({
    alphabet: fc.constantFrom('base64' as const, 'base64url' as const),
    omitPadding: fc.boolean(),
  });
  const results = (type: typeof Uint8Array, bytes: Uint8Array, text: string, given: object) => [
    type.prototype.toHex.call(bytes.subarray(1)),
    type.prototype.toBase64.call(bytes),
    type.prototype.toBase64.call(bytes, given),
    outcome(() => type.fromHex(text)),
    outcome(() => type.fromBase64(text, given)),
  ];
  for (const input of fc.sample(fc.tuple(fc.uint8Array(), texts, options), {
    seed: 1,
    numRuns: 2_000,
  }))
    t.deepEqual(results(own, ...input), results(Uint8Array, ...input), JSON.stringify(input));
});

test("Helm's repositories are looked for where Helm keeps them on each system", (t) => {
  const env = { HOME: '/Users/al', APPDATA: 'C:\\Roaming' };
  t.is(helmRepositoriesFile('win32', env), 'C:\\Roaming\\helm\\repositories.yaml');
  t.is(helmRepositoriesFile('darwin', env), '/Users/al/Library/Preferences/helm/repositories.yaml');
  t.is(helmRepositoriesFile('linux', env), '/Users/al/.config/helm/repositories.yaml');
});
