/** Writes a decision after rechecking its preconditions. */
import { assertNever, doCidrsOverlap } from '#lib';
import type { Cidr, Ms } from '#lib';
import { TaskState } from '#proto';
import type {
  Network,
  NetworkAllocation,
  PortConfig,
  Service,
  ServiceEndpoint,
  Task,
} from '#proto';
import { isWanted, stateOf, statusWith } from '../../base/tasks/task-state.ts';
import { usesNames, usesSelectors } from '../../base/tasks/network-names.ts';
import {
  addressKey,
  portKey,
  publishedPortsOf,
  virtualAddressesOf,
} from '../../store/network-keys.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import type { Decision, Grant } from './decision.ts';
import { isAbandoned } from './abandoned-tasks.ts';
import { cidrsOf } from './segments.ts';

/** Skips what no longer applies: `settle` updates the state, which decides again. */
export function writeDecision(tx: WriteTransaction, decision: Decision, nowMs: Ms): void {
  switch (decision.kind) {
    case 'ingress':
      writeIngress(tx, decision.network);
      return;
    case 'network':
      writeAllocation(tx, decision.networkId, decision.allocation);
      return;
    case 'error': {
      const network = tx.get('network', decision.networkId);
      if (network !== undefined) tx.update('network', { ...network, error: decision.error });
      return;
    }
    case 'hosts':
      writeHosts(tx, decision);
      return;
    case 'service':
      writeEndpoint(tx, decision.serviceId, decision.endpoint);
      return;
    case 'tasks':
      writeGrants(tx, decision.grants, nowMs);
      return;
    case 'give-up':
      writeGivenUp(tx, decision, nowMs);
      return;
    case 'explain': {
      const task = tx.get('task', decision.taskId);
      if (task === undefined || stateOf(task) !== TaskState.NEW || !isWanted(task)) return;
      tx.update('task', { ...task, status: statusWith(task, { error: decision.error }) });
      return;
    }
    default:
      assertNever(decision);
  }
}

function isAllocationFree(
  tx: ReadTransaction,
  network: Network,
  allocation: NetworkAllocation,
): boolean {
  const requested = new Set((network.spec?.subnets ?? []).map(({ subnet }) => subnet));
  const wanted = cidrsOf(allocation.subnets);
  // Subnets requested by others may be requested too, but not allocated automatically.
  const cut = cidrsOf(allocation.subnets.filter(({ subnet }) => !requested.has(subnet)));
  const overlaps = (one: readonly Cidr[], other: readonly Cidr[]): boolean =>
    one.some((a) => other.some((b) => doCidrsOverlap(a, b)));
  for (const { id, spec, allocation: theirs } of tx.list('network')) {
    if (id === network.id) continue;
    if (theirs === undefined) {
      if (overlaps(cut, cidrsOf(spec?.subnets ?? []))) return false;
      continue;
    }
    if (theirs.vni !== 0 && theirs.vni === allocation.vni) return false;
    if (overlaps(wanted, cidrsOf(theirs.subnets))) return false;
  }
  return true;
}

function writeIngress(tx: WriteTransaction, network: Network): void {
  for (const other of tx.list('network')) if (other.isIngress) return;
  const { allocation } = network;
  if (allocation !== undefined && !isAllocationFree(tx, network, allocation)) return;
  tx.create('network', network);
}

function writeAllocation(
  tx: WriteTransaction,
  networkId: string,
  allocation: NetworkAllocation,
): void {
  const network = tx.get('network', networkId);
  if (network === undefined || network.allocation !== undefined) return;
  if (!isAllocationFree(tx, network, allocation)) return;
  tx.update('network', { ...network, allocation, error: '' });
}

/** Checks whether addresses are free. Node addresses are collected once per network. */
class AddressCheck {
  readonly #tx: ReadTransaction;
  readonly #hosts = new Map<string, ReadonlySet<string>>();

  constructor(tx: ReadTransaction) {
    this.#tx = tx;
  }

