/** Checks what a transaction has written for a caller, whichever method it served. Pure. */
import { ClusterError } from '#lib';
import {
  Role,
  ServiceSpec,
  StackSpec,
  StackState,
  dockerSocketText,
  dockerSocketsOf,
} from '#proto';
import type {
  FileReference,
  Service,
  Stack,
  StackRevision,
  Task,
  Volume,
  VolumeSpec,
} from '#proto';
import { namespaceLabel } from '#spec/namespace';
import { stackOf } from '#spec/stack-label';
import type { FileKind } from '../../base/objects/refs.ts';
import { servicesWith } from '../../workloads/secrets/file-users.ts';
import { withNames } from '../../workloads/stacks/baseline.ts';
import { isInProgress } from '../../workloads/stacks/deployment-outcome.ts';
import { stackRevisions } from '../../workloads/stacks/stack-revisions.ts';
import type { TableName, TableTypes } from '../../store/types.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { usersOf } from '../../volumes/volume-users.ts';
import { service as serviceTable } from '#spec/catalogue/service';
import * as objects from '#spec/catalogue/stack';
import { onStacks } from '#spec/catalogue/table';
import type { Table } from '#spec/catalogue/table';
import { usesOf } from '#spec/catalogue/walk';
import { containersOf } from './images.ts';
import { nameNeed } from './names.ts';
import { quotaNeeds } from './quotas.ts';
import type { Counted } from './quotas.ts';
import {
  addedUses,
  lockOf,
  managersNeed,
  needsOf,
  needsWhenAdded,
  servicesMounting,
} from './references.ts';
import { hostRefusal } from './rights.ts';
import type { Labelled, Rights } from './rights.ts';
import { sharingLabel } from './sharing.ts';

/** An object at the start and at the end of a transaction; absent = it does not exist. */
export interface Change<T extends TableName = TableName> {
  readonly table: T;
  readonly before?: TableTypes[T];
  readonly after?: TableTypes[T];
}

const changesOf = <T extends TableName>(all: readonly Change[], table: T): readonly Change<T>[] =>
  all.filter((one) => one.table === table) as unknown as readonly Change<T>[];

/** Nobody gets more through a task's socket than they have, not even with the host permission. */
function requireSocketRights(rights: Rights, spec: ServiceSpec | undefined, action: string): void {
  const socket = dockerSocketsOf(spec?.task).find((one) => !rights.holds(one, stackOf(spec)));
  if (socket === undefined) return;
  const text = dockerSocketText(socket);
  const role = text.replace(/:.*/, '');
  const where = socket.isClusterWide ? 'the whole cluster' : 'its stack';
  throw new ClusterError(
    'PERMISSION_DENIED',
    `service ${spec?.name} has --docker-socket ${text}, so ${action} needs the role ${role} for ${where}: ask an admin of the cluster`,
    { details: { role } },
  );
}

/** PERMISSION_DENIED if a service with this spec has a setting that the caller could not have given it. */
export function requireUnlocked(
  rights: Rights,
  spec: ServiceSpec | undefined,
  action: string,
): void {
  requireSocketRights(rights, spec, action);
  const need = rights.hasHost(stackOf(spec)) ? undefined : lockOf(rights, spec);
  if (need === undefined) return;
  const what = need.what.replace(/,$/, '');
  throw hostRefusal(`service ${spec?.name} has ${need.field} (${what}), so ${action}`, need.field);
}

/** PERMISSION_DENIED unless the caller may run a process in the task. */
export function requireExec(rights: Rights, task: Task): void {
  const { serviceId, serviceName: name, labels } = task;
  // The task may be older than its service's spec.
  const current = rights.tx.get('service', serviceId)?.spec;
  const own = ServiceSpec.create({ name, labels, task: task.spec });
  for (const spec of [current ?? own, own]) {
    rights.requireRole(Role.DEPLOYER, stackOf(spec), `entering a task of service ${name}`);
    requireUnlocked(rights, spec, 'entering its tasks');
  }
}

/** The leader restores earlier specs if a deployment fails, with the files and data that the stack has by then. */
export function requireSafeRollback(rights: Rights, name: string): void {
  const { tx } = rights;
  const stack = tx.byName('stack', name);
  if (stack === undefined || !isInProgress(stack) || rights.hasHost(name)) return;
  const revisions = stackRevisions(tx, stack.id);
  const { baseline } = revisions.find(({ number }) => number === stack.revision) ?? {};
  const specs =
    baseline?.services.flatMap(({ spec }) => (spec.length > 0 ? ServiceSpec.decode(spec) : [])) ??
    revisions
      .filter(({ number }) => number <= stack.lastGoodRevision)
      .flatMap(({ spec }) => StackSpec.decode(spec).services);
  for (const spec of specs) {
    // A service that was only restarted protects its files and data itself.
    const present = tx.serviceByName(spec.name);
    const { task } = present?.spec === undefined ? {} : withNames(tx, present.spec);
    const isKept = isSame({ ...task, forceUpdate: 0 }, { ...spec.task, forceUpdate: 0 });
    if (isKept && present?.isRemoving === false) continue;
    requireUnlocked(rights, spec, 'a change while a failed deployment could restore it');
  }
}

