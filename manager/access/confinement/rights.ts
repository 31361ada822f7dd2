/** A caller's rights, and the state of the cluster that they are checked against. Pure. */
import { ClusterError } from '#lib';
import { Role, RoleNames } from '#proto';
import type { DockerSocket, Service } from '#proto';
import { stackLabel, stackOf } from '#spec/stack-label';
import { quoted } from '#spec/validation';
import { covers, roleIn } from '../auth/grants.ts';
import type { Subject } from '../auth/subject.ts';
import type { ReadTransaction } from '../../store/types.ts';
import type { Need } from '#spec/catalogue/table';
import { socketGrant } from '../auth/task-subject.ts';

export interface Labelled {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

export interface FieldNeed extends Need {
  readonly field: string;
}

/** The digest of the image that was last pushed under this name. */
export type PushedDigest = (name: string) => string | undefined;

/** Valid as long as its transaction is open and unchanged. */
export class Rights {
  readonly tx: ReadTransaction;
  readonly subject: Subject;
  readonly pushedDigest: PushedDigest;
  #services: readonly Service[] | undefined;
  #otherStacks: readonly string[] | undefined;

  constructor(tx: ReadTransaction, subject: Subject, pushedDigest: PushedDigest) {
    this.tx = tx;
    this.subject = subject;
    this.pushedDigest = pushedDigest;
  }

  has(role: Role, stack: string): boolean {
    return roleIn(this.subject.grants, stack) >= role;
  }

  /** For the stack '': whether the caller is a deployer of the whole cluster. */
  deploys(stack: string): boolean {
    return this.has(Role.DEPLOYER, stack);
  }

  hasHost(stack: string, role: Role = Role.DEPLOYER): boolean {
    const grants = this.subject.grants.filter(({ hasHostAccess }) => hasHostAccess);
    return roleIn(grants, stack) >= role;
  }

  /** Whether the caller may do everything that this socket of a service in `stack` allows. */
  holds(socket: DockerSocket, stack: string): boolean {
    const wanted = socketGrant(socket, stack);
    return wanted === undefined || this.subject.grants.some((held) => covers(held, wanted));
  }

  /** All services of the cluster. */
  get services(): readonly Service[] {
    return (this.#services ??= [...this.tx.list('service')]);
  }

  /** The stacks that exist or that a grant names, without those that the caller deploys. */
  get otherStacks(): readonly string[] {
    const { tx } = this;
    this.#otherStacks ??= [
      ...new Set([
        ...[...tx.list('stack')].map(({ name }) => name),
        ...this.services.map(({ spec }) => stackOf(spec)),
        ...[...tx.list('user'), ...tx.list('credential')].flatMap(({ grants }) =>
          grants.map(({ stackPattern }) => stackPattern.replace(/\*$/, '')),
        ),
      ]),
    ].filter((name) => name !== '' && !name.includes('*') && !this.deploys(name));
    return this.#otherStacks;
  }

  /** PERMISSION_DENIED unless the caller has the role on the stack. `action` e.g. "changing service shop_web". */
  requireRole(role: Role, stack: string, action: string): void {
    if (this.has(role, stack)) return;
    const name = (RoleNames[role] ?? '').toLowerCase();
    const where =
      stack === ''
        ? `the whole cluster, because it belongs to no stack: add --label ${stackLabel}=STACK`
        : `stack ${quoted(stack)}: see 'tsctl auth whoami'`;
    throw new ClusterError('PERMISSION_DENIED', `${action} needs the role ${name} on ${where}`, {
      details: { role: name, stack },
    });
  }

  /** The first of `needs` that the caller's role alone does not allow. */
  firstUnmet<T extends Need>(needs: Iterable<T>): T | undefined {
    for (const need of needs) if (need.kind === 'node' || !this.deploys('')) return need;
    return undefined;
  }

  /** PERMISSION_DENIED for the first need, unless the caller has the host permission. `object` e.g. "service shop_web". */
  require(stack: string, object: string, needs: Iterable<FieldNeed>): void {
    const need = this.hasHost(stack) ? undefined : this.firstUnmet(needs);
    if (need === undefined) return;
    const { field, what, remedy = 'remove it' } = need;
    throw hostRefusal(`${object}: ${field}: ${what}`, field, remedy, object);
  }
}

/** `what` is the subject of the sentence. */
export function hostRefusal(
  what: string,
  field: string,
  remedy?: string,
  object?: string,
): ClusterError {
  const instead = remedy === undefined ? '' : `${remedy}, or `;
  return new ClusterError(
    'PERMISSION_DENIED',
    `${what} needs the host permission: ${instead}ask an admin for --host-access`,
    { details: { field, permission: 'host', ...(object && { object }) } },
  );
}
