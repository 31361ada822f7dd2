/** Charts from classic repositories. */
import { createHash } from 'node:crypto';
import { readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { packChart } from '#client/checkout/chart-archive-io';
import { openChart } from '#client/checkout/open-chart-io';
import { findInIndex } from '#spec/chart/repository-index';
import { chartFolder } from '#test/_support/chart-folder';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

/** In the layout of `helm repo index`. */
const entry = (
  version: string,
  url = `web-${version}.tgz`,
  digest = '',
): string => `  - annotations:
      images: |
        - name: web
          version: 9.9.9
    dependencies:
    - name: common
      version: 8.x.x
    digest: "${digest}"
    name: web
    urls:
    - ${url}
    version: ${version}
`;

const indexOf = (web: string): string =>
  `apiVersion: v1\nentries:\n  web-admin:\n${entry('7.0.0')}  web:\n${web}  zoo:\n${entry('8.0.0')}generated: "2026-01-01T00:00:00Z"\n`;

test('an index gives the same versions in any layout', (t) => {
  const text = indexOf(
    ['2.0.0-rc.1', '1.10.0', 'v1.11.0+up', '1.9.0'].map((one) => entry(one)).join(''),
  );
  const value: unknown = parse(text);
  for (const index of [
    text,
    text.replaceAll('\n', '\r\n'),
    JSON.stringify(value),
    stringify(value, { indent: 4 }),
  ]) {
    const find = (constraint: string, name = 'web'): string =>
      findInIndex('repo', index, name, constraint).version;
    t.deepEqual(
      [find(''), find('~1.9'), find('1.10.0'), find('2.0.0-rc.1'), find('', 'zoo')],
      ['v1.11.0+up', '1.9.0', '1.10.0', '2.0.0-rc.1', '8.0.0'],
    );
    t.throws(() => find('^7'), {
      message: /no version \^7 of web; available versions: 2\.0\.0-rc\.1, /,
    });
    t.throws(() => find('', 'common'), { message: 'repo has no chart common' });
  }
  t.throws(() => findInIndex('repo', '<html>', 'web', ''), {
    message: /is not a chart repository/,
  });
});

test('an index that is too large to parse is searched', (t) => {
  const index = indexOf(entry('1.0.0')).replace(
    '  web:\n',
    `${entry('7.0.0').repeat(100_000)}  web:\n`,
  );
  t.true(index.length > 16 << 20);
  t.deepEqual(findInIndex('repo', index, 'web', '').urls, ['web-1.0.0.tgz']);
});

/** `logins` has the Authorization header of each request. */
async function serve(t: ExecutionContext, files: Record<string, string | Uint8Array>) {
  const logins: string[] = [];
  const server = createServer(({ url = '', headers }, response) => {
    logins.push(headers.authorization ?? '');
    response.writeHead(url in files ? 200 : 404).end(files[url]);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, logins };
}

async function aPackage(t: ExecutionContext) {
  const { top, chart } = chartFolder(t, 'web', {
    'templates/a.yaml': 'services: {from-web: {image: a}}\n',
  });
  const archive = await packChart(
    await openChart({ reference: chart, version: '' }, () => Promise.reject(new Error())),
  );
  return { top, archive, digest: createHash('sha256').update(archive).digest('hex') };
}

const run = (top: string, ...args: readonly string[]) =>
  tsctl(new FakeDaemon(), ['chart', ...args], { env: { HELM_CONFIG_HOME: top } });

test('a chart is pulled if it matches its digest, also as a dependency', async (t) => {
  const { top, archive, digest } = await aPackage(t);
  const index = indexOf(
    entry('1.0.0', 'web.tgz', digest) + entry('0.9.0', 'web.tgz', '0'.repeat(64)),
  );
  const { url } = await serve(t, { '/stable/index.yaml': index, '/stable/web.tgz': archive });
  const pull = ['pull', 'web', '--repo', `${url}/stable`, '-d', top];
  t.regex(
    (await run(top, ...pull, '--version', '0.9.0')).err,
    new RegExp(`does not match its digest.* use ${url}/stable/web.tgz as the chart`),
  );
  t.deepEqual(readdirSync(top), ['web']);
  t.like(await run(top, ...pull), {
    code: 0,
    err: '',
    out: `Pulled: ${url}/stable/web:1.0.0\nDigest: sha256:${digest}\n`,
  });
  t.deepEqual(readdirSync(top), ['web', 'web-1.0.0.tgz']);
  const { chart } = chartFolder(t, 'site', {
    'Chart.yaml': `apiVersion: v2\nname: site\nversion: 1.0.0\ndependencies: [{name: web, version: 1.x.x, repository: "${url}/stable/"}]\n`,
  });
  for (const reference of [chart, `${url}/stable/web.tgz`])
    t.regex((await run(top, 'template', reference)).out, /from-web/);
});

test("Helm's repositories are known by name, and their login goes to no other server", async (t) => {
  const { top, archive, digest } = await aPackage(t);
  const other = await serve(t, { '/web.tgz': archive });
  const own = await serve(t, {
    '/index.yaml': indexOf(entry('1.0.0', `${other.url}/web.tgz`, digest)),
  });
  t.regex(
    (await run(top, 'template', 'acme/web')).err,
    /Helm has no repository acme: .* web --repo URL/,
  );
  const repositories = [{ name: 'acme', url: own.url, username: 'ann', password: 'secret' }];
  writeFileSync(join(top, 'repositories.yaml'), stringify({ repositories }));
  t.regex((await run(top, 'template', 'acme/web')).out, /from-web/);
  t.deepEqual([own.logins, other.logins], [[`Basic ${btoa('ann:secret')}`], ['']]);
  const { err } = await run(top, 'pull', 'web', '--repo', own.url.replace('//', '//ann:secret@'));
  t.regex(err, /use --username and --password-stdin/);
  t.notRegex(err, /secret/);
});
