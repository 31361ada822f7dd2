import test from 'ava';
import fc from 'fast-check';
import { MountKind, Protocol, PublishMode } from '#proto';
import { UsageError } from '#lib';
import { parseBytes, parseCpu } from '#spec/scalars/bytes';
import { parseDuration } from '#spec/scalars/duration';
import { parseInteger } from '#spec/scalars/integer';
import { parseEnvFile } from '#spec/service/syntax/env-file';
import { parseEnv, parseFields } from '#spec/scalars/key-value';
import { parseMount } from '#spec/service/syntax/mount';
import { parsePorts } from '#spec/service/syntax/port';
import { splitWords } from '#spec/service/syntax/shell-words';
import { parseSince } from '#cli/flags/since';
import { shortDuration } from '#spec/units';

const usage = { instanceOf: UsageError };

test('durations are sums of numbers with units', (t) => {
  const cases: readonly (readonly [string, number])[] = [
    ['10s', 10_000],
    ['1m30s', 90_000],
    ['1.5h', 5_400_000],
    ['500ms', 500],
    ['2d', 172_800_000],
    ['0', 0],
    ['0s', 0],
    ['1h2m3s4ms', 3_723_004],
  ];
  for (const [text, expected] of cases) t.is(parseDuration('--x', text), expected, text);
});

test('a duration without a unit or with a sign is an error that names it', (t) => {
  for (const text of ['10', '', '-5s', '5 s', 's', '1m30', '1x', '1e3s']) {
    const error = t.throws(() => parseDuration('--restart-delay', text), usage, text);
    t.is(error.message, `--restart-delay '${text}': use a duration, e.g. 10s, 1m30s or 500ms`);
  }
});

test('a duration above the maximum is an error that shows the maximum as users type it', (t) => {
  const error = t.throws(() => parseDuration('--timeout', '2h', 5_400_000), usage);
  t.is(error.message, "--timeout '2h': the maximum is 1h30m");
});

test('a formatted duration can be parsed again', (t) => {
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 400_000 }), (seconds) => {
      t.is(parseDuration('--x', shortDuration(seconds * 1000)), seconds * 1000);
    }),
    { numRuns: 200 },
  );
});

test('sizes are powers of 1024 in every spelling', (t) => {
  const cases: readonly (readonly [string, number])[] = [
    ['512', 512],
    ['64m', 64 << 20],
    ['64M', 64 << 20],
    ['64mb', 64 << 20],
    ['64MiB', 64 << 20],
    ['1GiB', 2 ** 30],
    ['1.5g', 1.5 * 2 ** 30],
    ['100b', 100],
    ['4k', 4096],
  ];
  for (const [text, expected] of cases) t.is(parseBytes('--x', text), expected, text);
  for (const text of ['', 'm', '-1m', '1x', '64 mm', '1e9', '99999999p'])
    t.throws(() => parseBytes('--limit-memory', text), usage, text);
});

test('any integer number of mebibytes can be formatted and parsed', (t) => {
  fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 32 }), fc.constantFrom('m', 'M', 'MiB'), (n, unit) =>
      t.is(parseBytes('--x', `${n}${unit}`), n * 2 ** 20),
    ),
    { numRuns: 100 },
  );
});

test('CPUs are decimal numbers with up to nine places', (t) => {
  t.is(parseCpu('--x', '0.5'), 500_000_000);
  t.is(parseCpu('--x', '2'), 2_000_000_000);
  t.is(parseCpu('--x', '.25'), 250_000_000);
  t.is(parseCpu('--x', '0.000000001'), 1);
  for (const text of ['', '-1', '1e3', '0.0000000001', 'x', '1,5'])
    t.throws(() => parseCpu('--limit-cpu', text), usage, text);
});

