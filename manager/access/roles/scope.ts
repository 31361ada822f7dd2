/** Which objects one call by a user or token may see, and in which form. A table that is not named here is hidden. */
import { ClusterError } from '#lib';
import { Role, clusterMountsOf, hiddenName } from '#proto';
import type { Cluster, Config, Grant, Network, Node, Secret, Task, Volume } from '#proto';
import { stackOf } from '#spec/stack-label';
import { roleIn } from '../auth/grants.ts';
import type { Subject } from '../auth/subject.ts';
import { isSharedWith } from '../confinement/index.ts';
import { redactCluster } from '../../base/objects/redact.ts';
import { filesOfService } from '../../store/file-keys.ts';
import { networksOfService } from '../../store/network-keys.ts';
import type { AnyObject, ReadTransaction, TableName, TableTypes } from '../../store/types.ts';
import { hideMentions } from '../../base/tasks/mentions.ts';
import { methods } from '../methods.ts';
import type { MethodDefinition } from '../methods.ts';
import { refusalOf, roles } from './permissions.ts';
import { withMessages, withoutOutput, withoutValues } from './redaction.ts';
import type { Rewrite } from './redaction.ts';
import { stackOfStored } from '../../base/objects/stored-stack.ts';
import type { Stored } from '../../base/objects/stored-stack.ts';

export class Scope {
  readonly subject: Subject;
  readonly method: MethodDefinition;
  /** The refusal for an object that was looked up and hidden from this method, although the caller may know of it. */
  nearMiss: ClusterError | undefined;
  readonly #needed: Role;
  readonly #roles = new Map<string, Role>();
  #used: { readonly version: number; readonly keys: ReadonlySet<string> } | undefined;
  #lists: Scope | undefined;

  constructor(subject: Subject, method: MethodDefinition) {
    this.subject = subject;
    this.method = method;
    this.#needed = roles[method.role];
  }

  roleIn(stack: string): Role {
    const role = this.#roles.get(stack) ?? roleIn(this.subject.grants, stack);
    this.#roles.set(stack, role);
    return role;
  }

  /** Whether the caller has the method's role in this stack. */
  includes(stack: string | undefined): boolean {
    return stack !== undefined && this.roleIn(stack) >= this.#needed;
  }

  /** Called when a lookup has found a hidden object. */
  noteMiss(tx: ReadTransaction, table: TableName, object: AnyObject): void {
    const stack = stackOfStored(tx, table, object);
    if (stack !== undefined && this.roleIn(stack) >= Role.VIEWER)
      this.nearMiss = refusalOf(this.subject, this.method, stack);
    else if (table === this.method.resource && this.#isListed(tx, table, object))
      this.nearMiss = new ClusterError(
        'PERMISSION_DENIED',
        `permission denied: ${table} ${(object as Secret).spec?.name} is not in your stacks, which may only use it: ask its owner or an admin of the cluster`,
      );
  }

  /** The object as the caller may see it; undefined if it is hidden. `tx` is not filtered. */
  shown<T extends TableName>(
    tx: ReadTransaction,
    table: T,
    object: TableTypes[T],
  ): TableTypes[T] | undefined {
    return this.#shown(tx, { table, object } as Stored) as TableTypes[T] | undefined;
  }

  /** A message about a task, as a caller with `role` in its stack may see it. `tx` is not filtered. */
  shownMessage(tx: ReadTransaction, role: Role, text: string): string {
    if (role < Role.OPERATOR) return withoutOutput(text);
    return this.includes('') ? text : this.#withoutOthers(tx, text);
  }

  /** Whether the caller sees this object of another stack in lists, because it is shared or in use. */
  #isListed(tx: ReadTransaction, table: TableName, object: AnyObject): boolean {
    if (table !== 'network' && table !== 'secret' && table !== 'config' && table !== 'volume')
      return false;
    // The methods that list these have the same role.
    this.#lists ??= new Scope(this.subject, methods.listSecrets);
    return this.#lists.shown(tx, table, object as Secret) !== undefined;
  }

