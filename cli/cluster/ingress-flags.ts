/** The cluster's settings for routes: flags of `update`. */
import type { Command } from 'commander';
import { UsageError } from '#lib';
import { IngressSpec } from '#proto';
import { asciiHost } from '#spec/service/route-url';
import { collect } from '../flags/shared-flags.ts';

export interface IngressFlags {
  readonly gatewayRoute?: string;
  readonly ingressNodeLabel?: string;
  readonly ingressProxyProtocol?: string;
  readonly ingressTrustedProxies?: string;
  readonly ingressShareAdd?: readonly string[];
  readonly ingressShareRm?: readonly string[];
}

export function addIngressFlags(command: Command): void {
  command
    .optionsGroup('Routes:')
    .option(
      '--gateway-route <host>',
      "also serve the HTTP API at https://HOST; '' = off (default '')",
    )
    .option(
      '--ingress-node-label <key[=value]>',
      "serve routes only on nodes with this label; '' = on all nodes (default '')",
    )
    .option(
      '--ingress-proxy-protocol <cidrs>',
      "load balancers that send the PROXY protocol, separated by commas; '' = none",
    )
    .option(
      '--ingress-trusted-proxies <cidrs>',
      "proxies whose X-Forwarded-For is believed, separated by commas; '' = none",
    )
    .option(
      '--ingress-share-add <host[=stack]>',
      'let all stacks, or those that match, have routes for this name together (repeatable)',
      collect,
    )
    .option('--ingress-share-rm <host[=stack]>', 'stop sharing a name (repeatable)', collect)
    .optionsGroup('Options:');
}

export const hasIngressFlags = (flags: IngressFlags): boolean =>
  Object.keys(flags).some((name) => name.startsWith('ingress') || name === 'gatewayRoute');

const listOf = (text: string | undefined): readonly string[] | undefined =>
  text?.split(',').flatMap((one) => one.trim() || []);

const lowerHost = (entry: string): string => entry.replace(/^[^=]*/, (host) => host.toLowerCase());

/** Applies the flags; returns `present` itself if there are none. */
export function withIngressFlags(
  present: IngressSpec | undefined,
  flags: IngressFlags,
): IngressSpec | undefined {
  if (!hasIngressFlags(flags)) return present;
  const spec = present ?? IngressSpec.create();
  let shared = spec.sharedHosts;
  for (const text of (flags.ingressShareRm ?? []).map(lowerHost)) {
    const rest = shared.filter((one) => one !== text && !one.startsWith(`${text}=`));
    if (rest.length === shared.length)
      throw new UsageError(`--ingress-share-rm '${text}': this name is not shared`);
    shared = rest;
  }
  return {
    ...spec,
    gatewayHost: asciiHost(
      flags.gatewayRoute?.replace(/^https:\/\/|\/$/gi, '') ?? spec.gatewayHost,
    ),
    nodeLabel: flags.ingressNodeLabel ?? spec.nodeLabel,
    proxyProtocolFrom: listOf(flags.ingressProxyProtocol) ?? spec.proxyProtocolFrom,
    trustedProxies: listOf(flags.ingressTrustedProxies) ?? spec.trustedProxies,
    sharedHosts: [...new Set([...shared, ...(flags.ingressShareAdd ?? []).map(lowerHost)])],
  };
}

/** The settings that differ from their defaults, for `tsctl info`. */
export function ingressLines(spec = IngressSpec.create()): readonly string[] {
  const settings = {
    'node label': spec.nodeLabel,
    'PROXY protocol from': spec.proxyProtocolFrom.join(', '),
    'trusted proxies': spec.trustedProxies.join(', '),
    'shared names': spec.sharedHosts.join(', '),
  };
  return Object.entries(settings).flatMap(([name, value]) => (value ? `${name} ${value}` : []));
}
