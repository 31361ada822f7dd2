/** Looks up names, and sets the records of DNS-01 on a server or through the admin's hook. */
import { spawn } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { exchange } from '../../dns/exchange-io.ts';
import type { DnsChange } from '../port.ts';
import { updateTxtRecord } from './dns-update.ts';
import { parseEnvironment } from './settings.ts';

const hookDeadlineMs = 120_000;

/** Asks DNS, as an authority does: /etc/hosts does not count. */
export async function addressesOf(host: string): Promise<readonly string[]> {
  const resolver = new Resolver({ timeout: 2_000, tries: 1 });
  const orNone = (error: NodeJS.ErrnoException): string[] => {
    if (error.code === 'ENOTFOUND' || error.code === 'ENODATA') return [];
    throw error;
  };
  const lookups = [resolver.resolve4(host), resolver.resolve6(host)];
  return (await Promise.all(lookups.map((one) => one.catch(orNone)))).flat();
}

/** Its output is discarded, since it may contain credentials in any encoding. */
function runHook(
  { action, name, value, acme, credentials }: DnsChange,
  signal: AbortSignal,
): Promise<void> {
  const inherited = Object.entries(process.env).filter(([key]) =>
    /^(?:PATH|(?:https?|no)_proxy)$/i.test(key),
  );
  const env = {
    ...Object.fromEntries(inherited),
    ...parseEnvironment(credentials.hookEnvironment),
  };
  const deadline = AbortSignal.timeout(hookDeadlineMs);
  const ending = AbortSignal.any([signal, deadline]);
  return new Promise((resolve, reject) => {
    ending.throwIfAborted();
    const child = spawn(acme.dnsHook, [action, `${name}.`, value], {
      env,
      stdio: 'ignore',
      detached: true,
    });
    const kill = (): void => {
      try {
        // The whole group, with the programs that a script has started.
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      } catch {
        // It has just ended.
      }
    };
    const end = (problem: string | undefined): void => {
      ending.removeEventListener('abort', kill);
      if (problem === undefined) resolve();
      else reject(new Error(`the DNS hook ${acme.dnsHook} ${problem}`));
    };
    ending.addEventListener('abort', kill);
    child.on('error', ({ code }: NodeJS.ErrnoException) =>
      end(`cannot be run (${code}): install it on every manager`),
    );
    child.on('exit', (code, killedBy) => {
      if (deadline.aborted) end(`has not finished within ${hookDeadlineMs / 1000} s`);
      else end(code === 0 ? undefined : `has failed with ${killedBy ?? `exit code ${code}`}`);
    });
  });
}

export function changeDns(change: DnsChange, signal: AbortSignal): Promise<void> {
  if (change.acme.dnsHook !== '') return runHook(change, signal);
  return updateTxtRecord(change, (message) => exchange(change.acme.dnsServer, message, signal));
}
