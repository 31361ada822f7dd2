/** Applies a caller's rights to one call of the control API. The rights are read again for every check. */
import type { Clock } from '#lib';
import { Role } from '#proto';
import type { Caller, Service, Task, Volume } from '#proto';
import { stackRegistry } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import { invalidCredential, subjectOf } from '../auth/subject.ts';
import type { ReportedImages } from '../../images/index.ts';
import type {
  AnyObject,
  ReadTransaction,
  Store,
  TableName,
  WriteTransaction,
} from '../../store/types.ts';
import { recordCommandAuthors } from './backup-commands.ts';
import {
  checkChanges,
  requireExec,
  requireNodeChoice,
  requireReplaceableData,
  requireSafeRollback,
  requireUnlocked,
} from './changes.ts';
import type { Change } from './changes.ts';
import { onNode } from '#spec/catalogue/table';
import { containersOf, imageOf, stackOfImage } from './images.ts';
import { passwordNeed, storeNeed } from './references.ts';
import { Rights, hostRefusal } from './rights.ts';

/** The checks for what a call does without writing to the store. Each throws PERMISSION_DENIED. */
export interface Confinement {
  /** Running a process in a task, attaching to it, or copying its files. */
  requireExec(task: Task): void;
  /** Taking the registry credentials and digests of a service. */
  requireModel(service: Service): void;
  /** `secret`: the credentials for an object store; undefined = the client gets or sends the archive. */
  requireBackup(volume: Volume, secret: string | undefined): void;
  /** `nodeId`: the node that the caller has chosen; '' = none. */
  requireRestore(volume: Volume, secret: string | undefined, nodeId: string): void;
  /** Reading archives from a path of a node that the caller has chosen. */
  requireNodeFiles(volume: Volume): void;
  /** Opening a restic repository with the password in this secret. */
  requirePassword(volume: Volume, secret: string): void;
  /** Storing an image under a name; '' = under the names in its archive. */
  requirePush(name: string): void;
  /** A pull gives a name back to the registry's image, for all stacks. */
  requirePull(): void;
}

export interface ConfineOptions {
  /** With all objects of the cluster. */
  readonly store: Store;
  readonly clock: Clock;
  readonly reportedImages?: ReportedImages | undefined;
}

