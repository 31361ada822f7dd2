import test from 'ava';
import { lostGuardWarnings } from '#manager/workloads/services/lost-guards';
import { Route, Service, ServiceSpec } from '#proto';

/** "SCHEME://HOST/PATH", followed by "!" if it has a login, or by ">" if it redirects. */
function serviceWith(urls: string): Service {
  const routes = urls.split(' ').map((url) => {
    const [, scheme, host = '', path = '', mark] =
      /^(\w+):..([^/!>]+)([^!>]*)(.?)$/.exec(url) ?? [];
    return Route.create({
      ...{ host, path, targetPort: 80, isPlainHttp: scheme === 'http' },
      basicAuthSecret: mark === '!' ? 'staff' : '',
      redirect: mark === '>' ? { location: 'x', keepsPath: false, isPermanent: false } : undefined,
    });
  });
  return Service.create({ id: 's1', spec: ServiceSpec.create({ routes }) });
}

/** The routes before and after, and the URLs that lose their login. */
const cases = [
  ['https://a!', 'https://a', ['route https://a']],
  ['https://a https://a/admin!', 'https://a', ['https://a/admin']],
  ['https://a!', 'https://a! https://a/api', ['https://a/api']],
  ['https://a!', 'https://a! http://a', ['http://a']],
  ['https://*.a https://x.a!', 'https://*.a', ['https://x.a']],
  ['https://*.a!', 'https://*.a! https://x.a', ['https://x.a']],
  ['https://a https://a/admin!', 'https://b', ['https://b/admin']],
  ['https://a https://a/admin!', 'https://b https://b/admin!', []],
  ['https://a https://a/admin!', 'https://a https://a/admin! https://a/administrator', []],
  ['https://a! https://a/admin!', 'https://a!', []],
  ['https://a/x https://a/admin!', 'https://a/x', []],
  ['https://a! https://a/public', 'https://a! https://a/public', []],
  ['https://a!', 'https://a! http://a>', []],
] as const;

for (const [before, after, opened] of cases)
  test(`${before} becomes ${after}`, (t) => {
    const warnings = lostGuardWarnings([serviceWith(before)], [serviceWith(after)]);
    t.deepEqual(
      warnings.map((line) => line.split(' loses basic-auth')[0]),
      [...opened],
    );
  });

test('a list that admits every address is no list', (t) => {
  const allowing = (...allowedAddresses: string[]): Service =>
    Service.create({
      spec: ServiceSpec.create({ routes: [Route.create({ host: 'a', allowedAddresses })] }),
    });
  const warnings = lostGuardWarnings(
    [allowing('10.0.0.0/8')],
    [allowing('10.0.0.0/8', '0.0.0.0/0')],
  );
  t.regex(warnings.join(), /^route https:..a loses allow/);
});
