import test from 'ava';
import type { ExecutionContext } from 'ava';
import { UsageError } from '#lib';
import { splitCommand } from '#spec/compose/syntax/command-words';
import { parseDevice } from '#spec/scalars/devices';
import { parseByteSize, parseDuration } from '#spec/compose/syntax/durations';
import { parseExtraHost } from '#spec/compose/syntax/extra-hosts';
import { parseFileMode } from '#spec/compose/syntax/file-modes';
import { parsePorts } from '#spec/scalars/ports';
import type { PortForm } from '#spec/scalars/ports';
import { parseVolume } from '#spec/scalars/volumes';
import type { VolumeForm } from '#spec/scalars/volumes';
import { goDuration } from '#spec/units';

function refuses(
  t: ExecutionContext,
  parse: (text: string) => unknown,
  cases: Readonly<Record<string, RegExp>>,
): void {
  for (const [text, message] of Object.entries(cases))
    t.throws(() => parse(text), { instanceOf: UsageError, message }, text);
}

const shownPort = ({ hostIp, published, target, protocol }: PortForm): string =>
  `${hostIp ?? ''}|${published ?? ''}|${target}|${protocol}`;

test('ports: address, published port, target and protocol', (t) => {
  const cases: Readonly<Record<string, readonly string[]>> = {
    '80': ['||80|tcp'],
    '8080:80': ['|8080|80|tcp'],
    '53:53/udp': ['|53|53|udp'],
    '53:53/UDP': ['|53|53|udp'],
    '127.0.0.1:8080:80': ['127.0.0.1|8080|80|tcp'],
    '127.0.0.1::80': ['127.0.0.1||80|tcp'],
    '::1:6000:6000': ['::1|6000|6000|tcp'],
    '[::1]:6001:6001': ['::1|6001|6001|tcp'],
    ':80': ['||80|tcp'],
    ':80:80': ['|80|80|tcp'],
    '8000-8002:80-82': ['|8000|80|tcp', '|8001|81|tcp', '|8002|82|tcp'],
    '80-81': ['||80|tcp', '||81|tcp'],
    '8000-9000:80': ['|8000-9000|80|tcp'],
    '8000-8000:80': ['|8000|80|tcp'],
  };
  for (const [text, expected] of Object.entries(cases))
    t.deepEqual(parsePorts(text).map(shownPort), expected, text);
});

test('ports: errors', (t) => {
  refuses(t, parsePorts, {
    '': /missing container port/,
    '80:': /missing container port/,
    'http:80': /'http' is not a port/,
    '80:65536': /'65536' is not a port/,
    '80:0': /port 0/,
    '80/tcp/udp': /unknown protocol/,
    '80:80/http': /use tcp, udp or sctp/,
    'localhost:80:80': /'localhost' is not an IP address/,
    '8000-8001:80-82': /different lengths/,
    '8000:80-82': /different lengths/,
    '82-80': /ends before it starts/,
  });
});

const shownVolume = (form: VolumeForm): string => {
  const { type, source = '', target, readOnly, noCopy, propagation, selinux } = form;
  const options = [readOnly && 'ro', noCopy && 'nocopy', propagation, selinux];
  return [type, source, target, ...options.filter(Boolean), ...form.unknownOptions].join(' ');
};

test('volumes: paths, names and options', (t) => {
  const cases: Readonly<Record<string, string>> = {
    '/data': 'volume  /data',
    '/data/': 'volume  /data',
    'db:/data': 'volume db /data',
    'db:/data/': 'volume db /data',
    './a:/b:ro': 'bind ./a /b ro',
    '/a:/b:rw': 'bind /a /b',
    '~/a:/b': 'bind ~/a /b',
    '../a:/': 'bind ../a /',
    'C:\\a:/b': 'bind C:\\a /b',
    'c:/a:/b:ro': 'bind c:/a /b ro',
    'v:/data:ro': 'volume v /data ro',
    'data/x:/y': 'volume data/x /y',
    'db:/data:nocopy,Z,rshared': 'volume db /data nocopy rshared Z',
    'db:/data:ro,cached': 'volume db /data ro cached',
  };
  for (const [text, expected] of Object.entries(cases))
    t.is(shownVolume(parseVolume(text)), expected, text);
  refuses(t, parseVolume, {
    '': /empty section/,
    ':/data': /empty section/,
    'a::b': /empty section/,
    '/a:/b:ro:x': /too many colons/,
  });
});

