/** Determines the uplinks of a host. Pure. */

export interface Device {
  readonly name: string;
  readonly isBridge: boolean;
  /** Ports of a bridge. */
  readonly ports: readonly string[];
  /** It is a port of a bridge: packets leave through the bridge. */
  readonly isPort: boolean;
  /** A network card, VLAN or bond; not a veth device. */
  readonly isCard: boolean;
}

const own = /^(?:lo$|tessera\d|tsb|tswg|tsdisk)/;

/** Sorted; without bridges that only connect containers or virtual machines. */
export function uplinksOf(devices: readonly Device[]): readonly string[] {
  const cards = new Set(devices.flatMap((one) => (one.isCard ? [one.name] : [])));
  return devices
    .filter(({ name, isPort }) => !own.test(name) && !isPort)
    .filter(({ isBridge, ports }) => !isBridge || ports.some((port) => cards.has(port)))
    .map(({ name }) => name)
    .toSorted();
}