test('integers outside of the range are rejected', (t) => {
  t.is(parseInteger('--x', '0', 0), 0);
  for (const text of ['-1', '', '1.5', 'x', '1e3', '99999999999999999999'])
    t.throws(() => parseInteger('--replicas', text, 0), usage, text);
  t.is(
    t.throws(() => parseInteger('--replicas', '-1', 0, 100), usage).message,
    "--replicas '-1': use an integer, 0 to 100",
  );
});

test('the long form of --publish has all fields', (t) => {
  const [port] = parsePorts('-p', 'mode=host,published=8080,target=80,protocol=udp');
  t.like(port, {
    mode: PublishMode.HOST,
    publishedPort: 8080,
    targetPort: 80,
    protocol: Protocol.UDP,
  });
});

test('the short form of --publish can have an address, ranges and a protocol', (t) => {
  const shape = (text: string): readonly unknown[] =>
    parsePorts('-p', text).map((port) => [port.publishedPort, port.targetPort, port.hostIp]);
  t.deepEqual(shape('8080:80'), [[8080, 80, '']]);
  t.deepEqual(shape('80'), [[0, 80, '']]);
  t.deepEqual(shape('127.0.0.1:8080:80'), [[8080, 80, '127.0.0.1']]);
  t.deepEqual(shape('[::1]:8080:80/udp'), [[8080, 80, '::1']]);
  t.deepEqual(shape('8080-8082:80-82'), [
    [8080, 80, ''],
    [8081, 81, ''],
    [8082, 82, ''],
  ]);
  t.is(parsePorts('-p', '53:53/udp')[0]?.protocol, Protocol.UDP);
});

test('--publish takes the short forms that Compose files take', (t) => {
  const shape = (text: string): readonly string[] =>
    parsePorts('-p', text).map((one) => `${one.hostIp}|${one.publishedPort}|${one.targetPort}`);
  t.is(parsePorts('-p', '53:53/UDP')[0]?.protocol, Protocol.UDP);
  t.deepEqual(shape('0:80'), ['|0|80']);
  t.deepEqual(shape('::1:8080:80'), ['::1|8080|80']);
  t.deepEqual(shape('8080-8081:80'), ['|8080|80', '|8081|80']);
});

test('an invalid --publish is an error with the reason', (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['8080:', /use PUBLISHED:TARGET/],
    ['70000:80', /^--publish '70000:80': '70000' is not a port/],
    ['8080-8082:80-81', /the two ranges have different lengths/],
    ['8081-8080:81-80', /ends before it starts/],
    ['8080:80/icmp', /use tcp, udp or sctp/],
    ['mode=host,published=8080', /target is missing/],
    ['mode=all,target=80', /use one of ingress, host/],
    ['target=80,colour=red', /unknown field 'colour'/],
  ];
  for (const [text, message] of cases)
    t.regex(t.throws(() => parsePorts('--publish', text), usage).message, message, text);
});

test('--mount parses every type of mount', (t) => {
  t.like(parseMount('--mount', 'type=bind,src=/a,dst=/b,readonly'), {
    kind: MountKind.BIND,
    source: '/a',
    target: '/b',
    isReadOnly: true,
  });
  t.like(parseMount('--mount', 'source=data,target=/data'), {
    kind: MountKind.VOLUME,
    source: 'data',
  });
  t.like(parseMount('--mount', 'type=tmpfs,target=/tmp,tmpfs-size=64m,tmpfs-mode=1777'), {
    kind: MountKind.TMPFS,
    tmpfsSizeBytes: 64 << 20,
    tmpfsMode: 0o1777,
  });
  t.is(parseMount('--mount', 'type=bind,src=/a,dst=/b,ro=false').isReadOnly, false);
  t.is(parseMount('--mount', 'type=bind,"src=/a,b",dst=/b').source, '/a,b');
  t.true(parseMount('--mount', 'source=data,target=/data,existing').isExisting);
  t.true(parseMount('--mount', 'source=data,target=/data,volume-nocopy').isCopyDisabled);
  t.false(parseMount('--mount', 'source=data,target=/data').isCopyDisabled);
  for (const text of ['target=/data,existing', 'type=bind,src=/a,dst=/b,existing'])
    t.regex(
      t.throws(() => parseMount('--mount', text), usage).message,
      /existing requires a named volume$/,
    );
});

