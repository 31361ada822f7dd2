/** Small facts about the cluster's objects that many views need. */
import { ProtocolNames, mainContainer } from '#proto';
import type { Node, PortConfig, Service } from '#proto';
import { stackOf as stackOfSpec } from '#spec/stack-label';
import { withoutDigest } from './format.ts';

interface WithSpec {
  readonly id: string;
  readonly spec?:
    | { readonly name: string; readonly labels: Readonly<Record<string, string>> }
    | undefined;
}

/** Of a service, network, volume, secret or config. */
export const nameOf = ({ id, spec }: WithSpec): string => spec?.name ?? id;

/** Empty if it belongs to none. */
export const stackOf = ({ spec }: WithSpec): string => stackOfSpec(spec);

/** `web` for `shop_web`, where the stack is clear from the context. */
export function shortNameOf(object: WithSpec): string {
  const [name, prefix] = [nameOf(object), `${stackOf(object)}_`];
  return name.startsWith(prefix) && name !== prefix ? name.slice(prefix.length) : name;
}

export const hostnameOf = ({ id, description }: Node): string => description?.hostname || id;

export const imageOf = (service: Pick<Service, 'id' | 'spec'>): string =>
  withoutDigest(mainContainer(nameOf(service), service.spec?.task)?.image ?? '');

/** When its present spec was written. */
export const revisedAtMs = ({ revision, meta }: Service): number =>
  revision?.createdAtMs || (meta?.createdAtMs ?? 0);

export const isJob = ({ spec }: Service): boolean =>
  spec?.mode?.kind === 'replicatedJob' || spec?.mode?.kind === 'globalJob';

/** ":8080", ":53/udp". */
export function portText({ publishedPort, protocol }: PortConfig): string {
  const name = (ProtocolNames[protocol] ?? '').toLowerCase();
  return `:${publishedPort}${name === 'tcp' ? '' : `/${name}`}`;
}
