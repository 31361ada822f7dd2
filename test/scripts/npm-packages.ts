/** The npm packages work outside a checkout, unpacked under node_modules as npm does. */
import test from 'ava';
import { mkdir, mkdtemp, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buildVersion } from '../../scripts/build-version.ts';
import { attempt, run } from '../_support/command.ts';

const project = join(import.meta.dirname, '../..');
const modules = join(project, 'node_modules');
let folder = '';

test.before('the packages are packed', async () => {
  folder = await mkdtemp(join(tmpdir(), 'tessera-npm-'));
  await run([process.execPath, join(project, 'scripts/pack-npm.ts'), folder]);
});

test.after.always(() => rm(folder, { recursive: true, force: true }));

/** A new folder with the package `name` and links to the project's own copies of `others`. */
async function install(
  name: string,
  others: readonly string[],
  archives: string = folder,
): Promise<string> {
  const place = await mkdtemp(join(folder, `with-${name}-`));
  const home = join(place, 'node_modules', name);
  await mkdir(home, { recursive: true });
  const archive = (await readdir(archives)).find((file) =>
    new RegExp(`^${name}-\\d.*tgz$`).test(file),
  );
  await run(['tar', '-xzf', join(archives, archive ?? ''), '-C', home, '--strip-components=1']);
  for (const other of others) {
    const link = join(place, 'node_modules', other);
    await mkdir(dirname(link), { recursive: true });
    await symlink(join(modules, other), link);
  }
  return place;
}

test('tsctl and tesserad run from the package tessera', async (t) => {
  const place = await install('tessera', ['etcd3', '@grpc/grpc-js', `node-linux-${process.arch}`]);
  const home = join(place, 'node_modules/tessera');
  t.is(await run(['find', home, '-name', '*.ts']), '', 'no TypeScript');
  for (const name of ['tsctl', 'tesserad'])
    t.true((await readdir(join(home, 'build', name, 'web'))).includes('index.html.gz'));
  const { version } = JSON.parse(await readFile(join(home, 'package.json'), 'utf8')) as {
    readonly version: string;
  };
  t.is(version, buildVersion(project));
  t.is(await run([join(home, 'bin/tesserad'), '--version']), `tesserad ${version}\n`);
  const { stdout } = await attempt([join(home, 'bin/tsctl'), '--help']);
  t.regex(stdout, /service +/);
});

test('tsctl and tesserad run from the sources that npm installs from a Git repository', async (t) => {
  const archives = await mkdtemp(join(folder, 'sources-'));
  await run(['npm', 'pack', '--silent', '--pack-destination', archives], { cwd: project });
  const { dependencies } = JSON.parse(await readFile(join(project, 'package.json'), 'utf8')) as {
    readonly dependencies: Readonly<Record<string, string>>;
  };
  const others = [...Object.keys(dependencies), `node-linux-${process.arch}`];
  const place = await install('tessera', others, archives);
  const home = join(place, 'node_modules/tessera');
  // A repository has no bundles.
  await rm(join(home, 'build'), { recursive: true, force: true });
  t.regex(await run([join(home, 'bin/tesserad'), '--version']), /^tesserad \d/);
  const { stdout } = await attempt([join(home, 'bin/tsctl'), '--help']);
  t.regex(stdout, /service +/);
});

test('npm installs tessera-client offline, and it runs with nothing but node on the PATH', async (t) => {
  const place = await mkdtemp(join(folder, 'client-'));
  const archive = join(folder, `tessera-client-${buildVersion(project)}.tgz`);
  await run(['npm', 'install', '--global', '--offline', '--prefix', place, archive]);
  await symlink(process.execPath, join(place, 'bin/node'));
  // Node.js would exit with an error if it read the file.
  await writeFile(join(place, '.env'), 'NODE_OPTIONS=--no-such-flag\n');
  const line = [join(place, 'bin/tsctl'), 'run', '--env-file', '.env', '--help'];
  t.regex(await run(line, { cwd: place, env: { PATH: join(place, 'bin') } }), /^Usage: tsctl run/);
  const options = { env: { PATH: join(place, 'bin'), XDG_CONFIG_HOME: place } };
  const create = ['context', 'create', 'prod', '--host', 'ssh://far', '--description', '東京'];
  await run([join(place, 'bin/tsctl'), ...create], options);
  t.regex(await run([join(place, 'bin/tsctl'), 'context', 'ls'], options), /prod +東京 +ssh:/);
});

test('the example of the README runs and type-checks with the package raft-ts', async (t) => {
  const place = await install('raft-ts', ['@types/node', 'undici-types']);
  const example = join(place, 'example.ts');
  const readme = await readFile(join(place, 'node_modules/raft-ts/README.md'), 'utf8');
  await writeFile(example, /```ts\n([\s\S]*?)```/.exec(readme)?.[1] ?? '');
  await writeFile(join(place, 'package.json'), '{ "type": "module" }');
  t.is(await run([process.execPath, example], { cwd: place }), 'hello world\n');
  const options = [
    '--strict',
    '--module',
    'nodenext',
    '--target',
    'esnext',
    '--lib',
    'esnext',
    '--types',
    'node',
  ];
  await run([join(modules, '.bin/tsc'), '--noEmit', ...options, example], { cwd: place });
});
