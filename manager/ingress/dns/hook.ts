/** A zone behind a hook (docs/guides/dns.md#a-hook). */
import { callHook } from '../../base/hooks/hook.ts';
import type { Hook, SendHttp } from '../../base/hooks/hook.ts';
import { ChangeRefused } from './provider.ts';
import type { DnsRecord, ZoneClient } from './provider.ts';
import { canonical } from './targets.ts';

const namesPerCall = 100;
/** By these a hook says that the change is at fault, and not the hook or its provider. */
const refusals: ReadonlySet<number> = new Set([400, 409, 422]);

/** A record that is misread would make its name look free. */
function recordOf(given: unknown): DnsRecord {
  const { name, type: kind, value, ttl = 0 } = (given ?? {}) as Record<string, unknown>;
  const isText = typeof name === 'string' && typeof kind === 'string' && typeof value === 'string';
  if (!isText || typeof ttl !== 'number')
    throw new Error('the hook answered dns.read with a record that lacks name, type or value');
  const type = kind.toUpperCase();
  return {
    name: name.toLowerCase().replace(/\.$/, ''),
    type,
    value: type === 'TXT' ? value.replace(/^"(.*)"$/s, '$1') : (canonical(value) ?? value),
    ttlSeconds: ttl,
  };
}

const jsonOf = ({ ttlSeconds: ttl, ...rest }: DnsRecord): object => ({ ...rest, ttl });

export function hookClient(
  zone: string,
  hook: Hook,
  send: SendHttp,
  signal: AbortSignal,
): ZoneClient {
  return {
    batchMax: 50,
    async read(all) {
      const found: DnsRecord[] = [];
      for (let at = 0; at < all.length; at += namesPerCall) {
        const names = all.slice(at, at + namesPerCall);
        const { records } = await callHook(send, hook, { type: 'dns.read', zone, names }, signal);
        if (!Array.isArray(records))
          throw new Error('the hook answered dns.read without a list of records');
        found.push(...records.map(recordOf).filter(({ name }) => names.includes(name)));
      }
      return found;
    },
    async write({ add, remove }) {
      let status = 0;
      const noting: SendHttp = async (request) => {
        const answer = await send(request);
        ({ status } = answer);
        return answer;
      };
      const message = { type: 'dns.write', zone, add: add.map(jsonOf), remove: remove.map(jsonOf) };
      await callHook(noting, hook, message, signal).catch((error: Error) => {
        throw refusals.has(status) ? new ChangeRefused(error.message) : error;
      });
    },
  };
}
