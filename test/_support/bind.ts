/** Debian's BIND as the primary server of example.com. `dig` is the judge of what it has. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from './command.ts';
import { freePort } from './free-port.ts';
import { startServer } from './pebble.ts';
import { poll } from './poll.ts';

export interface Bind {
  /** ADDRESS:PORT. */
  readonly server: string;
  /** The output of tsig-keygen. */
  readonly key: string;
  /** The values in the answer, sorted. */
  dig(name: string, type?: string): Promise<readonly string[]>;
  /** All records but the SOA, as "NAME TTL TYPE VALUE", sorted. */
  dump(): Promise<readonly string[]>;
  stop(): Promise<void>;
}

/** `records`: lines of the zone file. The key may update A, AAAA and TXT records, except those of locked.example.com. */
export async function startBind(records: readonly string[], address = '127.0.0.1'): Promise<Bind> {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-bind-'));
  const port = await freePort();
  const key = await run(['tsig-keygen', 'tessera']);
  const head = ['$TTL 300', '@ SOA ns admin 1 60 60 600 1', '@ NS ns', 'ns A 192.0.2.53'];
  writeFileSync(join(folder, 'zone'), `${[...head, ...records].join('\n')}\n`);
  writeFileSync(
    join(folder, 'named.conf'),
    `${key}
    controls {};
    options {
      directory "${folder}"; pid-file none; session-keyfile none;
      listen-on port ${port} { ${address}; }; listen-on-v6 { none; };
      recursion no; notify no; dnssec-validation no; allow-transfer { any; };
    };
    zone "example.com" {
      type primary; file "zone";
      update-policy { deny tessera name locked.example.com A; grant tessera zonesub A AAAA TXT; };
    };\n`,
  );
  const named = startServer('named', ['-g', '-4', '-n', '1', '-c', join(folder, 'named.conf')]);
  const ask = async (...args: string[]): Promise<string[]> => {
    const text = await run(['dig', `@${address}`, '-p', String(port), '+tcp', '+norec', ...args]);
    return text.split('\n').filter(Boolean).sort();
  };
  const bind: Bind = {
    server: `${address}:${port}`,
    key,
    dig: (name, type = 'A') => ask('+short', '-q', name, '-t', type),
    dump: async () =>
      (await ask('+noall', '+answer', 'example.com', 'AXFR'))
        .map((line) => line.replace(/\.\s+(\d+)\s+IN\s+(\w+)\s+/, ' $1 $2 '))
        .filter((line) => !line.includes(' SOA ')),
    async stop() {
      await named.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
  await poll('BIND answers', async () => (await bind.dig('example.com', 'SOA')).length === 1, {
    describe: () => named.output(),
  });
  return bind;
}
