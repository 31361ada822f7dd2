import test from 'ava';
import { proxyFor, proxyFromEnvironment } from '#lib';

const via = (except: string, url: string): boolean =>
  proxyFor({ http: 'http://p:1', https: 'p:2', except }, new URL(url)) !== undefined;

test("the proxy is selected by the URL's scheme", (t) => {
  const settings = { http: 'http://p:1', https: 'p:2', except: '' };
  t.is(proxyFor(settings, new URL('http://a.example'))?.host, 'p:1');
  t.is(proxyFor(settings, new URL('https://a.example'))?.host, 'p:2');
  t.is(proxyFor({ ...settings, https: '' }, new URL('https://a.example')), undefined);
});

for (const [except, direct, proxied] of [
  ['', ['localhost', '127.0.0.1:5000', '[::1]', 'a.localhost'], ['a.example', '10.0.0.1']],
  ['*', ['a.example', '10.0.0.1'], []],
  ['example.com', ['example.com', 'a.example.com', 'EXAMPLE.com:5000'], ['badexample.com']],
  ['.example.com, *.lan', ['a.example.com', 'r.lan'], ['example.com', 'lan']],
  ['a.example:5000', ['a.example:5000'], ['a.example']],
  ['a.example:443', ['a.example'], ['a.example:5000']],
  ['10.0.0.0/8 192.168.1.7', ['10.1.2.3', '192.168.1.7:5000'], ['11.0.0.1', '192.168.1.8']],
  [
    'fd00::/8,[2001:db8::1]:443',
    ['[fd00::5]', '[2001:db8::1]'],
    ['[2001:db8::1]:5000', '[2001:db8::2]'],
  ],
  ['2001:db8::1', ['[2001:db8::1]:5000', '[2001:db8:0::1]'], ['[2001:db8::2]']],
] as const)
  test(`NO_PROXY '${except}' bypasses the proxy for ${direct.join(' ')}`, (t) => {
    for (const host of direct) t.false(via(except, `https://${host}/`), host);
    for (const host of proxied) t.true(via(except, `https://${host}/`), host);
  });

test('both upper-case and lower-case variables are read, upper case first', (t) => {
  t.deepEqual(proxyFromEnvironment({ https_proxy: 'a', HTTP_PROXY: 'b', http_proxy: 'c' }), {
    https: 'a',
    http: 'b',
    except: '',
  });
  t.is(proxyFromEnvironment({ no_proxy: 'x' }).except, 'x');
});
