import test from 'ava';
import { HostSettings, InfoResponse, LeaveResponse, LocalService } from '#proto';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

const daemonIn = (networkNamespace: string | undefined): FakeDaemon =>
  new FakeDaemon()
    .on(LocalService.info, () =>
      InfoResponse.create(
        networkNamespace === undefined ? {} : { host: HostSettings.create({ networkNamespace }) },
      ),
    )
    .on(LocalService.leave, () => LeaveResponse.create());

const leaves = (daemon: FakeDaemon): number =>
  daemon.requests.filter(({ path }) => path.endsWith('/Leave')).length;

test('leave --purge changes nothing if tesserad runs elsewhere, e.g. in a lab, or is too old', async (t) => {
  for (const [namespace, reason] of [
    ['net:[1]', /another network namespace/],
    [undefined, /too old/],
  ] as const) {
    const daemon = daemonIn(namespace);
    const { code, err } = await tsctl(daemon, ['leave', '--purge']);
    t.not(code, 0);
    t.regex(err, reason);
    t.is(leaves(daemon), 0);
  }
});

test('leave --volumes requires --purge', async (t) => {
  const daemon = daemonIn('net:[1]');
  const { code, err } = await tsctl(daemon, ['leave', '--volumes']);
  t.is(code, 2);
  t.regex(err, /--volumes requires --purge/);
  t.is(leaves(daemon), 0);
});