  /**
   * `taskId`, `serviceId`: the intended owner; tasks may use addresses reserved for their service. `leaving`: the
   * task that hands them over.
   */
  isFree(
    networkId: string,
    address: string,
    taskId: string,
    serviceId: string,
    leaving = '',
  ): boolean {
    if (address === '') return true;
    const key = addressKey(networkId, address);
    for (const { id } of this.#tx.byIndex('task', 'address', key))
      if (id !== taskId && id !== leaving) return false;
    for (const service of this.#tx.byIndex('service', 'address', key))
      if (service.id !== serviceId || (taskId !== '' && isVirtual(service, networkId, address)))
        return false;
    return !this.#hostsOf(networkId).has(address);
  }

  #hostsOf(networkId: string): ReadonlySet<string> {
    const known = this.#hosts.get(networkId);
    if (known !== undefined) return known;
    const hosts = Object.values(this.#tx.get('network', networkId)?.hosts ?? {});
    const addresses = new Set(hosts.flatMap((host) => [host.address, host.addressV6]));
    this.#hosts.set(networkId, addresses);
    return addresses;
  }
}

function isVirtual(service: Service, networkId: string, address: string): boolean {
  return virtualAddressesOf(service.endpoint).some(
    (one) => one.networkId === networkId && (one.address === address || one.addressV6 === address),
  );
}

function writeHosts(
  tx: WriteTransaction,
  { networkId, given, gone }: Extract<Decision, { kind: 'hosts' }>,
): void {
  const network = tx.get('network', networkId);
  if (network?.allocation === undefined) return;
  const hosts = { ...network.hosts };
  for (const nodeId of gone) if (tx.get('node', nodeId) === undefined) delete hosts[nodeId];
  const check = new AddressCheck(tx);
  for (const [nodeId, addresses] of given) {
    const { address, addressV6 } = addresses;
    const isValid =
      tx.get('node', nodeId) !== undefined &&
      !Object.hasOwn(hosts, nodeId) &&
      check.isFree(networkId, address, '', '') &&
      check.isFree(networkId, addressV6, '', '');
    if (isValid) hosts[nodeId] = addresses;
  }
  tx.update('network', { ...network, hosts });
}

function isPortFree(tx: ReadTransaction, serviceId: string, port: PortConfig): boolean {
  for (const other of tx.byIndex(
    'service',
    'publishedPort',
    portKey(port.protocol, port.publishedPort),
  ))
    if (other.id !== serviceId) return false;
  return true;
}

function writeEndpoint(
  tx: WriteTransaction,
  serviceId: string,
  endpoint: ServiceEndpoint | undefined,
): void {
  const service = tx.get('service', serviceId);
  if (service === undefined) return;
  const check = new AddressCheck(tx);
  for (const { networkId, address, addressV6 } of virtualAddressesOf(endpoint)) {
    if (isVirtual(service, networkId, address)) continue;
    if (tx.get('network', networkId)?.allocation === undefined) return;
    if (!check.isFree(networkId, address, '', serviceId)) return;
    if (!check.isFree(networkId, addressV6, '', serviceId)) return;
  }
  const present = publishedPortsOf(service);
  for (const port of endpoint?.ports ?? []) {
    const isOld = present.some(
      (one) => one.publishedPort === port.publishedPort && one.protocol === port.protocol,
    );
    if (!isOld && !isPortFree(tx, serviceId, port)) return;
  }
  tx.update('service', { ...service, endpoint });
}

/** The task with its addresses; undefined if it does not need them any more, or one is not free. */
function granted(
  tx: ReadTransaction,
  check: AddressCheck,
  { taskId, networks }: Grant,
  nowMs: Ms,
  leaving = '',
): Task | undefined {
  const task = tx.get('task', taskId);
  if (task === undefined || stateOf(task) !== TaskState.NEW || !isWanted(task)) return undefined;
  const isFree = networks.every(
    ({ networkId, address, addressV6 }) =>
      tx.get('network', networkId)?.allocation !== undefined &&
      check.isFree(networkId, address, taskId, task.serviceId, leaving) &&
      check.isFree(networkId, addressV6, taskId, task.serviceId, leaving),
  );
  if (!isFree) return undefined;
  const status = statusWith(task, {
    state: TaskState.PENDING,
    changedAtMs: nowMs,
    message: 'waiting for a node',
    error: '',
  });
  return {
    ...task,
    networks: [...networks],
    usesNames: usesNames(tx, networks),
    usesSelectors: usesSelectors(tx, networks),
    status,
  };
}

function writeGrants(tx: WriteTransaction, grants: readonly Grant[], nowMs: Ms): void {
  const check = new AddressCheck(tx);
  // All are checked before any is written: the addresses within one decision are distinct.
  const tasks = grants.flatMap((grant) => granted(tx, check, grant, nowMs) ?? []);
  for (const task of tasks) tx.update('task', task);
}

/** If its node is back, the task keeps its addresses and reports its own exit. */
function writeGivenUp(
  tx: WriteTransaction,
  { taskIds, heirs }: Extract<Decision, { kind: 'give-up' }>,
  nowMs: Ms,
): void {
  const check = new AddressCheck(tx);
  for (const taskId of taskIds) {
    const task = tx.get('task', taskId);
    if (task === undefined || !isAbandoned(task, tx.get('node', task.nodeId))) continue;
    const grant = heirs?.get(taskId);
    const heir = grant && granted(tx, check, grant, nowMs, taskId);
    // Otherwise the next round finds the task again, with a different successor or none.
    if (grant !== undefined && heir === undefined) continue;
    tx.update('task', { ...task, networks: [] });
    if (heir !== undefined) tx.update('task', heir);
  }
}
