/** Checks what users ask of zones. No message quotes a secret. */
import { ClusterError, newId } from '#lib';
import type { Ms, Random } from '#lib';
import { DnsProvider, DnsZone } from '#proto';
import type { DnsZoneSpec, UpdateDnsZoneRequest } from '#proto';
import { quoted } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import { requireProviderUrl } from '../../base/hooks/hook.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { parseDnsServer } from './wire.ts';
import { canonical, targetsMax } from './targets.ts';
import { isPaused, isUnder, nameOf, pauseText, takeOverText } from './zones.ts';

const { RFC2136, CLOUDFLARE, HOOK } = DnsProvider;
const zonesMax = 50;
const allowedMax = 500;
const isDomain = (text: string): boolean =>
  text.length <= 230 && text.split('.').every((label) => /^(?!-)[a-z\d-]{1,63}$/.test(label));

function check(isValid: boolean, message: string): asserts isValid {
  if (!isValid) throw new ClusterError('INVALID_ARGUMENT', message);
}

const plainName = (name: string): string => name.toLowerCase().replace(/\.$/, '');

function checkProvider({ provider, secret, server, url, ttlSeconds }: DnsZoneSpec): void {
  check(
    provider === RFC2136 || provider === CLOUDFLARE || provider === HOOK,
    '--provider: use rfc2136, cloudflare or hook',
  );
  check(secret !== '', "--secret is missing: name the secret with the provider's key or token");
  if (provider === RFC2136) {
    check(url === '', '--url is not for --provider rfc2136');
    check(
      parseDnsServer(server) !== undefined,
      "--provider rfc2136 needs --server: HOST or HOST:PORT of the zone's primary server",
    );
  } else check(server === '', '--server is only for --provider rfc2136');
  check(provider !== HOOK || url !== '', '--provider hook needs --url');
  if (url !== '') requireProviderUrl(url);
  const least = provider === CLOUDFLARE ? 60 : 1;
  check(
    ttlSeconds === 0 || (ttlSeconds >= least && ttlSeconds <= 86_400),
    `--ttl: use between ${least}s and 24h`,
  );
}

function checkSecret(tx: ReadTransaction, name: string): void {
  const secret = tx.byName('secret', name);
  if (secret === undefined)
    // A user may have typed the token itself.
    throw new ClusterError(
      'NOT_FOUND',
      "--secret: no secret has this name: create one with 'tsctl secret create NAME FILE'",
    );
  const stack = stackOf(secret.spec);
  check(
    stack === '',
    `secret ${name} belongs to stack ${stack}, whose deployers could read and replace it: use a secret outside stacks`,
  );
}

function checkedSpec(tx: ReadTransaction, spec: DnsZoneSpec): DnsZoneSpec {
  const name = plainName(spec.name);
  check(
    isDomain(name),
    `${quoted(name)} is not the name of a zone: use e.g. example.com, in ASCII and without a wildcard`,
  );
  checkProvider(spec);
  checkSecret(tx, spec.secret);
  check(spec.targets.length <= targetsMax, `--target: use at most ${targetsMax} addresses`);
  const targets = spec.targets.map((text) => {
    const address = canonical(text);
    check(address !== undefined, `--target ${quoted(text)}: use an IP address`);
    return address;
  });
  check(spec.allowed.length <= allowedMax, `--allow: use at most ${allowedMax} entries`);
  for (const entry of spec.allowed) {
    const [, domain = ''] = /^(?:\*\.)?([^=]+)(?:=[\w*-]{1,64})?$/.exec(entry) ?? [];
    check(
      isDomain(domain) && isUnder(domain, name),
      `--allow ${quoted(entry)}: use NAME or NAME=STACK with a name in the zone, e.g. *.shop.${name}=shop`,
    );
  }
  return { ...spec, name, targets: [...new Set(targets)], allowed: [...new Set(spec.allowed)] };
}

export function findZone(tx: ReadTransaction, name: string): DnsZone {
  const zone = tx.byName('dnsZone', plainName(name));
  if (zone !== undefined) return zone;
  throw new ClusterError(
    'NOT_FOUND',
    `DNS zone ${quoted(name)} not found: use a name from 'tsctl dns-zone ls'`,
  );
}

const restoredAtMsOf = (tx: ReadTransaction): Ms => [...tx.list('cluster')][0]?.restoredAtMs ?? 0;

export function newZone(
  tx: ReadTransaction,
  given: DnsZoneSpec,
  nowMs: Ms,
  random: Random,
): DnsZone {
  const spec = checkedSpec(tx, given);
  if (tx.byName('dnsZone', spec.name) !== undefined)
    throw new ClusterError(
      'ALREADY_EXISTS',
      `DNS zone ${spec.name} already exists: see 'tsctl dns-zone update --help'`,
    );
  if (tx.count('dnsZone') >= zonesMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster has ${zonesMax} DNS zones: remove one first`,
    );
  const ownership = { ownedSinceMs: Math.floor(nowMs), restoredAtMs: restoredAtMsOf(tx) };
  return DnsZone.create({ id: newId(random), spec, generation: 1, ...ownership });
}

export function updatedZone(
  tx: ReadTransaction,
  given: DnsZoneSpec,
  { generation, takesOver }: UpdateDnsZoneRequest,
  nowMs: Ms,
): DnsZone {
  const zone = findZone(tx, given.name);
  if (generation !== 0 && generation !== zone.generation)
    throw new ClusterError(
      'STALE_VERSION',
      `DNS zone ${nameOf(zone)} has changed: read it again and retry the change`,
    );
  const ownership = takesOver && {
    ownedSinceMs: Math.max(Math.floor(nowMs), zone.ownedSinceMs),
    restoredAtMs: restoredAtMsOf(tx),
  };
  return { ...zone, spec: checkedSpec(tx, given), generation: zone.generation + 1, ...ownership };
}

/** The zone, marked so that the leader deletes its records. */
export function emptiedZone(tx: ReadTransaction, name: string): DnsZone {
  const zone = findZone(tx, name);
  if (!isPaused(tx, zone)) return { ...zone, isRemoving: true, generation: zone.generation + 1 };
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `${pauseText}: leave out --delete-records, or ${takeOverText(nameOf(zone))} first`,
  );
}
