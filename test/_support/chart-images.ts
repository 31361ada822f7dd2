/** Images for the charts in `charts/`, under the default image names from their values. */
import { readFileSync, readdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { ociArchive } from '../../scripts/image-archive.ts';
import type { BuiltImage, LayerEntry } from '../../scripts/image-archive.ts';
import { debianImage } from './debian-image.ts';
import { postgresSoftware } from './postgres-image.ts';

/** Like the official image, it answers on port 80 without a configuration. */
const nginxConfig = `user root; pid /tmp/nginx.pid; events {}
http { server { listen 80; return 200 "Welcome\\n"; } }
`;

const nginx = (): Promise<BuiltImage> =>
  debianImage('nginx:1.27', {
    programs: ['/usr/sbin/nginx'],
    paths: ['/etc/nginx/mime.types'],
    entries: [
      ...['var', 'var/lib', 'var/lib/nginx', 'var/log', 'var/log/nginx'].map(
        (path): LayerEntry => ({ kind: 'directory', path }),
      ),
      { kind: 'file', path: 'etc/nginx/nginx.conf', content: nginxConfig },
    ],
    config: { Cmd: ['nginx', '-g', 'daemon off;'] },
  });

const flask = (): Promise<BuiltImage> => {
  const packages = '/usr/lib/python3/dist-packages';
  const wanted =
    /^(?:flask|werkzeug|jinja2|markupsafe|itsdangerous|click|redis|async_timeout|deprecated|wrapt|packaging|blinker)/;
  return debianImage('counter:1', {
    programs: ['/usr/bin/python3.11'],
    paths: [
      '/usr/lib/python3.11',
      ...readdirSync(packages)
        .filter((name) => wanted.test(name))
        .map((name) => join(packages, name)),
    ],
    without: /\/(?:__pycache__|test|config-[^/]*|lib2to3|distutils|pydoc_data|idlelib|turtledemo)$/,
    entries: [{ kind: 'symlink', path: 'bin/python3', target: 'python3.11' }],
    config: { Cmd: ['python3'] },
  });
};

/** As in the official image, other containers may connect without a password. */
const redisServer = '#!/bin/sh\nexec /lib/redis/redis-server "$@" --protected-mode no\n';

const redis = (): Promise<BuiltImage> => {
  const server = readFileSync(realpathSync('/usr/bin/redis-server'));
  return debianImage('redis:7', {
    programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli'],
    entries: [
      { kind: 'directory', path: 'data' },
      { kind: 'directory', path: 'lib/redis' },
      { kind: 'file', path: 'lib/redis/redis-server', content: server, mode: 0o755 },
      { kind: 'file', path: 'bin/redis-server', content: Buffer.from(redisServer), mode: 0o755 },
    ],
    config: { Cmd: ['redis-server'], WorkingDir: '/data' },
  });
};

const registry = (): Promise<BuiltImage> =>
  debianImage('registry:2', { programs: ['/usr/bin/docker-registry'], config: {} });

const prometheus = (): Promise<BuiltImage> =>
  debianImage('prom/prometheus:v2.55.1', {
    programs: ['/usr/bin/prometheus'],
    entries: [{ kind: 'directory', path: 'prometheus' }],
    config: {},
  });

const images: Readonly<Record<string, () => Promise<BuiltImage>>> = {
  nginx,
  flask,
  redis,
  registry,
  prometheus,
  postgres: () => debianImage('postgres:17', postgresSoftware()),
};

/** One OCI archive with all of them. */
export async function chartImages(names = Object.keys(images)): Promise<Uint8Array> {
  const built: BuiltImage[] = [];
  for (const name of names) built.push(...(await Promise.all([images[name]?.() ?? []].flat())));
  return await ociArchive(built);
}
