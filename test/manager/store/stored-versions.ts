import test from 'ava';
import {
  awaitedVersions,
  neededVersions,
  repeatedParts,
  storeVersion,
} from '#manager/store/stored-versions';
import { listedVersions, storedParts } from '#test/_support/compatibility/stored-promises';

test('fields added in a cluster version are written only from that version on', (t) => {
  const parts = storedParts();
  const forgotten = [...listedVersions()]
    .filter(([part, version]) => (parts.get(part) ?? Infinity) < version)
    .map(([part, version]) => `'${part}': ${version},`);
  t.deepEqual(
    forgotten,
    [],
    'add these lines to neededVersions in manager/store/stored-versions.ts',
  );
});

test('the table names existing parts, and versions that this build supports', (t) => {
  const parts = storedParts();
  const versions = { ...neededVersions, ...awaitedVersions };
  const named = [...Object.keys(versions), ...repeatedParts];
  t.deepEqual(
    named.filter((part) => !parts.has(part)),
    [],
  );
  t.true(Object.values(versions).every((version) => version >= 1 && version <= storeVersion));
});
