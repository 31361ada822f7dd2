/** The contents of the Debian package, with a file in place of Node. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { writePackageFiles } from '#packaging/package-files';

const project = join(import.meta.dirname, '../..');
const folder = mkdtempSync(join(tmpdir(), 'tessera-package-'));
const root = join(folder, 'root');
test.after.always(() => rmSync(folder, { recursive: true }));

test.before(async () => {
  for (const name of ['tsctl', 'tesserad']) {
    mkdirSync(join(folder, name));
    writeFileSync(join(folder, name, 'main.js'), '');
  }
  // Prints how a launcher has called it.
  const node = join(folder, 'node');
  writeFileSync(node, '#!/bin/sh\necho "$0" "$@"\n');
  await writePackageFiles({
    project,
    bundles: folder,
    node,
    nodeLicense: node,
    version: '1.2.3',
    architecture: 'arm64',
    root,
  });
});

const run = (file: string, ...args: readonly string[]): string =>
  execFileSync(file, args, { encoding: 'utf8' });

test('dpkg-deb accepts the package and has its fields', (t) => {
  const file = join(folder, 'tessera.deb');
  run('dpkg-deb', '--build', '--root-owner-group', '-Znone', root, file);
  t.is(
    run('dpkg-deb', '--field', file, 'Version', 'Architecture'),
    'Version: 1.2.3\nArchitecture: arm64\n',
  );
  const paths = run('dpkg-deb', '--contents', file);
  for (const path of [
    'etc/tessera/tesserad.yaml',
    'usr/bin/tsctl',
    'usr/bin/tesserad',
    'usr/lib/systemd/system/tesserad.service',
    'usr/lib/tessera/node_modules/etcd3/proto/rpc.proto',
    'usr/share/bash-completion/completions/tsctl',
    'usr/share/doc/tessera/copyright',
    'usr/share/fish/vendor_completions.d/tsctl.fish',
    'usr/share/man/man1/tsctl.1.gz',
    'usr/share/man/man8/tesserad.8.gz',
    'usr/share/zsh/vendor-completions/_tsctl',
  ])
    t.regex(paths, new RegExp(` \\./${path}(?: ->.*)?$`, 'm'));
  t.notRegex(paths, /\.ts$/m);
});

test('the launchers of the package run its own Node and bundles', (t) => {
  const home = join(root, 'usr/lib/tessera');
  for (const name of ['tsctl', 'tesserad']) {
    const words = run(join(root, 'usr/bin', name), '--version')
      .trim()
      .split(' ');
    t.is(words[0], join(home, 'node'));
    t.deepEqual(words.slice(-3), ['--', join(home, name, 'main.js'), '--version']);
  }
});

test('the unbundled packages that tesserad loads are complete', (t) => {
  const script =
    "require('etcd3'); require('etcd3/lib/connection-pool.js'); require('@grpc/grpc-js'); require('string-width')";
  const cwd = join(root, 'usr/lib/tessera');
  t.notThrows(() =>
    execFileSync(process.execPath, ['--input-type=commonjs', '-e', script], { cwd }),
  );
});

test('every npm package that is shipped has its license', (t) => {
  const path = join(root, 'usr/share/doc/tessera/licenses.gz');
  const texts = run('gzip', '-dc', path);
  for (const name of [
    '@grpc/grpc-js',
    'commander',
    'etcd3',
    'pino',
    'preact',
    'protobufjs',
    'uplot',
  ])
    t.regex(texts, new RegExp(`^==== ${name} \\d[^\n]+\n\n[^=]`, 'm'));
});

test('systemd accepts the units', (t) => {
  const units = [
    'tesserad.service',
    'tessera-shutdown.service',
    'tessera-proxy.service',
    'tessera-addresses.service',
  ].map((name) => {
    const text = readFileSync(join(root, 'usr/lib/systemd/system', name), 'utf8');
    // It also checks that the programs exist.
    const runnable = text.replaceAll(/=\/usr\/(?:bin|lib)\/tessera\S*/g, '=/bin/true');
    writeFileSync(join(folder, name), runnable);
    return join(folder, name);
  });
  const { error, status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', ...units], {
    encoding: 'utf8',
  });
  t.is(error, undefined);
  t.is(stderr, '');
  t.is(status, 0);
});

test('the scripts of the package are valid', (t) => {
  for (const name of ['postinst', 'prerm', 'postrm'])
    t.notThrows(() => run('sh', '-n', join(root, 'DEBIAN', name)));
  // A purge runs it after the package's files are deleted.
  t.regex(
    readFileSync(join(root, 'DEBIAN/postrm'), 'utf8'),
    /^remove_all\(\) \{\n[^]*^ {2}remove_all$/m,
  );
});
