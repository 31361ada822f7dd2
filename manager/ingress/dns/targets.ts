/** The addresses that the records of a zone point to. Pure. */
import { formatIpAddress, parseIpAddress } from '#lib';
import type { Ms } from '#lib';
import { AddressProvider, Availability, NodeState } from '#proto';
import type { DnsZone, Node } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { ingressSpecOf, isIngressNode } from '../routes.ts';

/** On a node: its addresses as clients reach them, separated by commas. */
export const addressLabel = 'dns.tessera.io/address';
/** So that an answer fits into one packet. */
export const targetsMax = 16;
const downMs: Ms = 15_000;
const upMs: Ms = 60_000;
/** If most nodes seem lost at once, it may be the managers that are cut off. */
const massLossMs: Ms = 300_000;
const unreachable = /^(?:127\.|0\.|169\.254\.|::|fe[89ab].:)/;
const internal = /^(?:10\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|f[cd]..:)/;

export interface Targets {
  /** Sorted. Empty only if the zone has never had any. */
  readonly addresses: readonly string[];
  /** When they may change although the state does not. */
  readonly recheckAtMs: Ms;
}

/** Undefined if the text is no address. */
export function canonical(text: string): string | undefined {
  const parsed = parseIpAddress(text);
  return parsed && formatIpAddress(parsed);
}

function addressesOf({ spec, status, managerStatus }: Node): readonly string[] {
  const usable = (texts: readonly string[]): string[] =>
    texts.flatMap((text) => canonical(text.trim()) ?? []).filter((one) => !unreachable.test(one));
  const label = spec?.labels[addressLabel];
  if (label !== undefined) return usable(label.split(','));
  const known = [managerStatus?.address ?? '', status?.address ?? ''];
  return usable(known.map((one) => one.replace(/^\[(.*)\].*$|^([^:]*):\d+$/, '$1$2'))).slice(0, 1);
}

const isFit = ({ spec, description }: Node): boolean =>
  spec?.availability !== Availability.DRAIN &&
  description?.problems.some(({ code }) => code === 'proxy') !== true;

function ofNodes(all: readonly Node[], published: readonly string[], nowMs: Ms): Targets {
  const isPublished = (node: Node): boolean =>
    addressesOf(node).some((one) => published.includes(one));
  const isIn = (state: NodeState) => (node: Node) => node.status?.state === state;
  const current = all.filter(isPublished);
  const lost = current.filter(isIn(NodeState.DOWN));
  const graceMs = lost.length > 1 && 2 * lost.length > current.length ? massLossMs : downMs;
  let recheckAtMs = Infinity;
  const hasLasted = ({ status }: Node, forMs: Ms): boolean => {
    const atMs = (status?.changedAtMs ?? 0) + forMs;
    if (atMs > nowMs) recheckAtMs = Math.min(recheckAtMs, atMs);
    return atMs <= nowMs;
  };
  const kept = current.filter(
    (node) => isFit(node) && !(lost.includes(node) && hasLasted(node, graceMs)),
  );
  const ready = all.filter(isIn(NodeState.READY));
  const added = ready.filter(
    (node) => isFit(node) && !isPublished(node) && (kept.length === 0 || hasLasted(node, upMs)),
  );
  const chosen = [...kept, ...added];
  // A drained node still serves routes, which a dead one does not.
  const addresses = new Set((chosen.length > 0 ? chosen : ready).flatMap(addressesOf));
  return { addresses: [...addresses].slice(0, targetsMax).sort(), recheckAtMs };
}

/** The oldest of each family. One that nobody has held yet does not replace addresses that work. */
function floatingOf(
  tx: ReadTransaction,
  published: readonly string[],
  isPublic: boolean,
): readonly string[] {
  const usable = [...tx.list('floatingAddress')]
    .sort((a, b) => (a.meta?.createdAtMs ?? 0) - (b.meta?.createdAtMs ?? 0))
    .flatMap(({ spec, members, holderNodeId }) => {
      if (spec === undefined || (isPublic && internal.test(spec.address))) return [];
      const isHeld =
        spec.provider === AddressProvider.LAN ? members.length > 0 : holderNodeId !== '';
      return isHeld || published.includes(spec.address) ? spec.address : [];
    });
  const families = Map.groupBy(usable, (address) => address.includes(':'));
  return [...families.values()].flatMap((same) => same.slice(0, 1)).sort();
}

export function targetsOf(tx: ReadTransaction, { spec, status }: DnsZone, nowMs: Ms): Targets {
  const fixed = spec?.targets ?? [];
  if (fixed.length > 0) return { addresses: fixed.toSorted(), recheckAtMs: Infinity };
  const ingress = ingressSpecOf(tx);
  const nodes = [...tx.list('node')].filter(
    (node) => isIngressNode(node, ingress) && addressesOf(node).length > 0,
  );
  const published = status?.targets ?? [];
  // Clients that reach the nodes at public addresses would not reach a private one.
  const isPublic =
    nodes.length > 0 && !nodes.flatMap(addressesOf).some((one) => internal.test(one));
  const floating = floatingOf(tx, published, isPublic);
  if (floating.length > 0) return { addresses: floating, recheckAtMs: Infinity };
  const found = ofNodes(nodes, published, nowMs);
  return found.addresses.length > 0 ? found : { ...found, addresses: published };
}
