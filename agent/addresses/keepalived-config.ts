/** The files that steer keepalived. Pure. */
import { bitsOf, cidrAt, cidrContains, cidrEnd, formatIpAddress, parseIpAddress } from '#lib';
import type { AddressPlan } from '#proto';
import type { InterfaceAddress } from './address-host.ts';

/** One address of which this node is a member. */
export interface Instance {
  readonly address: string;
  readonly routerId: number;
  readonly device: string;
  readonly localAddress: string;
  readonly peers: readonly string[];
  readonly priority: number;
  /** It takes the address from a holder with a lower priority. */
  readonly preempts: boolean;
  readonly isExcluded: boolean;
}

const wantedPriority = 254;

/** Each 30 steps make a node wait 60 ms longer, so that the first few rarely take an address at the same time. */
const priorityAt = (rank: number): number => (rank < 6 ? 245 - 30 * rank : 90 - rank);

export const isPlainAddress = (text: string): boolean => {
  const parsed = parseIpAddress(text);
  return parsed !== undefined && formatIpAddress(parsed) === text;
};

/** The host's own addresses in a subnet that `address` can be part of, the narrowest subnet first. */
export function neighboursOf(
  address: string,
  own: readonly InterfaceAddress[],
): readonly InterfaceAddress[] {
  const wanted = parseIpAddress(address);
  if (wanted === undefined) return [];
  const isNeighbour = (one: InterfaceAddress): boolean => {
    const parsed = parseIpAddress(one.address);
    if (parsed === undefined || one.prefixLength === bitsOf(parsed.family)) return false;
    const subnet = cidrAt(parsed, one.prefixLength);
    const isBroadcast = wanted.family === 4 && wanted.value === cidrEnd(subnet);
    const isUsable = wanted.value !== subnet.base && !isBroadcast && one.address !== address;
    return /^[\w.-]+$/.test(one.device) && isUsable && cidrContains(subnet, wanted);
  };
  return own.filter(isNeighbour).toSorted((a, b) => b.prefixLength - a.prefixLength);
}

/** The address by which the other members know this node, as long as the host has it. */
export function localAddressOf(
  { address, members }: AddressPlan,
  nodeId: string,
  own: readonly InterfaceAddress[],
): InterfaceAddress | undefined {
  const known = members.find((member) => member.nodeId === nodeId)?.localAddress;
  const neighbours = neighboursOf(address, own);
  return neighbours.find((one) => one.address === known) ?? neighbours[0];
}

/** Undefined unless the other members accept this node's packets: otherwise both sides would hold the address. */
export function instanceOf(
  plan: AddressPlan,
  nodeId: string,
  own: readonly InterfaceAddress[],
): Instance | undefined {
  const { address, routerId, members } = plan;
  const rank = members.findIndex((member) => member.nodeId === nodeId);
  const local = localAddressOf(plan, nodeId, own);
  if (local === undefined || members[rank]?.localAddress !== local.address) return undefined;
  const preempts = plan.wantedNodeId === nodeId;
  return {
    address,
    routerId,
    device: local.device,
    localAddress: local.address,
    // Other nodes have reported these.
    peers: members
      .flatMap((member) => (member.nodeId === nodeId ? [] : member.localAddress))
      .filter((peer) => isPlainAddress(peer) && peer.includes(':') === address.includes(':')),
    priority: preempts ? wantedPriority : priorityAt(rank),
    preempts,
    isExcluded: plan.excludedNodeIds.includes(nodeId),
  };
}

function instanceText(directory: string, instance: Instance): string {
  const { address, routerId: id, device, peers } = instance;
  // Without a peer keepalived would use multicast, and meet the routers of the LAN. Packets to the address itself stay here.
  const targets = peers.length === 0 ? [address] : peers;
  return `track_file off_${id} {
  file ${directory}/${id}.off
  weight 0
}
track_file pulse_${id} {
  file ${directory}/${id}.pulse
  weight 0
}
vrrp_instance address_${id} {
  state BACKUP
  ${instance.preempts ? 'preempt' : 'nopreempt'}
  interface ${device}
  virtual_router_id ${id}
  priority ${instance.priority}
  advert_int 0.5
  unicast_src_ip ${instance.localAddress}
  check_unicast_src
  unicast_peer {
    ${targets.join('\n    ')}
  }
  virtual_ipaddress {
    ${address}/${address.includes(':') ? 128 : 32} dev ${device}
  }
  track_file {
    off_${id}
    pulse_${id}
  }
  track_script {
    proxy
  }
}
`;
}

export const keepalivedConfig = (directory: string, instances: readonly Instance[]): string =>
  `global_defs {
  router_id tessera
  vrrp_version 3
  vrrp_garp_master_refresh 60
  script_user root
  enable_script_security
  max_auto_priority -1
}
vrrp_script proxy {
  script "/usr/bin/env bash ${directory}/floating.sh check-proxy"
  interval 1
  timeout 5
  fall 2
  rise 2
}
${instances.map((one) => instanceText(directory, one)).join('')}`;

/** The file `lan` of floating.sh. */
export const lanList = (instances: readonly Instance[]): string =>
  instances
    .map(
      ({ address, device, routerId, peers }) =>
        `${address} ${device} ${routerId} ${peers.length}\n`,
    )
    .join('');
