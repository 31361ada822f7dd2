/** Which names need a certificate, and from whom. */
import type { AcmeSpec, DnsZone } from '#proto';
import { isInPrivateDomain } from '#spec/service/private-domains';
import { stackOf } from '#spec/stack-label';
import { routesOf } from '../../store/route-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { zoneOf } from '../dns/zones.ts';
import { gatewayRouteOf } from '../gateway-route.ts';
import { ingressSpecOf, routedServices } from '../routes.ts';

const letsEncryptUrl = 'https://acme-v02.api.letsencrypt.org/directory';

/** Ids in the table `issuer`. Only the first root can be limited to its names. */
export const rootIds = { privateNames: 'private-names', otherNames: 'other-names' } as const;
export const credentialsId = 'credentials';

export interface WantedName {
  readonly stack: string;
  /** '' = the cluster gets a certificate. */
  readonly secret: string;
}

export const isWildcard = (host: string): boolean => host.startsWith('*.');

/** With the zones in which the cluster can answer DNS-01. */
export interface Acme extends AcmeSpec {
  readonly zones?: readonly DnsZone[];
}

/** Whether the ACME settings have their own way to write records. */
export const hasOwnDns = ({ dnsServer, dnsHook }: AcmeSpec): boolean =>
  dnsServer !== '' || dnsHook !== '';

const hasDns = (host: string, acme: Acme): boolean =>
  hasOwnDns(acme) || zoneOf(acme.zones ?? [], host) !== undefined;

export const usesDns = (host: string, acme: Acme): boolean =>
  isWildcard(host) || (acme.prefersDns && hasDns(host, acme));

/** The hosts of all HTTPS routes. If one route of a host names a secret, it applies to all. */
export function wantedNames(tx: ReadTransaction): ReadonlyMap<string, WantedName> {
  const names = new Map<string, WantedName>();
  for (const service of routedServices(tx))
    for (const { host, isPlainHttp, certificateSecret: secret } of routesOf(service))
      if (!isPlainHttp && !names.get(host)?.secret)
        names.set(host, { stack: stackOf(service.spec), secret });
  const gateway = gatewayRouteOf(tx);
  if (gateway !== undefined) names.set(gateway.host, { stack: '', secret: '' });
  return names;
}

/** The ACME settings with their defaults; undefined if there is no account. */
export function acmeOf(tx: ReadTransaction): Acme | undefined {
  const acme = ingressSpecOf(tx)?.acme;
  if (acme === undefined || acme.email === '') return undefined;
  return {
    ...acme,
    directoryUrl: acme.directoryUrl || letsEncryptUrl,
    dnsWaitMs: acme.dnsWaitMs || 60_000,
    orderCountMax: acme.orderCountMax || 300,
    zones: [...tx.list('dnsZone')],
  };
}

/** Why the name cannot be ordered by ACME; undefined if it can. */
export function whyNotAcme(host: string, acme: Acme | undefined): string | undefined {
  if (isInPrivateDomain(host) || !host.replace('*.', '').includes('.'))
    return 'the name is private';
  if (acme === undefined)
    return "the cluster has no ACME account: run 'tsctl cluster update --acme-email ADDRESS'";
  if (isWildcard(host) && !hasDns(host, acme))
    return "a wildcard needs DNS-01: create a zone for it (see 'tsctl dns-zone create --help'), or set --acme-dns-server or --acme-dns-hook with 'tsctl cluster update'";
  return undefined;
}
