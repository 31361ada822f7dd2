/** The machines' PostgreSQL as a service, and a client outside them that remembers which rows were acknowledged. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { must } from '../../scripts/steps.ts';
import { outside, retry } from './machines.ts';

const server = `PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; as='/usr/bin/setpriv --reuid postgres --regid 65534 --clear-groups'
if [ ! -e /db/ready ]; then
  rm -rf /db/pg; mkdir /db/pg; chown postgres /db/pg
  $as initdb --no-sync --no-locale --wal-segsize 1 --auth trust /db/pg
  echo 'host all all all trust' >/db/pg/pg_hba.conf; sync -f /db; touch /db/ready; sync -f /db
fi
rm -f /db/pg/postmaster.pid
exec $as postgres -D /db/pg -h '*' -k '' -c max_wal_size=32MB -c min_wal_size=8MB -c shared_buffers=16MB \\
  -c recovery_init_sync_method=syncfs -c autovacuum=off`;

/** The arguments of `service create`. The image has only busybox, so the programs come from the host. */
export const databaseService = (volume: string): readonly string[] => [
  ...['--name', 'db', '--env', 'ROLE=db', '--publish', '5432:5432', '--stop-signal', 'SIGINT'],
  ...['--mount', `source=${volume},target=/db`],
  ...['/usr', '/lib', '/lib64', '/etc/passwd'].flatMap((path) => [
    '--mount',
    `type=bind,source=${path},target=${path},readonly`,
  ]),
  ...['busybox:latest', 'sh', '-ec', server],
];

const psql = (address: string): readonly string[] =>
  outside(
    ...['psql', '--no-psqlrc', '-qAt', '-v', 'ON_ERROR_STOP=1'],
    `host=${address} user=postgres sslmode=disable gssencmode=disable connect_timeout=10 tcp_user_timeout=5000 keepalives_idle=2 keepalives_interval=1`,
  );

const sql = (address: string, statement: string): Promise<string> =>
  retry(() => must([...psql(address), '-c', statement], { timeoutMs: 60_000 }), 600_000);

const pauseMs = 200;

export class RowWriter {
  readonly #address: string;
  readonly #acknowledged: number[] = [];
  readonly #abort = new AbortController();
  #ended: Promise<void> = Promise.resolve();
  #next = 1;
  #lastMs = 0;
  #longestGapMs = 0;

  constructor(address: string) {
    this.#address = address;
  }

  async start(): Promise<void> {
    await sql(this.#address, 'create table if not exists rows (n int)');
    await sql(this.#address, 'truncate rows');
    this.#lastMs = performance.now();
    this.#ended = this.#run();
  }

  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#ended;
  }

  /** Waits for more rows, and fails unless the table has all. Returns the longest pause since the last call, in seconds. */
  async check(): Promise<number> {
    const count = this.#acknowledged.length + 10;
    await retry(
      () => Promise.try(() => assert.ok(this.#acknowledged.length >= count, 'no row is written')),
      600_000,
    );
    const expected = [...this.#acknowledged];
    const present = new Set(
      (await sql(this.#address, 'select n from rows')).split('\n').map(Number),
    );
    assert.deepEqual(
      expected.filter((number) => !present.has(number)),
      [],
      'acknowledged rows are missing',
    );
    const seconds = Math.round(this.#longestGapMs / 100) / 10;
    this.#longestGapMs = 0;
    console.log(
      `      all ${expected.length} acknowledged rows are there; the longest pause was ${seconds} s`,
    );
    return seconds;
  }

  /** Prints what pgbench reaches with one client that inserts a row in each transaction. */
  async measure(title: string): Promise<void> {
    await sql(this.#address, 'create table if not exists bench (n int)');
    const script = `echo 'insert into bench values (1)' | pgbench -n -T 30 -f - -h ${this.#address} -U postgres postgres`;
    const text = await must(outside('sh', '-c', script), { timeoutMs: 300_000 });
    console.log(
      `      pgbench with ${title}: ${/^tps = ([\d.]+)/m.exec(text)?.[1]} commits a second`,
    );
  }

  async #run(): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      const [file = '', ...args] = psql(this.#address);
      const child = spawn(file, args, { stdio: ['pipe', 'pipe', 'ignore'] });
      const closed = once(child, 'close');
      const kill = (): boolean => child.kill();
      signal.addEventListener('abort', kill);
      // It exits when it loses its connection.
      child.stdin.on('error', () => undefined);
      const insert = (): boolean =>
        child.stdin.write(`insert into rows values (${this.#next++}) returning n;\n`);
      insert();
      for await (const line of createInterface(child.stdout)) {
        this.#acknowledged.push(Number(line));
        this.#longestGapMs = Math.max(this.#longestGapMs, performance.now() - this.#lastMs);
        this.#lastMs = performance.now();
        await sleep(pauseMs);
        insert();
      }
      await closed;
      signal.removeEventListener('abort', kill);
      await sleep(500);
    }
  }
}