function checkStack(rights: Rights, { before, after }: Change<'stack'>): void {
  const { name } = (before ?? after) as Stack;
  const isStartOrStop =
    after?.runStatus !== before?.runStatus &&
    after?.revision === before?.revision &&
    after?.status?.state !== StackState.REMOVING;
  if (isStartOrStop) rights.requireRole(Role.OPERATOR, name, 'stopping or starting a stack');
  else rights.requireRole(Role.DEPLOYER, name, 'changing a stack');
}

/** Tests and hooks are only stored, but whoever runs them later creates them with their own rights. */
function checkRevision(rights: Rights, { before, after }: Change<'stackRevision'>): void {
  const stack = rights.tx.get('stack', ((before ?? after) as StackRevision).stackId);
  if (stack === undefined || !rights.deploys(stack.name))
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      'the cluster has no room for more secrets or configs: remove unused ones, or ask an admin',
    );
  if (before !== undefined || after === undefined) return;
  const previous = stackRevisions(rights.tx, stack.id).find(
    (one) => one.number === after.number - 1,
  );
  const earlier = StackSpec.decode(previous?.spec ?? new Uint8Array(0));
  const next = StackSpec.decode(after.spec);
  for (const type of ['test', 'hook'] as const)
    for (const job of next[`${type}s`]) {
      const others = earlier[`${type}s`];
      const known = others.find(({ name }) => name === job.name);
      if (!isSameSpec(job, known)) checkSpec(rights, `${type} ${job.name}`, job, known, others);
    }
}

/** Including the fields that this version does not know. */
const isSameSpec = (a: ServiceSpec, b: ServiceSpec | undefined): boolean =>
  b !== undefined && isSame(a, b) && ServiceSpec.encode(a).length === ServiceSpec.encode(b).length;

function checkName(rights: Rights, object: string, spec: Labelled): void {
  const stack = stackOf(spec);
  const need = nameNeed(rights, stack, spec.name);
  if (need !== undefined) rights.require(stack, object, [{ ...need, field: 'spec.name' }]);
}

function checkSpec(
  rights: Rights,
  object: string,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
  stackSpecs: readonly (ServiceSpec | undefined)[],
): void {
  const stack = stackOf(spec);
  const known = stackOf(before) === stack ? before : undefined;
  if (known?.name !== spec.name) checkName(rights, object, spec);
  requireSocketRights(rights, spec, 'deploying it');
  const uses = usesOf(serviceTable, spec);
  rights.require(stack, object, needsOf(rights, spec, uses));
  const added = addedUses(uses, usesOf(serviceTable, known));
  rights.require(stack, object, needsWhenAdded(rights, spec, added, stackSpecs));
}

/** Whether the service runs the same as before, apart from scaling and restarts. */
function isOperation({ tx }: Rights, before: Service, after: Service): boolean {
  const bare = (spec = ServiceSpec.create()): ServiceSpec => ({
    ...spec,
    mode: spec.mode?.kind === 'replicated' ? undefined : spec.mode,
    autoscale: undefined,
    task: spec.task && { ...spec.task, forceUpdate: 0 },
    // Every update drops the services that were removed.
    allowFrom: spec.allowFrom.filter((id) => tx.get('service', id) !== undefined),
  });
  // A restart resolves the images that have no digest yet.
  const hasSameImages = before.imageDigests.every((one) =>
    after.imageDigests.some(({ image, digest }) => image === one.image && digest === one.digest),
  );
  const isSameState = before.isRemoving === after.isRemoving;
  return isSameState && hasSameImages && isSameSpec(bare(after.spec), bare(before.spec));
}