/** An object whose methods are those of `target`, except for `own`. */
function withMethods<T extends object>(target: T, own: Partial<T>): T {
  return new Proxy(target, {
    get(_, key) {
      const value: unknown = Reflect.get(Object.hasOwn(own, key) ? own : target, key);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/** Runs `write`, and returns each object that it has written. */
function recorded<R>(
  tx: WriteTransaction,
  write: (tx: WriteTransaction) => R,
): { readonly value: R; readonly changes: readonly Change[] } {
  const first = new Map<string, { table: TableName; id: string; before: AnyObject | undefined }>();
  const note = (table: TableName, id: string): WriteTransaction => {
    const key = `${table}/${id}`;
    if (!first.has(key)) first.set(key, { table, id, before: tx.get(table, id) });
    return tx;
  };
  const value = write(
    withMethods(tx, {
      create: (table, object) => note(table, object.id).create(table, object),
      update: (table, object) => note(table, object.id).update(table, object),
      remove: (table, id) => note(table, id).remove(table, id),
    }),
  );
  const changes = [...first.values()].flatMap(({ table, id, before }): Change[] => {
    const after = tx.get(table, id);
    if (before === undefined && after === undefined) return [];
    return [{ table, ...(before && { before }), ...(after && { after }) }];
  });
  return { value, changes };
}

/** A transaction that the check refuses is undone like any other that throws. */
function confinedStore(store: Store, rightsOf: (tx: ReadTransaction) => Rights): Store {
  const checked = <R>(tx: WriteTransaction, write: (tx: WriteTransaction) => R): R => {
    // Before the write, which may be the one that revokes the caller's credential.
    const rights = rightsOf(tx);
    const { value, changes } = recorded(tx, write);
    checkChanges(rights, changes);
    recordCommandAuthors(tx, rights, changes);
    return value;
  };
  return withMethods(store, {
    update: (write) => store.update((tx) => checked(tx, write)),
    batch: (items, write) =>
      store.batch(items, (tx, item) => checked(tx, (inner) => write(inner, item))),
    fork: () => confinedStore(store.fork(), rightsOf),
  });
}

function requireVolumeData(rights: Rights, { spec }: Volume, secret: string | undefined): void {
  const [stack, object] = [stackOf(spec), `volume ${spec?.name}`];
  rights.requireRole(Role.DEPLOYER, stack, `the data of ${object}`);
  const need = secret === undefined ? undefined : storeNeed(rights, stack, secret);
  if (need !== undefined) rights.require(stack, object, [{ ...need, field: 'url' }]);
}

/** Images belong to the whole cluster, so the host permission on any stack is enough. */
const hasAnyHost = ({ subject }: Rights): boolean =>
  subject.grants.some(({ role, hasHostAccess }) => hasHostAccess && role >= Role.DEPLOYER);

function requirePush(rights: Rights, name: string): void {
  if (hasAnyHost(rights)) return;
  const image = imageOf(name);
  const stack = stackOfImage(rights, image);
  if (stack === undefined || !rights.deploys(stack) || image.digest !== '')
    throw hostRefusal(
      `storing an image as ${name || 'named in its archive'}, which other stacks may run,`,
      'name',
      `name it ${stackRegistry}/STACK/NAME before you save it, or with 'tsctl image load --name'`,
    );
  for (const { spec } of rights.services)
    if (containersOf(spec).some((one) => imageOf(one.image).repository === image.repository))
      if (rights.deploys(stackOf(spec))) requireUnlocked(rights, spec, 'replacing its image');
  requireSafeRollback(rights, stack);
}

/** The store that checks everything that the call writes, and the checks for the rest. */
export function confine(
  { store, clock, reportedImages }: ConfineOptions,
  caller: Caller,
): { readonly store: Store; readonly confinement: Confinement } {
  const rightsOf = (tx: ReadTransaction): Rights => {
    const subject = subjectOf(tx, caller, clock.now());
    if (subject === undefined) throw invalidCredential();
    return new Rights(tx, subject, (name) => reportedImages?.find(name, () => true)?.digest);
  };
  const check = (work: (rights: Rights) => void): void => store.view((tx) => work(rightsOf(tx)));
  const confinement: Confinement = {
    requireExec: (task) => check((rights) => requireExec(rights, task)),
    requireModel: ({ spec }) =>
      check((rights) =>
        rights.requireRole(Role.DEPLOYER, stackOf(spec), `running a copy of service ${spec?.name}`),
      ),
    requireBackup: (volume, secret) => check((rights) => requireVolumeData(rights, volume, secret)),
    requireRestore: (volume, secret, nodeId) =>
      check((rights) => {
        requireVolumeData(rights, volume, secret);
        requireReplaceableData(rights, volume.spec);
        if (nodeId !== volume.nodeId) requireNodeChoice(rights, volume.spec, nodeId);
      }),
    requireNodeFiles: ({ spec }) =>
      check((rights) => {
        const need = onNode('a path on a node', 'use a file of your own machine');
        rights.require(stackOf(spec), `volume ${spec?.name}`, [{ ...need, field: 'url' }]);
      }),
    requirePassword: ({ spec }, secret) =>
      check((rights) => {
        const need = passwordNeed(rights, stackOf(spec), secret);
        if (need !== undefined)
          rights.require(stackOf(spec), `volume ${spec?.name}`, [
            { ...need, field: 'password_secret' },
          ]);
      }),
    requirePush: (name) => check((rights) => requirePush(rights, name)),
    requirePull: () =>
      check((rights) => {
        if (!hasAnyHost(rights) && !rights.deploys(''))
          throw hostRefusal('pulling an image for all stacks', 'image', 'let a service pull it');
      }),
  };
  return { store: confinedStore(store, rightsOf), confinement };
}