test('devices: paths, permissions and CDI names', (t) => {
  const cases: Readonly<Record<string, string>> = {
    '/dev/a': '/dev/a /dev/a rwm',
    '/dev/a:/dev/b': '/dev/a /dev/b rwm',
    '/dev/a:/dev/b:r': '/dev/a /dev/b r',
    '/dev/a:rw': '/dev/a /dev/a rw',
    '/dev/a::r': '/dev/a /dev/a r',
    'nvidia.com/gpu=all': 'nvidia.com/gpu=all nvidia.com/gpu=all rwm',
  };
  for (const [text, expected] of Object.entries(cases))
    t.is(Object.values(parseDevice(text)).join(' '), expected, text);
  refuses(t, parseDevice, {
    '': /use SOURCE/,
    ':/dev/b': /use SOURCE/,
    '/dev/a:/dev/b:x': /unknown permissions/,
    'a:b:r:w': /use SOURCE/,
  });
});

test('extra_hosts: both separators, IPv6 and the gateway', (t) => {
  const cases: Readonly<Record<string, string>> = {
    'db=10.0.0.5': 'db 10.0.0.5',
    'db:10.0.0.5': 'db 10.0.0.5',
    'db=::1': 'db ::1',
    'db:[::1]': 'db ::1',
    'db:::1': 'db ::1',
    'host.docker.internal:host-gateway': 'host.docker.internal host-gateway',
  };
  for (const [text, expected] of Object.entries(cases))
    t.is(Object.values(parseExtraHost(text)).join(' '), expected, text);
  refuses(t, parseExtraHost, {
    db: /use NAME=ADDRESS/,
    '=::1': /use NAME/,
    'a=b': /not an IP address/,
  });
});

test('durations have units', (t) => {
  const cases: Readonly<Record<string, readonly [ms: number, printed: string]>> = {
    '0': [0, '0s'],
    '0s': [0, '0s'],
    '10s': [10_000, '10s'],
    '1m30s': [90_000, '1m30s'],
    '90s': [90_000, '1m30s'],
    '1h5m30s20ms': [3_930_020, '1h5m30.02s'],
    '1h': [3_600_000, '1h0m0s'],
    '1.5h': [5_400_000, '1h30m0s'],
    '1d': [86_400_000, '24h0m0s'],
    '1w': [604_800_000, '168h0m0s'],
    '1500ms': [1500, '1.5s'],
    '500ms': [500, '500ms'],
    '1500us': [1.5, '1.5ms'],
    '10us': [0.01, '10µs'],
    '10ns': [0.000_01, '10ns'],
  };
  for (const [text, [ms, printed]] of Object.entries(cases)) {
    t.is(parseDuration(text), ms, text);
    t.is(goDuration(ms), printed, text);
  }
  refuses(t, parseDuration, {
    '10': /use 10s for seconds/,
    '': /not a duration/,
    '-1s': /not a duration/,
    '1x': /not a duration/,
    '9999999999h': /too long/,
  });
});

test('sizes are powers of 1024', (t) => {
  const cases: Readonly<Record<string, number>> = {
    '0': 0,
    '512': 512,
    '64m': 64 << 20,
    '64 MB': 64 << 20,
    '1.5GiB': 1.5 * 2 ** 30,
    '2k': 2048,
    '10b': 10,
    '-1': -1,
  };
  for (const [text, bytes] of Object.entries(cases)) t.is(parseByteSize(text), bytes, text);
  refuses(t, parseByteSize, {
    '': /not a size/,
    '-2': /not a size/,
    '5x': /not a size/,
    '0.5': /less than a byte: add a unit, e.g. 0\.5g/,
    '99999p': /not a size/,
  });
});

test('file modes: strings are octal', (t) => {
  t.is(parseFileMode(0o440), 0o440);
  for (const text of ['0440', '440', '0o440']) t.is(parseFileMode(text), 0o440, text);
  for (const mode of ['u+x', '0489', 0o10000, -1, 1.5])
    t.throws(() => parseFileMode(mode), { message: /not a file mode/ });
});

test('commands are split into words without a shell', (t) => {
  const cases: Readonly<Record<string, readonly [words: readonly string[], dropped?: string]>> = {
    '': [[]],
    'a  b\tc\n d': [['a', 'b', 'c', 'd']],
    'sh -c "a && b"': [['sh', '-c', 'a && b']],
    "a 'b \\n' ''": [['a', 'b \\n', '']],
    'a\\ b \\"c\\"': [['a b', '"c"']],
    'a\\tb': [['a\tb']],
    'a=$(id -u) b': [['a=$(id -u)', 'b']],
    'a `b c`': [['a', '`b c`']],
    'a && b': [['a'], '&& b'],
    'a;b': [['a'], ';b'],
    'a 2>err': [['a'], '2>err'],
    'a b>err': [['a', 'b'], '>err'],
    'a | b': [['a'], '| b'],
  };
  for (const [text, [words, dropped = '']] of Object.entries(cases))
    t.deepEqual(splitCommand(text), { words, dropped }, text);
  refuses(t, splitCommand, {
    'a (b)': /needs quotes/,
    'a )': /needs quotes/,
    'a "b': /missing closing "/,
    'a\\': /backslash/,
  });
});
