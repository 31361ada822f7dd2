/** Docker's names, units and defaults, for both directions of the translation. */
import type { Ms } from '#lib';
import { EndpointMode, FailureAction, MountKind, Protocol, PublishMode } from '#proto';
import { RestartCondition, UpdateOrder } from '#proto';

export const conditions = {
  any: RestartCondition.ANY,
  'on-failure': RestartCondition.ON_FAILURE,
  none: RestartCondition.NONE,
};
export const failureActions = {
  pause: FailureAction.PAUSE,
  continue: FailureAction.CONTINUE,
  rollback: FailureAction.ROLLBACK,
};
export const orders = {
  'stop-first': UpdateOrder.STOP_FIRST,
  'start-first': UpdateOrder.START_FIRST,
};
export const protocols = { tcp: Protocol.TCP, udp: Protocol.UDP, sctp: Protocol.SCTP };
export const publishModes = { ingress: PublishMode.INGRESS, host: PublishMode.HOST };
export const endpointModes = { vip: EndpointMode.VIP, dnsrr: EndpointMode.DNSRR };
export const mountKinds = {
  bind: MountKind.BIND,
  volume: MountKind.VOLUME,
  tmpfs: MountKind.TMPFS,
  cluster: MountKind.CLUSTER,
  scratch: MountKind.SCRATCH,
};

export const nameIn = <Name extends string>(
  names: Readonly<Record<Name, number>>,
  value: number,
): Name | undefined => (Object.keys(names) as Name[]).find((name) => names[name] === value);

export const restartDelayMs: Ms = 5_000;
export const monitorMs: Ms = 5_000;
export const stopGracePeriodMs: Ms = 10_000;

/** Rounded up, so that no duration becomes 0. */
export const msOf = (nanoseconds: number): Ms => Math.ceil(nanoseconds / 1e6);
export const nanosecondsOf = (ms: Ms): number => ms * 1e6;

/** The networks that every node has. They are no objects in Tessera, but Docker's clients refer to networks by id. */
export const nodeNetworks = ['bridge', 'host', 'none'] as const;

/** The id of a network in a spec, where those of a node have their names. */
export const networkIdOf = (network: string): string =>
  nodeNetworks.some((name) => name === network) ? network.padEnd(25, '0') : network;

export const networkOfId = (id: string): string =>
  nodeNetworks.find((name) => networkIdOf(name) === id) ?? id;

export { familiarImage } from '#spec/service/familiar-image';
