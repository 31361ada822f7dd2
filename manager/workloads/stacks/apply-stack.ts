/** Reconciles a stack's objects with its spec, in one transaction. Unchanged objects are not written. */
import { ClusterError, newId } from '#lib';
import type { Ms, Random } from '#lib';
import { CanaryState, Service, ServiceSpec, StackChange, StackChangeKind } from '#proto';
import type {
  Config,
  ImageDigest,
  NetworkSpec,
  Secret,
  SecretSpec,
  StackSpec,
  UpdateStatus,
  VolumeSpec,
} from '#proto';
import { withoutResets } from '#spec/volume-storage';
import { within } from '#spec/validation';
import { isInStack, stackLabel, stackOf } from '#spec/stack-label';
import { isTaskChanged, keepCredentials } from '../services/normalise-spec.ts';
import { redactServiceSpec } from '../../base/objects/redact.ts';
import type { FileKind } from '../../base/objects/refs.ts';
import { requireDependencies, waitingForAll } from '../services/service-dependencies.ts';
import { requireNoServiceConflict } from '../services/service-networks.ts';
import { createFile, replaceFile } from '../secrets/write-file.ts';
import {
  newService,
  isSameMode,
  resolveReferences,
  restartDependents,
  serviceAfter,
  specAfter,
  withNewTasks,
} from '../services/write-service.ts';
import { createNetwork } from '../networks/write-network.ts';
import { removeWithRevisions, reviseService } from '../../base/objects/revisions.ts';
import { withoutRun } from '../../leader/orchestrator/job-runs.ts';
import { hasFinished, withoutSecondRun } from '../../leader/orchestrator/run-once.ts';
import { hasFailedForGood } from '../../leader/orchestrator/service-progress.ts';
import { resumedStatus } from '../services/update-status.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isSkipped } from '../../base/tasks/halted.ts';
import { requireOwnCertificates } from '../../ingress/certificates/own-certificates-io.ts';
import { isJobSpec, isUnscheduledJob } from '../../base/tasks/job-config.ts';
import { areSameDigests, isSame } from '../../base/tasks/task-comparer.ts';
import { isUpdatePaused } from '../../base/tasks/update-state.ts';
import { withRestoredCommand } from '../../volumes/backup-command.ts';
import { requireCopies } from '../../volumes/require-copies.ts';
import { requireServable } from '../../volumes/served-volumes.ts';
import { convertedLabel, createVolume, volumeAfter } from '../../volumes/write-volume.ts';
import { isRepeated, isSameManifest, joinNamespace, requireOwnNames } from './namespaces.ts';
import { deployedStorage, mergedStorage } from './stack-disks.ts';
import { attachAuthServers } from '../services/service-routes.ts';

const { CREATED, UPDATED, UNCHANGED, REMOVED } = StackChangeKind;

export interface StackContent {
  /** As returned by `checkedStack`. */
  readonly spec: StackSpec;
  readonly digestsOf: (spec: ServiceSpec, present: Service | undefined) => readonly ImageDigest[];
  /** Services to remove, by name. */
  readonly removed: ReadonlySet<string>;
  /** The status of changed services if this is a rollback. */
  readonly rollback?: UpdateStatus;
  /** In a rollback: the services that run once, and had already done so with these specs, by name. */
  readonly finished?: ReadonlySet<string>;
}

export interface Surroundings {
  readonly random: Random;
  readonly nowMs: Ms;
}

/** The services of a stack, in the order of their ids. */
export function servicesOfStack(tx: ReadTransaction, stack: string): readonly Service[] {
  return [...tx.byIndex('service', 'stack', stack)];
}

class StackWriter {
  readonly #tx: WriteTransaction;
  readonly #content: StackContent;
  readonly #surroundings: Surroundings;
  readonly changes: StackChange[] = [];
  /** Services whose tasks an update replaces. */
  readonly #replaced = new Set<string>();

  constructor(tx: WriteTransaction, content: StackContent, surroundings: Surroundings) {
    this.#tx = tx;
    this.#content = content;
    this.#surroundings = surroundings;
  }

  get isChanged(): boolean {
    return this.changes.some(({ kind }) => kind !== UNCHANGED);
  }