function checkServices(rights: Rights, changes: readonly Change<'service'>[]): void {
  const { tx } = rights;
  const earlier = changes.flatMap(({ before }) => before ?? []);
  const written = new Set(changes.map(({ after }) => after?.id));
  const specsBefore = (stack: string): readonly (ServiceSpec | undefined)[] =>
    [...[...tx.byIndex('service', 'stack', stack)].filter(({ id }) => !written.has(id)), ...earlier]
      .filter(({ spec }) => stackOf(spec) === stack)
      .flatMap(({ spec, previousSpec }) => [spec, previousSpec]);
  for (const { before, after } of changes) {
    const { name = '', dependsOn = [] } = (before ?? after)?.spec ?? {};
    if (before !== undefined && after !== undefined && isOperation(rights, before, after)) {
      // A service of another stack may have asked to be restarted with one of the caller's.
      const isDependent =
        isSame(before.spec?.mode, after.spec?.mode) &&
        isSame(before.spec?.autoscale, after.spec?.autoscale) &&
        dependsOn.some(
          ({ service, isRestarted }) => isRestarted && written.has(tx.serviceByName(service)?.id),
        );
      if (!isDependent)
        rights.requireRole(Role.OPERATOR, stackOf(before.spec), `changing service ${name}`);
      continue;
    }
    const action = 'a change of a service other than scaling or restarting it';
    if (before !== undefined) rights.requireRole(Role.DEPLOYER, stackOf(before.spec), action);
    if (after?.spec === undefined || after.isRemoving) continue;
    const stack = stackOf(after.spec);
    rights.requireRole(Role.DEPLOYER, stack, `service ${name}`);
    // A change of its mode replaces the object.
    const old = (before ?? earlier.find(({ spec }) => spec?.name === name))?.spec;
    requireUnlocked(rights, old, 'changing it');
    checkSpec(rights, `service ${name}`, after.spec, old, specsBefore(stack));
    if (after.previousSpec !== old)
      requireUnlocked(
        rights,
        after.previousSpec,
        'a change while a failed update could restore it',
      );
    requireSafeRollback(rights, stack);
  }
}

/** The checks that networks, volumes, secrets and configs have in common. Settings that they already had are allowed. */
function checkObject<T extends Labelled>(
  rights: Rights,
  type: string,
  table: Table<T>,
  before: T | undefined,
  after: T | undefined,
): void {
  for (const spec of [before, after])
    if (spec !== undefined)
      rights.requireRole(Role.DEPLOYER, stackOf(spec), `${type} ${spec.name}`);
  if (after === undefined) return;
  const [stack, object] = [stackOf(after), `${type} ${after.name}`];
  const known = stackOf(before) === stack ? before : undefined;
  if (known === undefined) checkName(rights, object, after);
  // The namespace's other stacks would take it for the Secret, ConfigMap or claim that they refer to.
  const namespace = after.labels[namespaceLabel];
  if (namespace !== undefined && namespace !== known?.labels[namespaceLabel])
    if (!rights.deploys(namespace)) {
      const need = onStacks(`the namespace ${namespace}`, 'use one with the name of your stack');
      rights.require(stack, object, [{ ...need, field: 'spec.labels' }]);
    }
  const added = addedUses(usesOf(table, after), usesOf(table, known));
  rights.require(stack, object, needsOf(rights, after, added));
}

/** PERMISSION_DENIED unless the caller may change what these services run with. `action` e.g. "changing secret x". */
export function requireChangeable(rights: Rights, users: readonly Service[], action: string): void {
  for (const { spec } of users) {
    if (!rights.deploys(stackOf(spec)))
      throw new ClusterError(
        'PERMISSION_DENIED',
        `${action} needs the role deployer on every stack that uses it: ask an admin`,
        { details: { role: 'deployer' } },
      );
    requireUnlocked(rights, spec, action);
  }
}

/** The stack's tests and hooks that read a secret or config. */
function testsWith({ tx }: Rights, stack: string, kind: FileKind, name: string): ServiceSpec[] {
  const revision = stackRevisions(tx, tx.byName('stack', stack)?.id ?? '').at(-1);
  const isNamed = (file: FileReference): boolean =>
    [file.source, file.name].some((one) => one.toLowerCase() === name.toLowerCase());
  const { tests, hooks } = StackSpec.decode(revision?.spec ?? new Uint8Array(0));
  return [...tests, ...hooks].filter((test) =>
    containersOf(test).some((container) => container[`${kind}s`].some(isNamed)),
  );
}

function checkFiles(rights: Rights, kind: FileKind, changes: readonly Change<FileKind>[]): void {
  const { tx } = rights;
  for (const { before, after } of changes) {
    // A new revision is a new object.
    const old =
      before ?? changes.find((one) => one.before?.spec?.name === after?.spec?.name)?.before;
    checkObject(
      rights,
      kind,
      kind === 'secret' ? objects.secret : objects.config,
      old?.spec,
      after?.spec,
    );
    if (after?.spec === undefined || after.isReplaced || before?.isReplaced === false) continue;
    const { name, labels } = after.spec;
    const [stack, action] = [stackOf(after.spec), `changing ${kind} ${name}`];
    requireChangeable(rights, servicesWith(tx, kind, name), action);
    if (rights.hasHost(stack)) continue;
    for (const test of testsWith(rights, stack, kind, name)) requireUnlocked(rights, test, action);
    if (sharingLabel in labels) throw hostRefusal(`${action}, which is shared,`, 'data');
    const isForBackups = [...(kind === 'secret' ? tx.list('volume') : [])].some(
      ({ spec }) => spec?.backup?.secret.toLowerCase() === name.toLowerCase(),
    );
    if (isForBackups) throw hostRefusal(`${action}, which says where backups go,`, 'data');
    requireSafeRollback(rights, stack);
  }
}

