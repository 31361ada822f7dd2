import test from 'ava';
import { Shims } from '#agent/runtime/containerd/shims';

function withEnded(...ids: readonly string[]): Shims {
  const shims = new Shims();
  for (const id of ids) {
    shims.created(id);
    shims.started(id, 7);
    shims.ended(id, 1_000);
  }
  return shims;
}

test('a shim is idle when the only container of its task has exited', (t) => {
  const shims = new Shims();
  shims.created('abc.main');
  t.is(shims.takeIdle('abc.main'), undefined, 'created');
  shims.started('abc.main', 7);
  t.is(shims.takeIdle('abc.main'), undefined, 'running');
  shims.ended('abc.main', 1_000);
  t.is(shims.takeIdle('abc.main'), 7);
  shims.removed('abc.main');
  t.is(shims.takeIdle('abc.main'), undefined, 'removed');
});

test('a shim is not idle while its task has another container in any state', (t) => {
  const shims = withEnded('abc.init');
  shims.created('abc.main');
  t.is(shims.takeIdle('abc.init'), undefined);
  shims.started('abc.main', 7);
  t.is(shims.takeIdle('abc.init'), undefined);
  shims.ended('abc.main', 1_000);
  t.is(shims.takeIdle('abc.init'), undefined);
  shims.removed('abc.init');
  t.is(shims.takeIdle('abc.main'), 7);
  t.is(withEnded('abc.main', 'abcd.main').takeIdle('abc.main'), 7, 'another task is no matter');
});

test('a restarted container does not count as exited, and the shim of an adopted container is unknown', (t) => {
  const shims = withEnded('abc.main');
  shims.started('abc.main', 8);
  t.is(shims.takeIdle('abc.main'), undefined);
  shims.ended('abc.main', 1_000);
  t.is(shims.takeIdle('abc.main'), 8);
  shims.created('abc.main');
  t.is(shims.takeIdle('abc.main'), 8, 'being listed changes nothing');
  const later = new Shims();
  later.created('abc.main');
  later.ended('abc.main', 1_000);
  t.is(later.takeIdle('abc.main'), undefined);
  later.ended('nobody.main', 1_000);
  t.is(later.takeIdle('nobody.main'), undefined);
});

test('after its shim was terminated, a container’s second exit is a duplicate', (t) => {
  const shims = withEnded('abc.main', 'def.main');
  t.false(shims.isDuplicateExit('abc.main', 1_000));
  t.false(shims.isDuplicateExit('abc.main', 1_234), 'nobody was asked yet');
  shims.takeIdle('abc.main');
  t.false(shims.isDuplicateExit('abc.main', 1_000), 'its own exit, reported again');
  t.true(shims.isDuplicateExit('abc.main', 1_234));
  shims.removed('abc.main');
  t.true(shims.isDuplicateExit('abc.main', 1_234));
  t.false(shims.isDuplicateExit('def.main', 1_234));
  shims.created('abc.main');
  t.false(shims.isDuplicateExit('abc.main', 1_234), 'recreated');
});

test('old terminated shims are forgotten', (t) => {
  const shims = new Shims();
  for (let i = 0; i <= 256; i++) {
    shims.started(`t${i}.main`, i + 1);
    shims.ended(`t${i}.main`, 1_000);
    shims.takeIdle(`t${i}.main`);
  }
  t.false(shims.isDuplicateExit('t0.main', 1_234));
  t.true(shims.isDuplicateExit('t1.main', 1_234));
});
