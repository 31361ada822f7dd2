import { EndpointMode, EndpointModeNames, ProtocolNames, PublishMode } from '#proto';
import { PublishModeNames } from '#proto';
import type { PortConfig, Route, Service } from '#proto';
import { shortDuration } from '#spec/units';
import { boundAddress } from '#spec/service/bound-address';
import { routeUrl } from '#spec/service/route-url';
import { dnsNameSummary, mappedPortText } from '#spec/service/syntax/names';
import { routeOptions } from '#spec/service/syntax/route';
import { section, word } from '../output/pretty-sections.ts';
import type { Line } from '../output/pretty-sections.ts';

/** The networks, names and ports in `service inspect --pretty`. `names`: names of networks and services by ID. */
export function networkSections(
  { spec, endpoint }: Service,
  names: ReadonlyMap<string, string>,
): readonly string[] {
  const nameOf = (id: string): string => names.get(id) ?? id;
  const { dns, hosts = [], networks = [] } = spec?.task ?? {};
  const attachments = networks.map(({ network, aliases, addresses, isIsolated }): Line => {
    const vip = endpoint?.virtualAddresses.find(({ networkId }) => networkId === network);
    const words = [
      vip === undefined ? '' : ['vip', vip.address, vip.addressV6].join(' ').trimEnd(),
      aliases.length === 0 ? '' : `aliases ${aliases.join(' ')}`,
      addresses.length === 0 ? '' : `fixed ${addresses.join(' ')}`,
      isIsolated ? 'isolated' : '',
    ];
    return [nameOf(network), words.filter((one) => one !== '').join(', ') || '-'];
  });
  const mode = spec?.endpoint?.mode ?? EndpointMode.VIP;
  const { portMap = [], dnsNames = [] } = spec?.endpoint ?? {};
  const seconds = spec?.endpoint?.sessionAffinitySeconds ?? 0;
  return [
    ...section('Networks', attachments),
    ...section(
      'DNS names',
      dnsNames.map((one) => [one.name, dnsNameSummary(one)]),
    ),
    ...section('Names', [
      ['Domain name', spec?.task?.domainName ?? ''],
      ['DNS', dns?.nameservers.join(' ') ?? ''],
      ['DNS search', dns?.search.join(' ') ?? ''],
      ['DNS options', dns?.options.join(' ') ?? ''],
      ['Hosts', hosts.join(' ')],
    ]),
    ...section('Endpoint', [
      [
        'Mode',
        mode === EndpointMode.VIP && networks.length === 0 ? '' : word(EndpointModeNames, mode),
      ],
      ['Port map', portMap.map(mappedPortText).join(' ')],
      ['Session affinity', seconds === 0 ? '' : shortDuration(seconds * 1000)],
      ['Allow from', (spec?.allowFrom ?? []).map(nameOf).join(', ')],
      ['Network policies', (spec?.networkPolicies ?? []).map(({ name }) => name).join(', ')],
      ['Error', endpoint?.error ?? ''],
    ]),
    ...section('Ports', portLines(spec?.endpoint?.ports ?? [], endpoint?.ports ?? [])),
    ...section('Routes', (spec?.routes ?? []).map(routeLine)),
  ];
}

function routeLine(route: Route): Line {
  const port = route.redirect === undefined ? [`port ${route.targetPort}`] : [];
  return [routeUrl(route), [...port, ...routeOptions(route)].join(', ')];
}

/** Ingress ports are shown as allocated by the cluster, if they have been. */
function portLines(
  requested: readonly PortConfig[],
  given: readonly PortConfig[],
): readonly Line[] {
  const isGiven = ({ mode }: PortConfig): boolean =>
    mode === PublishMode.INGRESS && given.length > 0;
  return [...given, ...requested.filter((port) => !isGiven(port))].map((port) => [
    word(PublishModeNames, port.mode),
    `${boundOn(port)}${port.publishedPort} -> ${port.targetPort}/${word(ProtocolNames, port.protocol)}`,
  ]);
}

function boundOn(port: PortConfig): string {
  const address = boundAddress(port);
  return address === '' ? '' : `${address}:`;
}
