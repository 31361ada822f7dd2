/** Creates, finds and moves floating addresses. */
import { ClusterError, cidrAt, cidrContains, formatIpAddress, newId } from '#lib';
import { parseCidr, parseIpAddress } from '#lib';
import type { Ms, Random } from '#lib';
import { AddressMember, AddressMove, AddressProvider, AddressProviderNames } from '#proto';
import { FloatingAddress } from '#proto';
import type { AddressProbe, FloatingAddressSpec, Node } from '#proto';
import { quoted, requireEnum } from '#spec/validation';
import { requireProviderUrl } from '../../base/hooks/hook.ts';
import { findNode } from '../../base/objects/refs.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { candidatesOf, holdersOf, ingressNodes, isOnLan, membersMax } from './holders.ts';
import { nameOf, obstacleOf, textOf } from './holders.ts';

const addressesMax = 16;
/** Routers and other users of keepalived mostly have low ids. */
const routerIdMin = 201;
/** Unspecified, loopback, link-local, multicast, reserved, and IPv4 written as IPv6. */
const special = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '224.0.0.0/3']
  .concat('::/8', 'fe80::/10', 'ff00::/8')
  .flatMap((text) => parseCidr(text) ?? []);

function check(isValid: boolean, message: string): asserts isValid {
  if (!isValid) throw new ClusterError('INVALID_ARGUMENT', message);
}

const refusal = (message: string): ClusterError => new ClusterError('FAILED_PRECONDITION', message);

/** With the address in its shortest form. */
export function checkedSpec(spec: FloatingAddressSpec): FloatingAddressSpec {
  const { provider, secret, url } = spec;
  const parsed = parseIpAddress(spec.address);
  check(
    parsed !== undefined,
    `${quoted(spec.address)} is not an IP address: use e.g. 192.168.1.100, without a prefix length`,
  );
  const address = formatIpAddress(parsed);
  check(
    !special.some((block) => cidrContains(block, parsed)),
    `${address} is reserved for a special purpose: choose a free address of the nodes' network`,
  );
  requireEnum('provider', 'provider', provider, AddressProviderNames);
  if (provider === AddressProvider.LAN)
    check(secret === '' && url === '', '--secret and --url are only for a --provider');
  else
    check(secret !== '', '--provider needs --secret with the name of a secret that has the token');
  check(provider !== AddressProvider.HOOK || url !== '', '--provider hook needs --url');
  if (url !== '') requireProviderUrl(url);
  return { ...spec, address };
}

/** Hetzner moves a whole /64. */
function movesWith(a: FloatingAddressSpec, b: FloatingAddressSpec | undefined): boolean {
  const [first, second] = [parseIpAddress(a.address), parseIpAddress(b?.address ?? '')];
  const isHetzner = a.provider === AddressProvider.HETZNER && b?.provider === a.provider;
  return isHetzner && first?.family === 6 && !!second && cidrContains(cidrAt(first, 64), second);
}

/** The checks that need no node and no provider. */
export function requireNew(tx: ReadTransaction, spec: FloatingAddressSpec): void {
  const { address } = spec;
  if (tx.byName('floatingAddress', address) !== undefined)
    throw new ClusterError('ALREADY_EXISTS', `${address} already is a floating address`);
  if (tx.count('floatingAddress') >= addressesMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster has ${addressesMax} floating addresses: remove one first`,
    );
  for (const other of tx.list('floatingAddress'))
    if (movesWith(spec, other.spec))
      throw refusal(`${address} is part of the same floating IP as ${textOf(other)}: use that one`);
  for (const node of tx.list('node'))
    if (node.status?.address === address || node.description?.dataPathAddress === address)
      throw refusal(`${address} is in use by node ${nameOf(node)}: choose a free address`);
}

export interface Probed {
  readonly node: Node;
  readonly probe: AddressProbe;
}

/** A new address, with the nodes that could hold it as its members. FAILED_PRECONDITION if it is in use, or none could. */
export function draftAddress(
  spec: FloatingAddressSpec,
  probed: readonly Probed[],
): FloatingAddress {
  const { address } = spec;
  const user =
    probed.find(({ probe }) => probe.usedBy === 'self') ?? probed.find(({ probe }) => probe.usedBy);
  if (user !== undefined) {
    const { usedBy } = user.probe;
    const who =
      usedBy === 'self' ? `node ${nameOf(user.node)}` : `the machine ${usedBy.slice(0, 64)}`;
    throw refusal(
      `${address} is in use by ${who}: choose a free address outside the range of DHCP`,
    );
  }
  const able = probed.filter(({ probe }) => probe.obstacle === '');
  if (able.length === 0) {
    const first = probed.find(({ probe }) => probe.localAddress !== '') ?? probed[0];
    const why = first && `${nameOf(first.node)}: ${first.probe.obstacle.slice(0, 300)}`;
    const isElsewhere = spec.provider === AddressProvider.LAN && first?.probe.localAddress === '';
    throw refusal(
      `no ingress node can hold ${address}; ${why ?? 'none is ready and runs Tessera 0.9 or later'}` +
        (isElsewhere ? '; the address of a hosting provider needs --provider' : ''),
    );
  }
  const members = able.slice(0, membersMax).map(({ node, probe: { localAddress, machineId } }) =>
    AddressMember.create({
      nodeId: node.id,
      localAddress: parseIpAddress(localAddress) ? localAddress : '',
      machineId: machineId.slice(0, 64),
    }),
  );
  return FloatingAddress.create({ spec, members });
}

export function createAddress(
  tx: WriteTransaction,
  draft: FloatingAddress,
  random: Random,
): FloatingAddress {
  if (draft.spec !== undefined) requireNew(tx, draft.spec);
  const taken = new Set([...tx.list('floatingAddress')].map(({ routerId }) => routerId));
  let routerId = routerIdMin;
  while (taken.has(routerId)) routerId++;
  const address = { ...draft, id: newId(random), routerId: isOnLan(draft) ? routerId : 0 };
  tx.create('floatingAddress', address);
  return address;
}

export function findAddress(tx: ReadTransaction, text: string): FloatingAddress {
  const parsed = parseIpAddress(text);
  const address = parsed && tx.byName('floatingAddress', formatIpAddress(parsed));
  if (address !== undefined) return address;
  throw new ClusterError(
    'NOT_FOUND',
    `floating address ${quoted(text)} not found: see 'tsctl address ls'`,
  );
}

/** Without `nodeRef`, to the preferred one of the other nodes. */
export function moveAddress(
  tx: WriteTransaction,
  text: string,
  nodeRef: string,
  nowMs: Ms,
): FloatingAddress {
  const address = findAddress(tx, text);
  const holders = holdersOf(tx, address).map(({ id }) => id);
  const node =
    nodeRef === ''
      ? candidatesOf(tx, address).find(({ id }) => !holders.includes(id))
      : findNode(tx, nodeRef);
  if (node === undefined)
    throw refusal(
      `no other node can hold ${textOf(address)}: see 'tsctl address inspect --pretty ${textOf(address)}'`,
    );
  const obstacle = ingressNodes(tx).some(({ id }) => id === node.id)
    ? obstacleOf(tx, address, node)
    : 'it is no ingress node';
  if (obstacle !== '') throw refusal(`${nameOf(node)} cannot hold ${textOf(address)}: ${obstacle}`);
  const moved = { ...address, move: AddressMove.create({ nodeId: node.id, startedAtMs: nowMs }) };
  tx.update('floatingAddress', moved);
  return moved;
}
