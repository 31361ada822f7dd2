import { messageOf, sleep } from '#lib';
import type { Ms } from '#lib';
import { CredentialKind } from '#proto';
import type { Credential } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { expiryOf } from './subject.ts';

const periodMs: Ms = 60_000;
const dayMs: Ms = 24 * 60 * 60 * 1000;
const warningMs: Ms = 7 * dayMs;

/** An expired credential stays listed for a day, or as long as it was valid, so that an admin can see why it fails. */
function isRemovable({ issuedAtMs, expiresAtMs, session }: Credential, nowMs: Ms): boolean {
  if (session !== undefined) return nowMs >= session.endsAtMs;
  return nowMs >= expiresAtMs + Math.min(dayMs, expiresAtMs - issuedAtMs);
}

/** Tokens that were short-lived from the start need no warning. */
function expiresSoon({ kind, issuedAtMs, expiresAtMs }: Credential, nowMs: Ms): boolean {
  const isLongLived = kind === CredentialKind.TOKEN && expiresAtMs - issuedAtMs > warningMs;
  return isLongLived && expiresAtMs - nowMs < warningMs;
}

/** Removes expired credentials and counts the others; runs on the leader. */
export function credentialReaper({ store, clock, log, metrics }: LoopDependencies): LeaderLoop {
  const count = metrics.gauge(
    'tessera_credentials',
    'Valid credentials, by kind: invitation, device, token, session or login_link. On the leader.',
    ['kind'],
  );
  const expiring = metrics.gauge(
    'tessera_tokens_expiring',
    'Tokens that expire within 7 days, of those that were valid for longer. On the leader.',
  );
  const report = (valid: readonly Credential[]): void => {
    for (const [name, kind] of Object.entries(CredentialKind))
      count.set(valid.filter((one) => one.kind === kind).length, { kind: name.toLowerCase() });
    expiring.set(valid.filter((one) => expiresSoon(one, clock.now())).length);
  };
  const reap = async (): Promise<void> => {
    const nowMs = clock.now();
    const all = store.view((tx) => [...tx.list('credential')]);
    report(all.filter((one) => expiryOf(one) > nowMs));
    const expired = all.filter((one) => isRemovable(one, nowMs));
    await store.batch(expired, (tx, { id }) => tx.remove('credential', id));
  };
  const stopping = new AbortController();
  const run = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      await reap().catch((error: unknown) =>
        log.warn('removing expired credentials failed, retrying', { reason: messageOf(error) }),
      );
      await sleep(clock, periodMs, stopping.signal).catch(() => undefined);
    }
  };
  let running: Promise<void> | undefined;
  return {
    start: () => void (running = run()),
    async stop() {
      stopping.abort();
      await running;
      report([]);
    },
  };
}
