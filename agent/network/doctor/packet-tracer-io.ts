/** Runs an nft trace to find the rule that drops a packet. */
import { spawn } from 'node:child_process';
import type { Ms } from '#lib';
import type { FirewallRule } from '#proto';
import { toolEnvironment } from '../../host/command-io.ts';
import { dropsIn, traceLines } from './packet-trace.ts';
import type { Flow } from './packet-trace.ts';

/** Seconds after which `nft` exits and its table disappears, even if the daemon is killed. */
const lifeSeconds = 30;
const outputMax = 1 << 20;
/** Delay of nft's output after the last packet. */
const outputDelayMs: Ms = 200;

/**
 * Traces the flows while `send` sends their packets. Undefined when `nft` or the kernel is too old for it.
 */
export async function traceDrops(
  flows: readonly Flow[],
  vxlanPort: number,
  send: () => Promise<unknown>,
): Promise<ReadonlyMap<number, FirewallRule> | undefined> {
  const output = await runTrace(traceLines(flows, vxlanPort), send);
  return output === undefined ? undefined : dropsIn(output);
}

/**
 * The `nft` trace output for the packets that `lines` select, collected until `work` resolves; `work` may read the output so
 * far. Undefined when this host cannot trace.
 */
export async function runTrace(
  lines: readonly string[],
  work: (soFar: () => string) => Promise<unknown>,
): Promise<string | undefined> {
  // Own process group, so that `timeout` and `nft` are killed together. Without a home directory, nft keeps no history.
  const child = spawn('timeout', ['-s', 'KILL', String(lifeSeconds), 'nft', '-i'], {
    detached: true,
    env: { ...toolEnvironment, HOME: '/dev/null' },
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  let output = '';
  let errorOutput = '';
  const closed = new Promise<void>((resolve) => {
    child.once('error', () => resolve());
    child.once('close', () => resolve());
  });
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    if (output.length < outputMax) output += text;
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    if (errorOutput.length < outputMax) errorOutput += text;
  });
  child.stdin.on('error', () => undefined);
  child.stdin.write(`${lines.join('\n')}\n`);
  try {
    await work(() => output);
    await Promise.race([closed, new Promise((resolve) => setTimeout(resolve, outputDelayMs))]);
    // nft only exits by itself when it cannot trace.
    if (child.exitCode !== null) return undefined;
  } finally {
    if (child.pid !== undefined && child.exitCode === null)
      try {
        process.kill(-child.pid, 'SIGKILL');
      } catch {
        // Already exited.
      }
    await closed;
  }
  return /^(?:\S+: )?Error/m.test(errorOutput) ? undefined : output;
}