  write(): void {
    const { networks, volumes, secrets, configs, services } = this.#content.spec;
    this.changes.push(...joinNamespace(this.#tx, this.#content.spec, () => this.#newId()));
    for (const spec of networks) this.#note('network', spec, () => this.#network(spec));
    for (const { spec, data } of secrets)
      if (spec !== undefined) this.#note('secret', spec, () => this.#file('secret', spec, data));
    for (const { spec, data } of configs)
      if (spec !== undefined) this.#note('config', spec, () => this.#file('config', spec, data));
    // Their backups may need the secrets.
    const deployed = deployedStorage(this.#tx, this.#content.spec);
    for (const spec of volumes)
      this.#note('volume', spec, () => this.#volume(spec, deployed.get(spec.name)));
    this.#removeServices();
    const before = services.map(({ name }) => this.#tx.serviceByName(name)?.spec);
    this.#services(services);
    if (this.#content.rollback !== undefined) return;
    this.#checkCertificates(before);
    requireOwnNames(this.#tx, this.#content.spec);
  }

  /** `before`: the former specs of the services. */
  #checkCertificates(before: readonly (ServiceSpec | undefined)[]): void {
    const changed = this.changes.filter(({ type, kind }) => type === 'secret' && kind === UPDATED);
    const rotated = new Set(changed.map(({ name }) => name));
    this.#content.spec.services.forEach(({ name }, at) => {
      const spec = this.#tx.serviceByName(name)?.spec;
      if (spec !== undefined)
        within(`service ${name}`, () =>
          requireOwnCertificates(this.#tx, spec, before[at], rotated),
        );
    });
  }

  #newId(): string {
    return newId(this.#surroundings.random);
  }

  #note(type: string, { name }: { readonly name: string }, write: () => StackChangeKind): void {
    const kind = within(`${type} ${name}`, write);
    this.changes.push(StackChange.create({ kind, type, name }));
  }

  /** ALREADY_EXISTS for an object that is not part of the stack. */
  #requireOwn(type: string, name: string, labels: Readonly<Record<string, string>> = {}): void {
    const stack = this.#content.spec.name;
    const owner = stackOf({ labels });
    if (owner === stack) return;
    const whose = owner === '' ? 'does not belong to a stack' : `belongs to stack ${owner}`;
    const remedy =
      type === 'service'
        ? 'remove it, or choose another name'
        : 'declare it as external, or choose another name';
    throw new ClusterError('ALREADY_EXISTS', `it exists and ${whose}: ${remedy}`, {
      details: { [type]: name },
    });
  }

  #network(spec: NetworkSpec): StackChangeKind {
    const present = this.#tx.byName('network', spec.name);
    if (present === undefined) {
      createNetwork(this.#tx, this.#newId(), spec);
      return CREATED;
    }
    this.#requireOwn('network', spec.name, present.spec?.labels);
    if (!isSame({ ...present.spec, labels: {} }, { ...spec, labels: {} }))
      throw new ClusterError(
        'FAILED_PRECONDITION',
        'network settings cannot be changed: rename the network, and the services move to the new one',
        { details: { network: present.id } },
      );
    if (isSame(present.spec?.labels, spec.labels)) return UNCHANGED;
    this.#tx.update('network', { ...present, spec });
    return UPDATED;
  }

  #volume(spec: VolumeSpec, deployed: VolumeSpec['storage']): StackChangeKind {
    const present = this.#tx.byName('volume', spec.name);
    if (present === undefined) {
      createVolume(this.#tx, this.#newId(), { ...spec, storage: withoutResets(spec.storage) });
      return CREATED;
    }
    const { labels = {} } = present.spec ?? {};
    // A local volume does not record the stack that used it.
    const isTakenOver = convertedLabel in labels && !(stackLabel in labels);
    if (!isTakenOver) this.#requireOwn('volume', spec.name, labels);
    // A schedule that was set manually is kept.
    const backup = spec.backup ?? present.spec?.backup;
    // Likewise. Compose files declare it on the mounts.
    const isShared = spec.isShared || present.spec?.isShared === true;
    const storage = mergedStorage(present, spec.storage, deployed);
    const next = volumeAfter(this.#tx, present, { ...spec, backup, isShared, storage });
    if (isSame(next.spec, present.spec)) return UNCHANGED;
    const isRollback = this.#content.rollback !== undefined;
    if (!isRollback) requireCopies(this.#tx, spec.name, storage, present);
    if (!isRollback) requireServable(this.#tx, spec.name, storage, present);
    this.#tx.update('volume', isRollback ? withRestoredCommand(present, next) : next);
    return UPDATED;
  }

  #file(kind: FileKind, spec: SecretSpec, data: Uint8Array): StackChangeKind {
    const tx = this.#tx;
    const present = tx.byName(kind, spec.name);
    const hasContent = (file: Secret | Config): boolean =>
      file.spec?.templateDriver === spec.templateDriver && Buffer.compare(file.data, data) === 0;
    if (present !== undefined) {
      this.#requireOwn(kind, spec.name, present.spec?.labels);
      if (hasContent(present)) {
        if (isSame(present.spec, spec)) return UNCHANGED;
        tx.update(kind, { ...present, spec });
        return UPDATED;
      }
    }
    // An earlier revision with this content is used again, so that tasks that still have it are not replaced.
    for (const earlier of tx.byIndex(kind, 'state', 'replaced')) {
      if (earlier.spec?.name !== spec.name || !hasContent(earlier)) continue;
      if (present !== undefined) tx.update(kind, { ...present, isReplaced: true });
      tx.update(kind, { ...earlier, spec, isReplaced: false });
      return present === undefined ? CREATED : UPDATED;
    }
    const file = { id: this.#newId(), spec, data };
    if (present === undefined) createFile(tx, kind, file);
    else replaceFile(tx, kind, present, file);
    return present === undefined ? CREATED : UPDATED;
  }

  #removeServices(): void {
    for (const name of this.#content.removed) {
      const service = this.#tx.serviceByName(name);
      const isOurs = isInStack(service?.spec, this.#content.spec.name);
      if (service === undefined || service.isRemoving || !isOurs) continue;
      startRemoval(this.#tx, service);
      this.changes.push(StackChange.create({ kind: REMOVED, type: 'service', name }));
    }
  }

  #services(specs: readonly ServiceSpec[]): void {
    const tx = this.#tx;
    // Services may refer to each other, and take over ports: all exist first, and conflicts are checked last.
    const created = new Set<string>();
    for (const { name, labels } of specs) {
      const present = tx.serviceByName(name);
      if (present === undefined) created.add(name);
      else within(`service ${name}`, () => this.#requireOwn('service', name, present.spec?.labels));
      if (present === undefined)
        tx.create(
          'service',
          Service.create({ id: this.#newId(), spec: ServiceSpec.create({ name, labels }) }),
        );
    }
    const jobs: string[] = [];
    for (const spec of specs)
      this.#note('service', spec, () => {
        if (created.has(spec.name)) return this.#createService(spec);
        const kind = this.#updateService(spec);
        if (kind === UNCHANGED && isUnscheduledJob(spec) && isRepeated(spec)) jobs.push(spec.name);
        return kind;
      });
    for (const { name } of specs) {
      const service = tx.serviceByName(name);
      if (service?.spec === undefined) continue;
      const { id, spec } = service;
      within(`service ${name}`, () => {
        requireNoServiceConflict(tx, id, spec);
        requireDependencies(tx, spec);
      });
    }
    this.#restartDependents();
    if (this.isChanged && this.#content.rollback === undefined)
      for (const name of jobs) this.#repeatJob(name);
  }

  #restartDependents(): void {
    const tx = this.#tx;
    const versionOf = (name: string): number => tx.serviceByName(name)?.specVersion ?? 0;
    const before = this.changes.map(({ name }) => versionOf(name));
    const isRollback = this.#content.rollback !== undefined;
    for (const { name } of this.#content.spec.services)
      attachAuthServers(tx, name, this.#surroundings.nowMs);
    restartDependents(
      tx,
      [...this.#replaced],
      this.#surroundings.nowMs,
      isRollback,
      this.#replaced,
    );
    this.changes.forEach((change, at) => {
      const isRestarted = change.type === 'service' && versionOf(change.name) !== before[at];
      if (isRestarted) this.changes[at] = { ...change, kind: UPDATED };
    });
  }

  #createService(spec: ServiceSpec): StackChangeKind {
    const placeholder = this.#present(spec);
    const resolved = resolveReferences(this.#tx, spec);
    const digests = this.#content.digestsOf(spec, undefined);
    const { id, meta } = placeholder;
    this.#tx.update('service', { ...this.#newService(id, resolved, digests), meta });
    return CREATED;
  }

  #newService(id: string, spec: ServiceSpec, digests: readonly ImageDigest[]): Service {
    const { nowMs } = this.#surroundings;
    const service = newService(id, spec, digests, nowMs);
    if (this.#content.rollback === undefined) return service;
    return isUnscheduledJob(spec) ? withoutRun(service, undefined, nowMs) : this.#restored(service);
  }

  /** A rollback does not run a service again that runs once. */
  #restored(service: Service): Service {
    const { rollback, finished } = this.#content;
    if (rollback === undefined) return service;
    return withoutSecondRun(this.#tx, service, finished?.has(service.spec?.name ?? ''));
  }

  #present({ name }: ServiceSpec): Service {
    const service = this.#tx.serviceByName(name);
    if (service === undefined) throw new ClusterError('INTERNAL', 'the service does not exist');
    return service;
  }

  #updateService(given: ServiceSpec): StackChangeKind {
    const tx = this.#tx;
    const { nowMs } = this.#surroundings;
    const present = this.#present(given);
    const old = present.spec ?? given;
    if (!isSameMode(old, given)) {
      // Its tasks are removed, and do not count as those of the new service.
      removeWithRevisions(tx, present.id);
      const digests = this.#content.digestsOf(given, present);
      tx.create('service', this.#newService(this.#newId(), resolveReferences(tx, given), digests));
      return UPDATED;
    }
    const { rollback } = this.#content;
    const isSameRun = isSameManifest(old, given) && !present.isRemoving && rollback === undefined;
    // Any other task spec would start a finished Pod again.
    if (isSameRun && hasFinished(present, tx.tasksOfService(present.id))) {
      const spec = { ...specAfter(tx, present, given), task: old.task };
      if (isSame(spec, old)) return UNCHANGED;
      const next = serviceAfter(present, { spec, imageDigests: present.imageDigests, nowMs });
      reviseService(tx, present, withoutUnusedPorts(next), nowMs);
      return UPDATED;
    }
    const wanted = withForcedUpdates(
      specAfter(tx, present, rollback === undefined ? given : withCurrentLogin(given, old)),
      old,
    );
    const found = this.#content.digestsOf(given, present);
    const imageDigests = areSameDigests(found, present.imageDigests) ? present.imageDigests : found;
    const isChanged = isTaskChanged(old, wanted) || imageDigests !== present.imageDigests;
    const isNotRun = rollback !== undefined && isUnscheduledJob(wanted);
    const isRetried =
      !isChanged &&
      !isNotRun &&
      !present.isRemoving &&
      hasFailedForGood(present, tx.tasksOfService(present.id));
    // The tasks of a skipped service may be those of a failed deployment with this same spec.
    const isForced = isRetried || (isChanged && isSkipped(present) && rollback === undefined);
    const spec = isForced ? withNewTasks(wanted) : wanted;
    const isReplacing = isChanged || isRetried;
    if (isNotRun && !isReplacing && !present.isRemoving && isSame(spec, old)) {
      const stopped = withoutRun(present, present, nowMs);
      if (stopped.jobStatus !== present.jobStatus) tx.update('service', stopped);
      return UNCHANGED;
    }
    const base = isReplacing ? present : this.#resumed(present);
    if (!isReplacing && !present.isRemoving && isSame(spec, old)) {
      if (base === present) return UNCHANGED;
      tx.update('service', base);
      return UPDATED;
    }
    const next = serviceAfter(base, {
      spec,
      imageDigests,
      nowMs,
      rollback: isReplacing || isNotRun ? rollback : undefined,
    });
    // A new label, or another hook to wait for, is no reason to run it again.
    const bare = (one: ServiceSpec): ServiceSpec => ({ ...one, labels: {}, dependsOn: [] });
    const isSameJob =
      isUnscheduledJob(spec) &&
      ((!isReplacing && isSame(bare(spec), bare(old))) ||
        (isSameRun && !isSkipped(present) && !hasFailedForGood(present, [])));
    if (isSameJob && !isRepeated(spec) && !present.isRemoving && rollback === undefined) {
      reviseService(tx, present, { ...next, jobStatus: present.jobStatus }, nowMs);
      return UPDATED;
    }
    const waiting = isReplacing || isJobSpec(spec) ? waitingForAll(spec) : present.dependencyStatus;
    const wasStopped = present.dependencyStatus?.wasStopped === true;
    const dependencyStatus =
      rollback === undefined ? waiting && { ...waiting, wasStopped } : undefined;
    const written = { ...withoutUnusedPorts(next), isRemoving: false, dependencyStatus };
    const revised = isReplacing ? this.#restored(written) : written;
    if (isReplacing && !isNotRun && !isSkipped(revised)) this.#replaced.add(spec.name);
    reviseService(tx, present, revised, nowMs);
    return UPDATED;
  }

  /** An update or rollback that was paused, e.g. after a failure, is resumed. */
  #resumed(present: Service): Service {
    const isWaiting = present.updateStatus?.canary === CanaryState.WAITING;
    if (!isUpdatePaused(present) || isWaiting) return present;
    return {
      ...present,
      updateStatus: resumedStatus(present, false, this.#surroundings.nowMs),
    };
  }

  /** One-shot jobs belong to a deployment: they run with each one that changes something. */
  #repeatJob(name: string): void {
    const service = this.#tx.serviceByName(name);
    if (service?.spec === undefined) return;
    const { spec, imageDigests } = service;
    const { nowMs } = this.#surroundings;
    const next = serviceAfter(service, { spec, imageDigests, nowMs });
    this.#tx.update('service', { ...next, dependencyStatus: waitingForAll(spec) });
  }
}

/** Current credentials take precedence over an earlier revision's, which may have been revoked. */
function withCurrentLogin(earlier: ServiceSpec, present: ServiceSpec): ServiceSpec {
  const bare = redactServiceSpec(earlier) ?? earlier;
  return keepCredentials(keepCredentials(bare, present), earlier);
}

/** Forced updates of a service are not part of its stack. */
function withForcedUpdates(spec: ServiceSpec, old: ServiceSpec): ServiceSpec {
  const forceUpdate = Math.max(spec.task?.forceUpdate ?? 0, old.task?.forceUpdate ?? 0);
  return spec.task === undefined || spec.task.forceUpdate === forceUpdate
    ? spec
    : { ...spec, task: { ...spec.task, forceUpdate } };
}

/** Without assigned ports that the spec no longer asks for, so that another service can use them immediately. */
function withoutUnusedPorts(service: Service): Service {
  const { endpoint, spec } = service;
  if (endpoint === undefined) return service;
  const wanted = spec?.endpoint?.ports ?? [];
  const ports = endpoint.ports.filter((given) =>
    wanted.some(
      ({ publishedPort, targetPort }) =>
        publishedPort === given.publishedPort ||
        (publishedPort === 0 && targetPort === given.targetPort),
    ),
  );
  return ports.length === endpoint.ports.length
    ? service
    : { ...service, endpoint: { ...endpoint, ports } };
}

/** Its tasks are stopped, and its ports are freed immediately. */
export function startRemoval(tx: WriteTransaction, service: Service): void {
  const { spec, endpoint } = service;
  tx.update('service', {
    ...service,
    isRemoving: true,
    spec: spec && { ...spec, endpoint: spec.endpoint && { ...spec.endpoint, ports: [] } },
    endpoint: endpoint && { ...endpoint, ports: [] },
  });
}

/** For plans: removes the objects that the leader would remove at the end of a deployment with these changes. */
export function removeListed(tx: WriteTransaction, changes: readonly StackChange[]): void {
  for (const { kind, type, name } of changes) {
    const service = type === 'service' && kind === REMOVED ? tx.serviceByName(name) : undefined;
    if (service !== undefined && !service.isRemoving) startRemoval(tx, service);
    if (kind !== REMOVED || (type !== 'secret' && type !== 'config')) continue;
    const file = tx.byName(type, name);
    if (file !== undefined) tx.update(type, { ...file, isReplaced: true });
  }
}

const types = ['network', 'volume', 'secret', 'config', 'service'];

/** Returns what happened to each object, by type. */
export function applyStack(
  tx: WriteTransaction,
  content: StackContent,
  surroundings: Surroundings,
): readonly StackChange[] {
  const writer = new StackWriter(tx, content, surroundings);
  writer.write();
  return writer.changes.toSorted((a, b) => types.indexOf(a.type) - types.indexOf(b.type));
}
