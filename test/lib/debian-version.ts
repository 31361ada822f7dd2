import { spawnSync } from 'node:child_process';
import test from 'ava';
import fc from 'fast-check';
import { compareDebianVersions } from '#lib';

test('build versions sort in order', (t) => {
  const ordered = [
    '0.1.0~rc1',
    '0.1.0',
    '0.1.0+9.gfffffff',
    '0.1.0+743.g3369cbb',
    '0.1.0+743.g3369cbb.dirty',
    '0.1.0+1000.g0000000',
    '0.2.0',
    '0.10.0',
  ];
  for (const [i, version] of ordered.entries())
    for (const [j, other] of ordered.entries())
      t.is(
        Math.sign(compareDebianVersions(version, other)),
        Math.sign(i - j),
        `${version} ${other}`,
      );
});

test('the order matches dpkg', (t) => {
  const word = fc.constantFrom('0', '1', '10', '01', '.', '+', '~', 'g', 'a', 'Z', 'rc');
  const version = fc.array(word, { maxLength: 6 }).map((words) => `1${words.join('')}`);
  const isOlder = (a: string, b: string): boolean =>
    spawnSync('dpkg', ['--compare-versions', a, 'lt', b]).status === 0;
  fc.assert(
    fc.property(version, version, (a, b) => compareDebianVersions(a, b) < 0 === isOlder(a, b)),
    { numRuns: 100 },
  );
  t.pass();
});
