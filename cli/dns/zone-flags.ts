/** The flags that `dns-zone create` and `update` share. */
import { domainToASCII } from 'node:url';
import type { Command } from 'commander';
import { UsageError } from '#lib';
import { DnsProvider } from '#proto';
import type { DnsZoneSpec } from '#proto';
import { parseDuration } from '#spec/scalars/duration';
import type { ChangeOptions } from './zone-text.ts';

const providers = new Map<string, DnsProvider>([
  ['rfc2136', DnsProvider.RFC2136],
  ['cloudflare', DnsProvider.CLOUDFLARE],
  ['hook', DnsProvider.HOOK],
]);

export interface ZoneOptions extends ChangeOptions {
  readonly provider?: string;
  readonly secret?: string;
  readonly server?: string;
  readonly url?: string;
  readonly ttl?: string;
}

export const zoneName = (text: string): string => domainToASCII(text) || text;

export const addZoneFlags = (command: Command): Command =>
  command
    .option('--provider <name>', 'who serves the zone: rfc2136, cloudflare or hook')
    .option('--secret <secret>', 'secret with the TSIG key or the token')
    .option('--server <host[:port]>', 'primary server, for rfc2136')
    .option('--url <url>', "URL of the hook, or of an API like Cloudflare's")
    .option('--ttl <duration>', 'how long resolvers may keep a record (default 1m)');

export const addChangeFlags = (command: Command): Command =>
  command
    .option('--dry-run', 'show the records that would change, and change nothing')
    .option('-d, --detach', 'do not wait until the records have changed');

function secondsOf(ttl: string): number {
  const seconds = parseDuration('--ttl', ttl, 86_400_000) / 1000;
  if (seconds >= 1 && Number.isInteger(seconds)) return seconds;
  throw new UsageError(`--ttl '${ttl}': use whole seconds, e.g. 60s or 5m`);
}

export function withZoneFlags(spec: DnsZoneSpec, options: ZoneOptions): DnsZoneSpec {
  const provider = options.provider === undefined ? spec.provider : providers.get(options.provider);
  if (!provider) throw new UsageError('give --provider rfc2136, cloudflare or hook');
  // The token of one provider must not reach another.
  const kept = provider === spec.provider ? spec : { secret: '', server: '', url: '' };
  const { secret = kept.secret, server = kept.server, url = kept.url, ttl } = options;
  const ttlSeconds = ttl === undefined ? spec.ttlSeconds : secondsOf(ttl);
  return { ...spec, provider, secret, server, url, ttlSeconds };
}
