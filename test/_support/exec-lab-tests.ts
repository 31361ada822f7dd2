/** Tests of `tsctl exec`, `cp` and `run` on real hosts: through a follower, to a task on a third host. */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestFn } from 'ava';
import { tsctlPath } from './lab.ts';
import type { Lab } from './lab.ts';
import { poll } from './poll.ts';

const streamBytes = 200 << 20;

/** Runs a command line in a terminal of 100 columns and 30 rows. */
function inTerminal(line: string, env: NodeJS.ProcessEnv) {
  const sized = `stty cols 100 rows 30; tty; ${line}`;
  const child = spawn('script', ['-qefc', sized, '/dev/null'], { env });
  let text = '';
  child.stdout.on('data', (bytes: Buffer) => (text += bytes.toString()));
  const code = new Promise<number>((resolve) => child.on('close', (one) => resolve(one ?? -1)));
  return {
    text: () => text,
    type: (keys: string) => void child.stdin.write(keys),
    see: (pattern: RegExp) =>
      poll(`${pattern}`, () => pattern.exec(text) ?? undefined, { describe: () => text }),
    code,
  };
}

/** `lab` has three managers. */
export function execLabTests(test: TestFn<Record<string, never>>, lab: () => Lab): void {
  /** A host that neither leads nor runs the task, and the environment that connects tsctl to it. */
  const viaFollower = async () => {
    const listed = await lab().tsctl([
      'node',
      'ls',
      '--format',
      '{{.Hostname}} {{.ManagerStatus}}',
    ]);
    const followers = [...listed.matchAll(/^(\S+) Reachable/gm)].map(([, host = '']) => host);
    const [host = '', follower = ''] = followers;
    return { host, env: { ...lab().env(), TESSERA_HOST: `unix://${lab().socketOf(follower)}` } };
  };

  test.serial('exec, cp and run work through a follower to another node', async (t) => {
    const { host, env } = await viaFollower();
    const on = ['--constraint', `node.hostname==${host}`];
    const idle = ['sh', '-c', 'trap "exit 0" TERM; while :; do sleep 1 & wait; done'];
    const create = ['service', 'create', '-q', '--name', 'box', ...on, 'busybox:latest'];
    await lab().tsctl([...create, ...idle]);

    const shell = inTerminal(`'${tsctlPath}' exec -it -e WHO=me box.1 sh`, env);
    const [, tty = ''] = await shell.see(/(\/dev\/pts\/\d+)/);
    // After the prompt, busybox queries the cursor position.
    await shell.see(/# \S*$/);
    shell.type('stty size; echo "I am $WHO"\r');
    await shell.see(/30 100\s+I am me/);
    await lab().shell(`stty -F ${tty} cols 90 rows 20`);
    // Columns and rows change in separate steps.
    await poll(
      'the new size',
      () => {
        shell.type('stty size\r');
        return shell.text().includes('20 90');
      },
      { everyMs: 500, describe: shell.text },
    );
    // In a separate process, since a shell between two commands may miss the signal.
    shell.type(`sh -c 'echo s""leeping; exec sleep 1000'\r`);
    await shell.see(/^sleeping/m);
    shell.type('\u0003');
    await shell.see(/^sleeping[^]*# \S*$/m);
    shell.type('exit 7\r');
    t.is(await shell.code, 7, shell.text());

    const folder = await mkdtemp(join(tmpdir(), 'exec-'));
    t.teardown(() => rm(folder, { recursive: true }));
    const tsctl = `TESSERA_HOST='${env.TESSERA_HOST}' '${tsctlPath}'`;
    const copy = `
      set -e; cd '${folder}'
      head -c ${streamBytes} /dev/urandom > data
      sha256sum < data
      ${tsctl} exec -i box.1 tee /tmp/data < data | sha256sum
      ${tsctl} cp box.1:/tmp/data copy
      sha256sum < copy
      ${tsctl} cp data box:/tmp/back
      ${tsctl} exec box sha256sum /tmp/back`;
    // Four times 200 MB, on a machine that may be busy.
    const copied = await lab().shell(copy, { deadlineMs: 600_000 });
    t.is(copied.code, 0, copied.stderr);
    const sums = copied.stdout.match(/[0-9a-f]{64}/g) ?? [];
    t.is(sums.length, 4);
    t.is(new Set(sums).size, 1, copied.stdout);

    const run = await lab().shell(`
      printf 'one\\ntwo\\n' | ${tsctl} run --rm -i --name once busybox:latest sh -c 'wc -l; exit 3'`);
    t.deepEqual([run.stdout.trim(), run.code], ['2', 3], run.stderr);
    t.false((await lab().tsctl(['service', 'ls'])).includes('once'));

    const missing = await lab().tryTsctl(['exec', 'box', 'no-such-program']);
    t.is(missing.code, 127, missing.stderr);
    await lab().tsctl(['service', 'rm', 'box']);
    const gone = await lab().tryTsctl(['exec', 'box', 'true']);
    t.regex(gone.stderr, /not found/);
  });
}
