/** Creates and removes networks. A new one must not conflict with other networks or with the routes of nodes. */
import { ClusterError, doCidrsOverlap, formatCidr, parseCidr } from '#lib';
import type { NetworkSpec } from '#proto';
import { Network } from '#proto';
import { limits } from '#spec/validation';
import { findNetwork } from '../../base/objects/refs.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { requireUnused } from './network-users.ts';

function conflict(message: string, details: Readonly<Record<string, string>>): ClusterError {
  return new ClusterError('FAILED_PRECONDITION', message, { details });
}

/** ALREADY_EXISTS, LIMIT_EXCEEDED, or FAILED_PRECONDITION naming what the subnet overlaps. */
function requireNoConflict(tx: ReadTransaction, spec: NetworkSpec): void {
  const taken = tx.byName('network', spec.name);
  if (taken !== undefined)
    throw new ClusterError(
      'ALREADY_EXISTS',
      `network ${spec.name} already exists: choose another name or remove it with` +
        ` 'tsctl network rm ${spec.name}'`,
      { details: { network: taken.id } },
    );
  if (tx.count('network') >= limits.networksMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the limit of ${limits.networksMax} networks is reached: remove some first`,
    );
  for (const { subnet } of spec.subnets) {
    requireNotANetwork(tx, subnet);
    requireNotARoute(tx, subnet);
  }
}

function requireNotANetwork(tx: ReadTransaction, subnet: string): void {
  const cidr = parseCidr(subnet);
  if (cidr === undefined) return;
  for (const other of tx.list('network'))
    for (const text of subnetsOf(other)) {
      const theirs = parseCidr(text);
      if (theirs === undefined || !doCidrsOverlap(cidr, theirs)) continue;
      throw conflict(
        `--subnet ${subnet} overlaps ${text} of network ${other.spec?.name ?? other.id}:` +
          ' choose another, or omit --subnet to get a free one',
        { network: other.id },
      );
    }
}

/** Default routes do not conflict. */
function requireNotARoute(tx: ReadTransaction, subnet: string): void {
  const cidr = parseCidr(subnet);
  if (cidr === undefined) return;
  for (const node of tx.list('node'))
    for (const route of node.description?.routes ?? []) {
      const theirs = parseCidr(route);
      if (theirs === undefined || theirs.length === 0 || !doCidrsOverlap(cidr, theirs)) continue;
      throw conflict(
        `--subnet ${subnet} overlaps the route ${formatCidr(theirs)} of node` +
          ` ${node.description?.hostname ?? node.id}: choose another`,
        { node: node.id },
      );
    }
}

/** The allocated subnets, or the requested ones before allocation. */
export function subnetsOf({ spec, allocation }: Network): readonly string[] {
  return (allocation?.subnets ?? spec?.subnets ?? []).map(({ subnet }) => subnet);
}

/** `spec` as from `checkedNetworkSpec`. ALREADY_EXISTS, LIMIT_EXCEEDED or FAILED_PRECONDITION. */
export function createNetwork(tx: WriteTransaction, id: string, spec: NetworkSpec): void {
  requireNoConflict(tx, spec);
  tx.create('network', Network.create({ id, spec }));
}

export function removeNetwork(tx: WriteTransaction, ref: string): string {
  const network = findNetwork(tx, ref);
  requireUnused(tx, network);
  tx.remove('network', network.id);
  return network.id;
}
