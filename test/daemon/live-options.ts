import test from 'ava';
import { LiveOptions } from '#daemon/options/live-options';

test('a reload applies what a running daemon can change, and lists what needs a restart', (t) => {
  const live = new LiveOptions({ hostname: 'flag' }, { 'log-level': 'info' }, {});
  const { current } = live;
  const { proxy } = current;
  const file = {
    'log-level': 'debug',
    'https-proxy': 'http://proxy:3128',
    'allow-device': '/dev/fuse',
    hostname: 'file',
    'data-dir': '/srv/tessera',
  };
  t.deepEqual(live.reload(file), {
    applied: ['log-level', 'allow-device', 'https-proxy'],
    needRestart: ['data-dir'],
  });
  t.is(current.logLevel, 'debug');
  t.is(proxy.https, 'http://proxy:3128');
  t.deepEqual(current.allowedDevices, ['/dev/fuse']);
  t.is(current.hostname, 'flag', 'flags take precedence');
  t.is(current.dataDirectory, '/var/lib/tessera');
  // Until the restart.
  t.deepEqual(live.reload(file), { applied: [], needRestart: ['data-dir'] });
  t.deepEqual(live.reload({}).needRestart, []);
  t.is(proxy.https, '');
});

test('an invalid option changes nothing', (t) => {
  const live = new LiveOptions({}, {}, {});
  t.throws(() => live.reload({ 'log-level': 'debug', 'task-subnet': 'x' }), {
    message: /--task-subnet/,
  });
  t.is(live.current.logLevel, 'info');
});
