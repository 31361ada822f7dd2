/** The chains, maps and sets that enforce network policies. They exist only while a task of this host has a policy. Pure. */
import { sha256 } from '@noble/hashes/sha2.js';
import { formatCidr, parseCidr } from '#lib';
import type { Expression, PolicyPeer, PolicyPort, PolicyRule } from '#proto';
import { protocolNumber } from './published-port.ts';
import { addressType, families, ip, routedAccept, routedParts } from './structure.ts';
import type { Family, Part } from './structure.ts';

export const directions = ['ingress', 'egress'] as const;
export type Direction = (typeof directions)[number];

/** A task's address to the chain with its rules. */
export const policyMap = (direction: Direction, family: Family): string => `${direction}${family}`;

const part = (kind: Part['kind'], name: string, lines: readonly string[]): Part => ({
  kind,
  name,
  lines,
  isKept: false,
});

/** Parts are named after their content, so other rules are another chain, to which an element switches atomically. */
const digestOf = (value: unknown): string =>
  sha256(new TextEncoder().encode(JSON.stringify(value)))
    .toHex()
    .slice(0, 24);

const baseChain = (hook: string, lines: readonly string[]): Part =>
  part('chain', `policies_${hook}`, [
    `type filter hook ${hook} priority -2; policy accept;`,
    'ct direction reply accept',
    'ct state related accept',
    'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept',
    ...lines,
  ]);

const checkSender = (family: Family): string =>
  `${ip(family)} saddr vmap @${policyMap('egress', family)}`;

/**
 * Both hooks come after the translation of virtual addresses and published ports, so rules see the receiving task and its
 * port. The host's own connections pass neither. Sets come before the chains that refer to them.
 */
export const basePolicyParts: readonly Part[] = [
  ...families.flatMap((family) => [
    ...routedParts(family).filter(({ kind }) => kind === 'set'),
    ...directions.map((direction) =>
      part('map', policyMap(direction, family), [`type ${addressType(family)} : verdict`]),
    ),
  ]),
  baseChain('input', families.map(checkSender)),
  baseChain(
    'forward',
    families.flatMap((family) => [
      `${ip(family)} saddr . ${ip(family)} daddr @selves${family} accept`,
      checkSender(family),
      routedAccept(family),
      `${ip(family)} daddr vmap @${policyMap('ingress', family)}`,
    ]),
  ),
];

/** The addresses of the tasks with these labels. */
export const peerSet = (family: Family, labels: readonly Expression[]): Part =>
  part(
    'set',
    `peers${family}_${digestOf(labels.map(({ key, operator, values }) => [key, operator, values]))}`,
    [`type ${addressType(family)}`],
  );

/** Empty if the peer has no address of this family. */
function peerMatch(family: Family, field: string, peer: PolicyPeer): readonly string[] {
  if (peer.cidr === '') return [`${field} @${peerSet(family, peer.labels).name}`];
  const ranges = [peer.cidr, ...peer.except].flatMap((text) => {
    const cidr = parseCidr(text);
    return cidr?.family === family ? formatCidr(cidr) : [];
  });
  if (ranges.length <= peer.except.length) return [];
  return [ranges.map((range, at) => `${field} ${at === 0 ? '' : '!= '}${range}`).join(' ')];
}

function portMatch(one: PolicyPort): string {
  const range = one.endPort > one.port ? `${one.port}-${one.endPort}` : one.port;
  return `meta l4proto ${protocolNumber(one)}${one.port === 0 ? '' : ` th dport ${range}`}`;
}

/** Returns for the packets that a rule allows. */
export function policyChain(
  family: Family,
  direction: Direction,
  rules: readonly PolicyRule[],
): Part {
  const field = `${ip(family)} ${direction === 'ingress' ? 'saddr' : 'daddr'}`;
  const allowed = rules.flatMap(({ peers, ports }) => {
    const who = peers.length === 0 ? [''] : peers.flatMap((one) => peerMatch(family, field, one));
    const where = ports.length === 0 ? [''] : ports.map(portMatch);
    return who.flatMap((peer) => where.map((port) => `${peer} ${port} return`.trim()));
  });
  // An error for a stray packet could end the allowed connection that it belongs to.
  const lines = [
    ...new Set(allowed),
    'ct state invalid drop',
    'reject with icmpx admin-prohibited',
  ];
  return part('chain', `policy${family}_${digestOf(lines)}`, lines);
}
