import test from 'ava';
import {
  ControlService,
  RemoveServiceResponse,
  Service,
  WatchEvent,
  WatchEventKind,
  WatchResponse,
} from '#proto';
import { ClusterError } from '#lib';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

const event = (kind: WatchEventKind): WatchResponse =>
  WatchResponse.create({
    version: 2,
    events: [
      WatchEvent.create({
        kind,
        object: { kind: 'service', service: Service.create({ id: 's1', isRemoving: true }) },
      }),
    ],
  });

/** Each call of Watch gets the next of `answers`. */
function removing(...answers: readonly (readonly WatchResponse[] | ClusterError)[]) {
  let calls = 0;
  return new FakeDaemon()
    .on(ControlService.removeService, () => RemoveServiceResponse.create({ id: 's1' }))
    .on(ControlService.watch, () => {
      const answer = answers[Math.min(calls++, answers.length - 1)] ?? [];
      if (answer instanceof ClusterError) throw answer;
      return answer;
    });
}

const watches = (daemon: FakeDaemon): number =>
  daemon.requests.filter(({ path }) => path.endsWith('/Watch')).length;

test('service rm returns when the service has been removed, even if a manager is lost in the meantime', async (t) => {
  const daemon = removing(
    [event(WatchEventKind.CREATE)],
    new ClusterError('UNAVAILABLE', 'the manager went away'),
    [event(WatchEventKind.CREATE), event(WatchEventKind.REMOVE)],
  );
  const { code, out, err } = await tsctl(daemon, ['service', 'rm', 'web']);
  t.deepEqual([code, out, err], [0, 'web\n', '']);
  t.is(watches(daemon), 3);
});

test('service rm --detach does not wait', async (t) => {
  const daemon = removing([]);
  const { code, out } = await tsctl(daemon, ['service', 'rm', '--detach', 'web']);
  t.deepEqual([code, out, watches(daemon)], [0, 'web\n', 0]);
});

test('after Ctrl-C the removal continues', async (t) => {
  const interrupt = new AbortController();
  const daemon = removing([event(WatchEventKind.CREATE)]).on(ControlService.watch, () => {
    interrupt.abort(new Error('SIGINT'));
    return [event(WatchEventKind.CREATE)];
  });
  const args = ['service', 'rm', 'web'];
  const { code, out, err } = await tsctl(daemon, args, { signal: interrupt.signal });
  t.deepEqual([code, err], [0, '']);
  t.regex(out, /^web\n\nThe removal continues in the background\.\nUse 'tsctl service ls' to /);
});

test('a slow removal shows on a terminal what it is waiting for', async (t) => {
  const daemon = removing([event(WatchEventKind.CREATE)]);
  const args = ['service', 'rm', '--timeout', '5s', 'web'];
  const { err } = await tsctl(daemon, args, { isTty: true });
  const [first] = err.split('\n');
  t.is(
    first,
    'Waiting: tasks of web are still stopping. Press Ctrl-C to continue in the background.',
  );
});

test('service rm --timeout names the services whose tasks are still stopping', async (t) => {
  const daemon = removing([event(WatchEventKind.CREATE)]);
  const { code, err } = await tsctl(daemon, ['service', 'rm', '--timeout', '5s', 'web']);
  t.is(code, 1);
  t.is(
    err,
    'tsctl: timed out after 5s, continuing in the background: tasks of web are still stopping\n',
  );
});
