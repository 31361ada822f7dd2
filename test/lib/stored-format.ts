import test from 'ava';
import { requireKnownFormat } from '#lib';

test('stored data in a newer format is rejected with a clear error, older formats are accepted', (t) => {
  for (const stored of [{}, { format: 1 }, { format: 2 }, { format: 'jpeg' }, null, 'text'])
    t.notThrows(() => requireKnownFormat('keys.json', stored, 2));
  t.throws(() => requireKnownFormat('keys.json', { format: 3 }, 2), {
    code: 'NEWER_FORMAT',
    message:
      'keys.json was written by a newer version of Tessera: it has format 3, and this version supports format 2. Nothing was changed: switch back to the newer version',
  });
});