/** PERMISSION_DENIED unless the caller may put other data into the volume. */
export function requireReplaceableData(rights: Rights, spec: VolumeSpec | undefined): void {
  const [stack, name] = [stackOf(spec), spec?.name ?? ''];
  if (rights.hasHost(stack)) return;
  const users = servicesMounting(rights, name.toLowerCase());
  requireChangeable(rights, users, `replacing the data of volume ${name}`);
  requireSafeRollback(rights, stack);
}

/** PERMISSION_DENIED if the node is a manager, although the cluster has workers. */
export function requireNodeChoice(
  rights: Rights,
  spec: VolumeSpec | undefined,
  nodeId: string,
): void {
  const need = managersNeed(rights, ({ id }) => id === nodeId);
  if (need !== undefined)
    rights.require(stackOf(spec), `volume ${spec?.name}`, [{ ...need, field: 'node_ref' }]);
}

/** The command runs in the tasks that mount the volume, so it needs the rights to enter each of them. */
function requireCommandRights(rights: Rights, volume: Volume, spec: VolumeSpec): void {
  const action = `a backup command for volume ${spec.name}`;
  const users = servicesMounting(rights, spec.name.toLowerCase());
  requireChangeable(rights, users, action);
  for (const { previousSpec } of users) requireUnlocked(rights, previousSpec, action);
  // A task may be older than both specs of its service.
  for (const { serviceName: name, labels, spec: task } of usersOf(rights.tx, volume))
    requireUnlocked(rights, ServiceSpec.create({ name, labels, task }), action);
  requireSafeRollback(rights, stackOf(spec));
}

function checkVolume(rights: Rights, { before, after }: Change<'volume'>): void {
  checkObject(rights, 'volume', objects.volume, before?.spec, after?.spec);
  if (after?.spec === undefined || after.isRemoving) return;
  const { spec, move, epoch } = after;
  const { command = '' } = spec.backup ?? {};
  if (command !== '' && command !== before?.spec?.backup?.command)
    requireCommandRights(rights, after, spec);
  if (move !== undefined && before?.move === undefined)
    requireNodeChoice(rights, spec, move.nodeId);
  if (before !== undefined && before.epoch !== epoch) requireReplaceableData(rights, spec);
  if (before !== undefined) return;
  // The tasks of another stack would mount it in place of a volume of their own.
  const users = servicesMounting(rights, spec.name.toLowerCase());
  if (users.every((one) => rights.deploys(stackOf(one.spec)))) return;
  const need = onStacks(
    `the name ${spec.name}, which another stack mounts,`,
    'choose another name',
  );
  rights.require(stackOf(spec), `volume ${spec.name}`, [{ ...need, field: 'spec.name' }]);
}

function checkQuotas(rights: Rights, table: Counted, changes: readonly Change<Counted>[]): void {
  // Whoever may scale every stack takes nothing from others.
  const role = table === 'service' ? Role.OPERATOR : Role.DEPLOYER;
  if (rights.has(role, '')) return;
  for (const stack of new Set(changes.map(({ after }) => stackOf(after?.spec))))
    if (stack !== '' && !rights.hasHost(stack, role))
      rights.require(stack, `stack ${stack}`, quotaNeeds(rights.tx, stack, table, changes));
}

/**
 * PERMISSION_DENIED for the first change that the caller may not make. Tasks and revisions of services are written only
 * together with their service. Who may write the tables that belong to no stack is decided by the method alone.
 */
export function checkChanges(rights: Rights, all: readonly Change[]): void {
  // First, so that the refusal says nothing about the objects in a stack.
  const stacks = changesOf(all, 'stack');
  for (const change of stacks) checkStack(rights, change);
  for (const change of changesOf(all, 'stackRevision')) checkRevision(rights, change);
  for (const { before, after } of changesOf(all, 'network'))
    checkObject(rights, 'network', objects.network, before?.spec, after?.spec);
  for (const change of changesOf(all, 'volume')) checkVolume(rights, change);
  checkServices(rights, changesOf(all, 'service'));
  for (const kind of ['secret', 'config'] as const) checkFiles(rights, kind, changesOf(all, kind));
  for (const { before, after } of stacks)
    if (after !== undefined && after.revision !== before?.revision)
      requireSafeRollback(rights, after.name);
  for (const table of ['service', 'network', 'volume', 'secret', 'config'] as const)
    checkQuotas(rights, table, changesOf(all, table));
}
