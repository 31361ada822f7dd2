/** Connects the providers to the network. */
import { systemClock } from '#lib/clock-io';
import { sendHttp } from '#lib/http-request-io';
import { DnsProvider } from '#proto';
import type { DnsZoneSpec } from '#proto';
import { tokenIn } from '../../base/hooks/hook.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { exchange } from './exchange-io.ts';
import { CloudflareZone } from './cloudflare.ts';
import { hookClient } from './hook.ts';
import type { ZoneClient } from './provider.ts';
import { rfc2136Client } from './rfc2136.ts';

export function clientOf(tx: ReadTransaction, spec: DnsZoneSpec, signal: AbortSignal): ZoneClient {
  const { name, provider, secret, server, url } = spec;
  if (provider === DnsProvider.HOOK)
    return hookClient(name, { url, token: tokenIn(tx, secret) }, sendHttp, signal);
  if (provider === DnsProvider.CLOUDFLARE)
    return new CloudflareZone(spec, tokenIn(tx, secret), (one) => sendHttp({ ...one, signal }));
  const clock = systemClock();
  return rfc2136Client(spec, new TextDecoder().decode(tx.byName('secret', secret)?.data), {
    now: () => clock.now(),
    exchange: (message) => exchange(server, message, signal),
  });
}
