import test from 'ava';
import { ClusterError, withRemedy, withoutRemedy } from '#lib';

test('the remedy of an error can be dropped, and a message without one stays whole', (t) => {
  const error = withRemedy('STALE_VERSION', 'a: b has changed', 'read it: again', { version: '2' });
  t.is(error.message, 'a: b has changed: read it: again');
  t.deepEqual(error.details, { version: '2', remedy: 'read it: again' });
  t.is(withoutRemedy(error), 'a: b has changed');
  t.is(withoutRemedy(new ClusterError(error.code, error.message)), error.message);
  t.is(withoutRemedy(new ClusterError(error.code, 'a: b has…', error)), 'a: b has…');
});