  /** A local volume has no labels: a name such as `shop_data` is all that tells its stack. */
  #includesName(tx: ReadTransaction, name: string): boolean {
    const prefixes = [...name.matchAll(/_/g)].map(({ index }) => name.slice(0, index));
    const stack = prefixes.findLast((prefix) => tx.byName('stack', prefix) !== undefined);
    return (stack === undefined ? prefixes : [stack]).some((one) => this.includes(one));
  }

  #shown(tx: ReadTransaction, stored: Stored): AnyObject | undefined {
    const { table, object } = stored;
    if (table === 'cluster') return this.#cluster(object);
    if (table === 'node') return this.includes('') ? object : this.#node(tx, object);
    const stack = stackOfStored(tx, table, object);
    if (stack !== undefined && this.includes(stack))
      return this.#forRole(tx, stored, this.roleIn(stack));
    if (table !== 'network' && table !== 'secret' && table !== 'config' && table !== 'volume')
      return undefined;
    if (!this.#isUsed(tx, table, object)) return undefined;
    // The labels would describe its owner.
    const bare = { ...object, spec: object.spec && { ...object.spec, labels: {} } };
    return this.#forRole(tx, { table, object: bare } as Stored, Role.VIEWER);
  }

  #forRole(tx: ReadTransaction, { table, object }: Stored, role: Role): AnyObject {
    // An update compares the new spec with the real one. Its response is redacted separately.
    const hasValues = role >= Role.DEPLOYER || this.method === methods.updateService;
    const rewrite: Rewrite =
      role >= Role.OPERATOR ? (text) => this.#withoutOthers(tx, text) : withoutOutput;
    switch (table) {
      case 'service':
        return withMessages.service(hasValues ? object : withoutValues.service(object), rewrite);
      case 'task': {
        const task = this.#task(tx, hasValues ? object : withoutValues.task(object));
        return role >= Role.OPERATOR ? task : withMessages.task(task, rewrite);
      }
      case 'revision':
        return hasValues ? object : withoutValues.revision(object);
      case 'stack':
        return withMessages.stack(object, rewrite);
      case 'stackRevision':
        return withMessages.stackRevision(
          hasValues ? object : withoutValues.stackRevision(object),
          rewrite,
        );
      case 'alert':
        return withMessages.alert(object, rewrite);
      case 'volume':
        return role >= Role.DEPLOYER ? object : withoutValues.volume(object);
      case 'secret':
      case 'config':
        return role >= Role.DEPLOYER ? object : withoutValues.file(object);
      default:
        return object;
    }
  }

  #cluster(cluster: Cluster): Cluster {
    const shown = redactCluster(cluster);
    return this.includes('') ? shown : { ...shown, rebalance: undefined };
  }

  #node(tx: ReadTransaction, node: Node): Node {
    const { description } = node;
    if (description === undefined) return node;
    const isShown = (id: string): boolean => {
      const volume = tx.get('volume', id);
      return volume !== undefined && this.shown(tx, 'volume', volume) !== undefined;
    };
    const { volumes, volumeReport: report } = description;
    return {
      ...node,
      description: {
        ...description,
        volumes: volumes.filter((name) => this.#includesName(tx, name)),
        // These name the routes of all stacks.
        problems: description.problems.filter(
          ({ code }) => code !== 'route' && code !== 'certificate',
        ),
        volumeReport: report && {
          ...report,
          copies: report.copies.filter(({ volumeId }) => isShown(volumeId)),
        },
      },
    };
  }

  #task(tx: ReadTransaction, task: Task): Task {
    const { status, preemptedBy, stopReason } = task;
    if (this.includes('') || (preemptedBy === undefined && !status?.error)) return task;
    const rewrite: Rewrite = (text) => this.#withoutOthers(tx, text);
    const [preemptor = ''] = preemptedBy?.taskName.split('.') ?? [];
    return {
      ...task,
      stopReason: rewrite(stopReason),
      preemptedBy:
        preemptedBy === undefined || this.#knows(tx, preemptor)
          ? preemptedBy
          : { ...preemptedBy, taskId: '', taskName: hiddenName },
      status: status && {
        ...status,
        message: rewrite(status.message),
        error: rewrite(status.error),
      },
    };
  }

  /** `ref`: the name of a service, or the id of a task. */
  #knows(tx: ReadTransaction, ref: string): boolean {
    const service =
      tx.serviceByName(ref) ?? tx.get('service', tx.get('task', ref)?.serviceId ?? '');
    return this.roleIn(stackOf(service?.spec)) >= Role.VIEWER;
  }

  #withoutOthers(tx: ReadTransaction, text: string): string {
    return hideMentions(text, (ref) => this.#knows(tx, ref));
  }

  /**
   * Services in the scope may use objects from outside it, such as a shared network. These can be listed, and kept in
   * the services' specs, but the methods that change or export such an object do not find it.
   */
  #isUsed(tx: ReadTransaction, table: TableName, object: Network | Secret | Config | Volume) {
    const { isRead, resource } = this.method;
    const isForBackups = resource === 'volume' && table === 'secret';
    if (!isRead && !isForBackups && !['service', 'stack', 'plan'].includes(resource)) return false;
    if ('isIngress' in object && object.isIngress) return true;
    const isOffered = ({ role, stackPattern }: Grant): boolean =>
      role >= this.#needed && isSharedWith(object.spec?.labels, stackPattern);
    if (this.subject.grants.some(isOffered)) return true;
    if (this.#used?.version !== tx.version)
      this.#used = { version: tx.version, keys: this.#usedKeys(tx) };
    if (table === 'volume') return this.#used.keys.has(`volume ${object.spec?.name.toLowerCase()}`);
    return this.#used.keys.has(object.id);
  }

  #usedKeys(tx: ReadTransaction): ReadonlySet<string> {
    const keys = new Set<string>();
    for (const service of tx.list('service')) {
      if (!this.includes(stackOf(service.spec))) continue;
      for (const id of [...networksOfService(service), ...filesOfService(service)]) keys.add(id);
      for (const { source } of clusterMountsOf(service.spec?.task))
        keys.add(`volume ${source.toLowerCase()}`);
    }
    return keys;
  }
}
