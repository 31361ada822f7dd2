/** Addresses in the form nft lists them, and the marks derived from them. Pure. */
import ipaddr from 'ipaddr.js';
import { macOf } from '../bridge/subnet.ts';
import type { Family } from './structure.ts';

export interface BareAddress {
  readonly family: Family;
  /** As nft prints it. */
  readonly address: string;
}

/** Undefined when the text is not an address. */
export function bareAddress(text: string): BareAddress | undefined {
  if (!ipaddr.isValid(text)) return undefined;
  const parsed = ipaddr.parse(text);
  if (parsed.kind() === 'ipv4' && text.split('.').length !== 4) return undefined;
  return { family: parsed.kind() === 'ipv4' ? 4 : 6, address: parsed.toString() };
}

/** Parses an IPv4 and an IPv6 address, skipping invalid ones. */
export function bareAddresses(address: string, addressV6: string): readonly BareAddress[] {
  return [address, addressV6].flatMap((text) => bareAddress(text) ?? []);
}

/**
 * The connection mark for an address: its last 32 bits. Networks do not overlap, so it is unique among the nodes and
 * tasks of a cluster.
 */
export function markOf(address: string): number {
  return ipaddr
    .parse(address)
    .toByteArray()
    .slice(-4)
    .reduce((value, byte) => value * 256 + byte, 0);
}

/**
 * The conntrack zone, 0..65535, for connections forwarded by the node with this mark: its last 16 bits. Only in networks
 * larger than a /16 can two nodes share a zone, or one have 0, the default zone.
 */
export const zoneOf = (mark: number): number => mark % 0x1_00_00;

/** MAC address of a node's bridge on a network, derived from the node's address there. */
export const bridgeMac = (address: string): string => macOf(address);

/** The IPv6 address that the kernel derives from the MAC of the task with this IPv4 address, also on networks without IPv6. */
export function linkLocalOf(address: string): readonly BareAddress[] {
  if (bareAddress(address)?.family !== 4) return [];
  const [a, b, c, d] = macOf(address).split(':').slice(2);
  return bareAddresses('', `fe80::42:${a}ff:fe${b}:${c}${d}`);
}
