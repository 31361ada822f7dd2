/**
 * An image of Debian's PostgreSQL that runs as the user `postgres`. It reads the same variables as the official image;
 * without a password anyone may connect.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ociArchive } from '../../scripts/image-archive.ts';
import { debianImage } from './debian-image.ts';
import type { DebianSoftware } from './debian-image.ts';

const root = '/usr/lib/postgresql';
const [version = ''] = readdirSync(root).toSorted().toReversed();
const share = `/usr/share/postgresql/${version}`;
export const programs = join(root, version, 'bin');
export const dataFolder = '/var/lib/postgresql/data';
/** ID of the user `postgres` in the image. */
const postgresUser = 105;

/** Creates the database in an empty volume, then serves it. */
const start = `#!/bin/sh
set -e
data=\${PGDATA:-${dataFolder}}
user=\${POSTGRES_USER:-postgres}
[ -s "$data/PG_VERSION" ] || {
  method=trust
  [ -z "$POSTGRES_PASSWORD_FILE" ] || {
    method=scram-sha-256
    set -- --pwfile "$POSTGRES_PASSWORD_FILE"
  }
  initdb -D "$data" -U "$user" --auth-local=trust --auth-host=$method --encoding=UTF8 --locale=C "$@" >/dev/null
  [ "\${POSTGRES_DB:-postgres}" = postgres ] ||
    echo "CREATE DATABASE \\"$POSTGRES_DB\\"" | postgres --single -D "$data" postgres >/dev/null
  echo "host all all all $method" >>"$data/pg_hba.conf"
}
exec postgres -D "$data" -c listen_addresses='*' -c unix_socket_directories=${dataFolder}
`;

export function postgresSoftware(): DebianSoftware {
  const owner = { uid: postgresUser, gid: postgresUser };
  const clients = ['psql', 'pg_isready', 'pg_dump', 'pg_restore'];
  return {
    programs: ['postgres', 'initdb', ...clients].map((program) => join(programs, program)),
    paths: [
      ...['plpgsql', 'dict_snowball'].map((name) => join(root, version, `lib/${name}.so`)),
      share,
    ],
    without: /\/(?:man|contrib)\b|\/extension\/(?!plpgsql)/,
    entries: [
      { kind: 'directory', path: 'var/lib' },
      { kind: 'directory', path: 'var/lib/postgresql' },
      { kind: 'directory', path: dataFolder.slice(1), mode: 0o700, ...owner },
      // Where charts mount volumes that this user writes to.
      { kind: 'directory', path: 'backups', mode: 0o700, ...owner },
      { kind: 'file', path: 'bin/serve', content: start, mode: 0o755 },
      {
        kind: 'file',
        path: 'etc/passwd',
        content: `root:x:0:0:root:/root:/bin/sh\npostgres:x:${postgresUser}:${postgresUser}::/:/bin/sh\n`,
      },
      { kind: 'file', path: 'etc/group', content: `root:x:0:\npostgres:x:${postgresUser}:\n` },
    ],
    config: {
      Cmd: ['serve'],
      User: 'postgres',
      // Terminates client sessions instead of waiting for them.
      StopSignal: 'SIGINT',
      Env: [`PATH=/bin:${programs}`],
    },
  };
}

/** An OCI archive with the image `name`. */
export const postgresArchive = async (name: string): Promise<Uint8Array> =>
  await ociArchive([await debianImage(name, postgresSoftware())]);