test('an invalid --mount is an error with the reason', (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['type=bind,dst=/b', /source is missing/],
    ['type=volume,src=x', /target is missing/],
    ['type=nfs,dst=/b', /use one of bind, volume, tmpfs/],
    ['type=tmpfs,src=/a,dst=/b', /source cannot be used with type=tmpfs/],
    ['type=tmpfs,dst=/b,tmpfs-mode=9', /octal/],
    ['type=bind,src=/a,dst=/b,volume-nocopy', /volume-nocopy requires type=volume$/],
    ['src=a,dst=/b,volume-driver=nfs', /'volume-driver' is not supported: create the volume first/],
    ['type=bind,src=/a,dst=/b,bind-nonrecursive', /'bind-nonrecursive' is not supported: /],
    ['dst=/b,tmpfs-size=1m', /require type=tmpfs/],
    ['dst=/b,speed=fast', /unknown field 'speed'/],
    ['dst=/b,source', /field 'source' has no value/],
    ['"dst=/b', /unclosed/],
  ];
  for (const [text, message] of cases)
    t.regex(t.throws(() => parseMount('--mount', text), usage).message, message, text);
});

test('fields can be quoted as in CSV', (t) => {
  t.deepEqual(parseFields('--x', 'a=1,"b=2,3",c,"d=""q"""'), [
    ['a', '1'],
    ['b', '2,3'],
    ['c', undefined],
    ['d', '"q"'],
  ]);
});

test('an environment variable without a value is read from the environment', (t) => {
  t.is(parseEnv('--env', 'A=1=2', {}), 'A=1=2');
  t.is(parseEnv('--env', 'A=', {}), 'A=');
  t.is(parseEnv('--env', 'A', { A: 'here' }), 'A=here');
  t.is(
    t.throws(() => parseEnv('--env', 'A', {}), usage).message,
    '--env A: not set in the environment: use A=VALUE',
  );
  for (const text of ['=1', '', 'A B=1']) t.throws(() => parseEnv('--env', text, {}), usage, text);
});

test('an env file has comments and empty lines, and its errors have line numbers', (t) => {
  t.deepEqual(parseEnvFile('--env-file', 'f', '# head\n\nA=1\r\n  B=two words\nC\n', { C: '3' }), [
    'A=1',
    'B=two words',
    'C=3',
  ]);
  t.regex(
    t.throws(() => parseEnvFile('--env-file', 'f.env', 'A=1\n=2', {}), usage).message,
    /f\.env:2/,
  );
});

test('words are split like in a shell', (t) => {
  t.deepEqual(splitWords('--args', `sh -c 'echo "a b"' "c d"e f\\ g ''`), [
    'sh',
    '-c',
    'echo "a b"',
    'c de',
    'f g',
    '',
  ]);
  t.throws(() => splitWords('--args', "echo 'a"), usage);
});

test('quoted words are split into the original words', (t) => {
  fc.assert(
    fc.property(fc.array(fc.string()), (words) => {
      const quoted = words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ');
      t.deepEqual(splitWords('--args', quoted), words);
    }),
    { numRuns: 200 },
  );
});

test('--since is a time or a duration', (t) => {
  const clock = { now: () => 1_000_000_000, monotonic: () => 0, after: () => ({ cancel() {} }) };
  t.is(parseSince('--since', '10m', clock), 1_000_000_000 - 600_000);
  t.is(parseSince('--since', '2026-01-31T10:00:00Z', clock), Date.parse('2026-01-31T10:00:00Z'));
  t.is(parseSince('--since', '1700000000', clock), 1_700_000_000_000);
  t.throws(() => parseSince('--since', 'yesterday', clock), usage);
});
