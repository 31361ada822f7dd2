/** The frontends of a published port. Pure. */
import { Protocol } from '#proto';
import type { PortConfig } from '#proto';
import { bareAddress } from './addresses.ts';
import type { FrontendKind, Family } from './structure.ts';

const protocolNumbers: Readonly<Record<number, number>> = {
  [Protocol.TCP]: 6,
  [Protocol.UDP]: 17,
  [Protocol.SCTP]: 132,
};

/** IP protocol number. */
export const protocolNumber = ({ protocol }: Pick<PortConfig, 'protocol'>): number =>
  protocolNumbers[protocol] ?? 6;

/** `PROTOCOL . PORT`. */
export const portName = (port: PortConfig): string =>
  `${protocolNumber(port)} . ${port.publishedPort}`;

export interface FrontendKey {
  readonly kind: Exclude<FrontendKind, 'vip'>;
  readonly family: Family;
  /** As in the frontend's maps. */
  readonly key: string;
}

/** Empty for a port without a number, or with an invalid address. */
export function frontendKeys(port: PortConfig): readonly FrontendKey[] {
  if (port.publishedPort === 0 || port.targetPort === 0) return [];
  const key = portName(port);
  const everywhere = (family: Family): FrontendKey => ({ kind: 'port', family, key });
  if (port.hostIp === '') return [everywhere(4), everywhere(6)];
  if (port.hostIp === '0.0.0.0') return [everywhere(4)];
  const at = bareAddress(port.hostIp);
  if (at === undefined) return [];
  if (at.address === '::') return [everywhere(6)];
  return [{ kind: 'address_port', family: at.family, key: `${at.address} . ${key}` }];
}
