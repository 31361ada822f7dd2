/** Decides who takes part in a floating address, and where it goes. Pure. */
import { parseIpAddress } from '#lib';
import type { Ms } from '#lib';
import { AddressMember, AddressMove } from '#proto';
import type { FloatingAddress, Node } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { candidatesOf, holdersOf, ingressNodes, isOnLan, isUp, machineOf } from './holders.ts';
import { isInherited, membersMax, membersOf, reportOf, supportsAddresses } from './holders.ts';

export const moveDeadlineMs = (address: FloatingAddress): Ms =>
  isOnLan(address) ? 20_000 : 180_000;

/** A member stays while it is down: its keepalived may still run, and would take the address if it heard nobody. */
function nextMembers(tx: ReadTransaction, address: FloatingAddress): readonly AddressMember[] {
  const known = new Map(address.members.map((member) => [member.nodeId, member]));
  const nodes = ingressNodes(tx).filter(supportsAddresses);
  let room = membersMax - nodes.filter(({ id }) => known.has(id)).length;
  return nodes.flatMap((node) => {
    const [member, report] = [known.get(node.id), reportOf(address, node)];
    const reported = report?.localAddress ?? '';
    const localAddress = parseIpAddress(reported) ? reported : (member?.localAddress ?? '');
    const machineId = report?.machineId.slice(0, 64) || (member?.machineId ?? '');
    const isReady = isUp(node) && (isOnLan(address) ? localAddress !== '' : report !== undefined);
    if (member === undefined && (!isReady || room-- <= 0)) return [];
    return AddressMember.create({ nodeId: node.id, localAddress, machineId });
  });
}

function nextMove(
  tx: ReadTransaction,
  address: FloatingAddress,
  nowMs: Ms,
): AddressMove | undefined {
  const { move } = address;
  const holders = holdersOf(tx, address);
  const candidates = candidatesOf(tx, address);
  if (move !== undefined) {
    const isDone = holders.length === 1 && holders[0]?.id === move.nodeId;
    const isLate = Math.abs(nowMs - move.startedAtMs) >= moveDeadlineMs(address);
    return isDone || isLate || !candidates.some(({ id }) => id === move.nodeId) ? undefined : move;
  }
  const members = membersOf(tx, address);
  // A node that is down may hold it: keepalived outlives its agent, but the proxy beside it no longer learns where the tasks are.
  const isOrphaned =
    isOnLan(address) &&
    holders.length === 0 &&
    !members.every(isUp) &&
    members.filter(isUp).every((node) => reportOf(address, node) !== undefined);
  const [next] = candidates;
  return isOrphaned && next
    ? AddressMove.create({ nodeId: next.id, startedAtMs: nowMs })
    : undefined;
}

/** With the members and the move that it should have now. */
export function nextState(
  tx: ReadTransaction,
  address: FloatingAddress,
  nowMs: Ms,
): FloatingAddress {
  if (isInherited(tx, address)) return address;
  const next = { ...address, members: nextMembers(tx, address) };
  return { ...next, move: nextMove(tx, next, nowMs) };
}

export type ProviderStep =
  /** `node`: undefined if the machine is no node. */
  | { readonly kind: 'stay'; readonly node: Node | undefined }
  | { readonly kind: 'assign'; readonly node: Node }
  /** Somebody has given the address to a machine outside the cluster. */
  | { readonly kind: 'foreign' };

/** `machine`: the one that the provider delivers the address to; empty = none. An address never moves back unasked. */
export function nextProviderStep(
  tx: ReadTransaction,
  address: FloatingAddress,
  machine: string,
): ProviderStep {
  const isThere = (node: Node): boolean => machine !== '' && machineOf(address, node) === machine;
  const candidates = candidatesOf(tx, address);
  const present = candidates.find(isThere) ?? [...tx.list('node')].find(isThere);
  const wanted = candidates.find(({ id }) => id === address.move?.nodeId);
  const isForeign = machine !== '' && present === undefined && machine !== address.holderMachine;
  if (wanted === undefined && isForeign) return { kind: 'foreign' };
  const node =
    wanted ??
    candidates.find(isThere) ??
    candidates.find((one) => reportOf(address, one)?.isHeld === true);
  return node === undefined || isThere(node)
    ? { kind: 'stay', node: node ?? present }
    : { kind: 'assign', node };
}
