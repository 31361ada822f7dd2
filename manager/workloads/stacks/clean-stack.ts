/** Removes objects that a stack no longer needs: services first, then the objects they used. */
import type { Ms } from '#lib';
import {
  MountKind,
  ServiceSpec,
  StackChange,
  StackChangeKind,
  StackDeployment,
  StackSpec,
  StackState,
  StackStatus,
  VolumeOperationKind,
  backupSecrets,
} from '#proto';
import type { Config, Network, Secret, Service, Stack, StackRevision, Volume } from '#proto';
import type { FileKind } from '../../base/objects/refs.ts';
import { servicesWith } from '../secrets/file-users.ts';
import { filesOfSpec } from '../../store/file-keys.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { servicesMounting } from '../../volumes/service-volumes.ts';
import { volumesOfStack } from './stack-snapshots.ts';
import { servicesOfStack, startRemoval } from './apply-stack.ts';
import { leftServices, stackRevisions } from './stack-revisions.ts';
import { keyLabel, policies, policyLabel } from '#spec/namespace';
import { isInStack } from '#spec/stack-label';
import { isHandMadeNamespace, isKept, networksOfNamespaces } from './namespaces.ts';
import { servicesWithRouteSecret } from '../../ingress/routes.ts';
import { unscoped } from '../../store/unscoped.ts';

/** Maximum objects changed in one transaction, */
const changesPerStep = 500;
/** and maximum bytes of encoded service specs. The last spec may exceed the limit. */
const specBytesPerStep = 1_000_000;

type Type = 'services' | 'networks' | 'secrets' | 'configs' | 'volumes';

interface Wanted {
  isUnwanted(type: Type, name: string): boolean;
}

interface Part {
  readonly name?: string;
  readonly spec?: { readonly name: string } | undefined;
}

const types: readonly Type[] = ['services', 'networks', 'secrets', 'configs', 'volumes'];

function namesIn(specs: readonly StackSpec[]): ReadonlyMap<Type, ReadonlySet<string>> {
  const namesOf = (type: Type): string[] =>
    specs
      .flatMap((spec): readonly Part[] => spec[type])
      .map((one) => one.name ?? one.spec?.name ?? '');
  return new Map(types.map((type) => [type, new Set(namesOf(type))]));
}

/** Whether all of the stack's objects should be removed. */
function isUnwantedWhole({ status, revision, deployment }: Stack): boolean {
  return (
    status?.state === StackState.REMOVING ||
    (status?.state === StackState.FAILED &&
      status.failedRevision === revision &&
      deployment?.keepsFailed !== true)
  );
}

/** The revisions that failed, were replaced before they were ready, or were undone by a rollback. */
function failedOf(revisions: readonly StackRevision[]): ReadonlySet<StackRevision> {
  const rollbacks = revisions.filter(({ restoredRevision }) => restoredRevision > 0);
  const isUndone = (given: number): boolean =>
    rollbacks.some(({ number, restoredRevision }) => restoredRevision < given && given < number);
  return new Set(
    revisions.filter(
      ({ number, status }) => status?.state !== StackState.DEPLOYED || isUndone(number),
    ),
  );
}

/** Whether earlier deployments may have left objects behind. */
export const hasFailures = (tx: ReadTransaction, { id, revision }: Stack): boolean =>
  [...failedOf(stackRevisions(tx, id))].some(({ number }) => number !== revision);

/**
 * Decides which objects to remove. Without pruning, these are only objects added after the restored revision, and
 * networks, secrets and configs that only failed deployments had. An undone deployment lists what it had added.
 */
function wantedOf(tx: ReadTransaction, stack: Stack): Wanted {
  const isWhole = isUnwantedWhole(stack);
  const revisions = stackRevisions(tx, stack.id);
  const specs = revisions.map((one) => [one, StackSpec.decode(one.spec)] as const);
  const namesOf = (isMeant: (one: StackRevision) => boolean): ReturnType<typeof namesIn> =>
    namesIn(specs.flatMap(([one, spec]) => (isMeant(one) ? [spec] : [])));
  const present = revisions.find(({ number }) => number === stack.revision);
  const restored = present?.restoredRevision ?? 0;
  // Every deployment of manifests prunes, so it spares what was put into the stack by hand.
  const hasManifests = specs.some(([one, spec]) => one === present && spec.namespace !== '');
  const deployed = hasManifests ? namesOf(() => true) : undefined;
  const isPruned = (type: Type, name: string): boolean =>
    stack.status?.state === StackState.REMOVING ||
    (stack.deployment?.isPruning === true && deployed?.get(type)?.has(name) !== false);
  const wanted = namesOf((one) => !isWhole && one === present);
  const added = namesOf(({ number }) => isWhole || (restored > 0 && number > restored));
  const left = isWhole || restored === 0 ? undefined : leftServices(tx, stack, restored);
  const isAdded = (type: Type, name: string): boolean =>
    added.get(type)?.has(name) === true && !(type === 'services' && left?.has(name) === true);
  const failures = failedOf(revisions);
  const good = namesOf((one) => !failures.has(one));
  const failed = namesOf((one) => failures.has(one));
  const isLeft = (type: Type, name: string): boolean =>
    type !== 'services' && failed.get(type)?.has(name) === true && !good.get(type)?.has(name);
  const undone = stack.deployment?.isRollback === true ? present?.undone : undefined;
  if (undone !== undefined)
    return {
      isUnwanted: (type, name) =>
        (type !== 'volumes' && undone[type].includes(name)) ||
        (wanted.get(type)?.has(name) !== true && isLeft(type, name)),
    };
  return {
    isUnwanted: (type, name) =>
      wanted.get(type)?.has(name) !== true &&
      (isPruned(type, name) || isAdded(type, name) || isLeft(type, name)),
  };
}

/** Whether a remaining service is configured to use the object. Leftovers, such as an address, are released later. */
const isUser = ({ isRemoving, spec }: Service, id: string): boolean =>
  !isRemoving &&
  (spec?.task?.networks.some(({ network }) => network === id) === true ||
    filesOfSpec(spec?.task).includes(id));

/** Who uses the object: services of the stack that are still being removed, or others. */
function userOf(
  tx: ReadTransaction,
  stack: string,
  index: 'file' | 'network',
  id: string,
): 'none' | 'own' | 'other' {
  let user: 'none' | 'own' = 'none';
  for (const service of tx.byIndex('service', index, id)) {
    if (!isInStack(service.spec, stack) || isUser(service, id)) return 'other';
    user = 'own';
  }
  for (const { labels } of tx.byIndex('task', index, id)) {
    if (!isInStack({ labels }, stack)) return 'other';
    user = 'own';
  }
  return user;
}

const routeUsersOf = (tx: ReadTransaction, kind: string, { spec }: Secret | Config): Service[] =>
  kind === 'secret' ? [...servicesWithRouteSecret(tx, spec?.name ?? '')] : [];

const isOfStack = ({ spec }: Network | Secret | Config | Volume, stack: string): boolean =>
  isInStack(spec, stack);

/** Remaining volumes that have backups, by the lowercase name of the secret their backups use. */
function backupsBySecret(
  tx: ReadTransaction,
  stack: string,
  removesVolumes: boolean,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const volume of tx.list('volume')) {
    const isGoing = volume.isRemoving || (removesVolumes && isOfStack(volume, stack));
    for (const secret of isGoing ? [] : backupSecrets(volume.spec?.backup))
      found.set(secret, volume.spec?.name ?? '');
  }
  return found;
}

/** Whether a rollback, or the cleanup after it, is in progress. */
const isRollingBack = ({ status, deployment }: Stack): boolean =>
  deployment?.isRollback === true &&
  (deployment.isCleaning ||
    status?.state === StackState.DEPLOYING ||
    status?.state === StackState.ROLLING_BACK);

/** The services that a rollback in progress will remove, e.g. the failed one, which is kept briefly for its logs. */
export function leftByRollback(tx: ReadTransaction, stack: Stack): (name: string) => boolean {
  if (!isRollingBack(stack)) return () => false;
  const wanted = wantedOf(tx, stack);
  return (name) => wanted.isUnwanted('services', name);
}

/** The services that are about to be removed, by a rollback or by the pruning after a deployment. */
export function leftForRemoval(tx: ReadTransaction, stack: Stack): (name: string) => boolean {
  if (!isRollingBack(stack) && stack.deployment?.isCleaning !== true) return () => false;
  const wanted = wantedOf(tx, stack);
  return (name) => wanted.isUnwanted('services', name);
}

export interface Cleaning {
  readonly isDone: boolean;
  readonly recheckAtMs: Ms;
}

/** Removes as many services as one transaction can write. */
function startRemovals(tx: WriteTransaction, services: readonly Service[]): void {
  let bytes = 0;
  for (const service of services.slice(0, changesPerStep)) {
    if (bytes >= specBytesPerStep) return;
    bytes += ServiceSpec.encode(ServiceSpec.create(service.spec)).length;
    startRemoval(tx, service);
  }
}

function removeServices(tx: WriteTransaction, stack: Stack, wanted: Wanted, nowMs: Ms): Cleaning {
  const logsUntilMs = stack.deployment?.keepsLogsUntilMs ?? 0;
  let recheckAtMs = Infinity;
  let isDone = true;
  const unwanted: Service[] = [];
  for (const service of servicesOfStack(tx, stack.name)) {
    const name = service.spec?.name ?? '';
    if (!wanted.isUnwanted('services', name)) continue;
    if (isKept(service) && !service.isRemoving && stack.deployment?.isRollback !== true) continue;
    isDone = false;
    if (service.isRemoving) continue;
    if (name === stack.status?.failedService && nowMs < logsUntilMs) recheckAtMs = logsUntilMs;
    else unwanted.push(service);
  }
  startRemovals(tx, unwanted);
  return { isDone, recheckAtMs };
}

const needsVolumes = ({ spec }: Secret | Config): boolean =>
  spec?.labels[policyLabel] === policies.withVolumes;

/** Whether a secret or config of the stack stays because of its policy. */
function stayingFiles(
  tx: ReadTransaction,
  stack: string,
  removesVolumes: boolean,
): (file: Secret | Config) => boolean {
  const isStaying = (volume: Volume): boolean =>
    !removesVolumes || isKept(volume) || usersOf(tx, volume).some((one) => isOutliving(one, stack));
  const hasVolumes = volumesOfStack(tx, stack).some(isStaying);
  return (file) => isKept(file) || (hasVolumes && needsVolumes(file));
}

const usersOf = (tx: ReadTransaction, volume: Volume): readonly Service[] =>
  servicesMounting(tx, volume).flatMap((name) => tx.serviceByName(name) ?? []);

const isOutliving = (service: Service, stack: string): boolean =>
  !isInStack(service.spec, stack) || isKept(service);

/** Whether a clone of it has yet to get its data. */
const isBeingCloned = (tx: ReadTransaction, { id }: Volume): boolean =>
  [...unscoped(tx).list('volume')].some(
    ({ operation, isRemoving }) =>
      !isRemoving && operation?.kind === VolumeOperationKind.CLONE && operation.sourceId === id,
  );

const filesOfStack = (tx: ReadTransaction, kind: FileKind, stack: string): (Secret | Config)[] =>
  [...tx.list(kind)].filter((file) => !file.isReplaced && isOfStack(file, stack));

/** The keys of Secrets and ConfigMaps that pruning will remove once `spec` is deployed. `left`: the services that go too. */
export function prunedFiles(
  tx: ReadTransaction,
  spec: StackSpec,
  left: readonly string[],
): readonly StackChange[] {
  if (spec.namespace === '') return [];
  const wanted = namesIn([spec]);
  const stays = stayingFiles(tx, spec.name, false);
  const backups = backupsBySecret(tx, spec.name, false);
  return (['secret', 'config'] as const).flatMap((type) =>
    filesOfStack(tx, type, spec.name).flatMap((file) => {
      const { name = '', labels = {} } = file.spec ?? {};
      if (!(keyLabel in labels) || wanted.get(`${type}s`)?.has(name) || stays(file)) return [];
      const isUsed =
        (type === 'secret' && backups.has(name.toLowerCase())) ||
        servicesWith(tx, type, name).some(
          (one) => !one.isRemoving && !left.includes(one.spec?.name ?? ''),
        );
      return isUsed ? [] : StackChange.create({ kind: StackChangeKind.REMOVED, type, name });
    }),
  );
}

const keptLine = (type: string, { spec }: Service | Secret | Config | Volume): string =>
  `${type} ${spec?.name ?? ''} stays, because it has ${policyLabel}=keep: 'tsctl ${type} rm ${spec?.name ?? ''}' removes it`;

/** The objects that their policy keeps when the stack is removed; one line each. */
function keptByPolicy(tx: ReadTransaction, stack: string, removesVolumes: boolean): string[] {
  const secrets = filesOfStack(tx, 'secret', stack);
  const parts = {
    service: servicesOfStack(tx, stack),
    secret: secrets,
    config: filesOfStack(tx, 'config', stack),
    volume: removesVolumes ? volumesOfStack(tx, stack) : [],
  };
  const lines = Object.entries(parts).flatMap(([type, all]) =>
    [...all].filter(isKept).map((one) => keptLine(type, one)),
  );
  if (secrets.filter(needsVolumes).some(stayingFiles(tx, stack, removesVolumes)))
    lines.push(
      `the secrets of ${stack} stay with its volumes, so that a new installation has the passwords for their data${removesVolumes ? '' : ': --volumes removes both'}`,
    );
  return lines;
}

/** Objects that others use are kept. `more`: the transaction is full. */
function removeObjects(
  tx: WriteTransaction,
  stack: Stack,
  wanted: Wanted,
): 'done' | 'waiting' | 'more' {
  const { name } = stack;
  const backups = backupsBySecret(tx, name, stack.deployment?.removesVolumes === true);
  const stays = stayingFiles(tx, name, stack.deployment?.removesVolumes === true);
  let isDone = true;
  let changes = 0;
  for (const kind of ['secret', 'config'] as const)
    for (const file of tx.list(kind)) {
      if (file.isReplaced || !isOfStack(file, name)) continue;
      if (!wanted.isUnwanted(`${kind}s`, file.spec?.name ?? '') || stays(file)) continue;
      if (kind === 'secret' && backups.has((file.spec?.name ?? '').toLowerCase())) continue;
      if (routeUsersOf(tx, kind, file).length > 0) continue;
      const user = userOf(tx, name, 'file', file.id);
      if (user === 'own') isDone = false;
      if (user !== 'none') continue;
      if (++changes > changesPerStep) return 'more';
      // Its name is free, and the object stays as long as a revision needs it.
      tx.update(kind, { ...file, isReplaced: true });
    }
  const shared = isUnwantedWhole(stack) ? networksOfNamespaces(tx, stack) : [];
  for (const network of tx.list('network')) {
    const isOwn =
      isOfStack(network, name) &&
      !isHandMadeNamespace(network) &&
      wanted.isUnwanted('networks', network.spec?.name ?? '');
    if (!isOwn && !shared.includes(network.id)) continue;
    const user = userOf(tx, name, 'network', network.id);
    if (user === 'own') isDone = false;
    if (user !== 'none') continue;
    if (++changes > changesPerStep) return 'more';
    tx.remove('network', network.id);
  }
  for (const volume of stack.deployment?.removesVolumes === true ? tx.list('volume') : []) {
    if (volume.isRemoving || !isOfStack(volume, name) || isKept(volume)) continue;
    if (servicesMounting(tx, volume).length > 0) continue;
    if (isBeingCloned(tx, volume)) isDone = false;
    else if (++changes > changesPerStep) return 'more';
    else tx.update('volume', { ...volume, isRemoving: true });
  }
  return isDone ? 'done' : 'waiting';
}

/** The objects that are kept when the stack is removed, and why; one line each. */
export function usedByOthers(
  tx: ReadTransaction,
  stack: string,
  removesVolumes: boolean,
): readonly string[] {
  const lines = keptByPolicy(tx, stack, removesVolumes);
  for (const [secret, volume] of backupsBySecret(tx, stack, removesVolumes)) {
    const file = tx.byName('secret', secret);
    if (file !== undefined && isOfStack(file, stack))
      lines.push(
        `secret ${file.spec?.name ?? ''} stays, because the backups of volume ${volume} need it`,
      );
  }
  const note = (type: string, name: string, users: Iterable<Service>): void => {
    const others = [...users].filter(({ spec }) => !isInStack(spec, stack));
    if (others.length === 0) return;
    const names = others.slice(0, 5).map(({ spec }) => spec?.name ?? '');
    const more = others.length > names.length ? ' and others' : '';
    lines.push(`${type} ${name} stays, because it is in use by ${names.join(', ')}${more}`);
  };
  for (const kind of ['secret', 'config'] as const)
    for (const file of tx.list(kind))
      if (!file.isReplaced && isOfStack(file, stack))
        note(kind, file.spec?.name ?? '', [
          ...tx.byIndex('service', 'file', file.id),
          ...routeUsersOf(tx, kind, file),
        ]);
  for (const network of tx.list('network'))
    if (isOfStack(network, stack))
      note('network', network.spec?.name ?? '', tx.byIndex('service', 'network', network.id));
  for (const volume of removesVolumes ? volumesOfStack(tx, stack) : []) {
    const name = volume.spec?.name ?? '';
    note('volume', name, usersOf(tx, volume));
    if (isBeingCloned(tx, volume))
      lines.push(`volume ${name} is being cloned: the removal waits until that is done`);
  }
  for (const name of removesVolumes ? localVolumesOf(tx, stack) : [])
    lines.push(
      `local volume ${name} stays on its nodes: an admin can remove it with 'tsctl volume rm --local ${name}'`,
    );
  return lines;
}

/** The local volumes that are named after the stack and that its services mount. */
function localVolumesOf(tx: ReadTransaction, stack: string): ReadonlySet<string> {
  const mounts = servicesOfStack(tx, stack)
    .flatMap(({ spec }) => [
      ...(spec?.task?.containers ?? []),
      ...(spec?.task?.initContainers ?? []),
    ])
    .flatMap(({ mounts: own }) => own)
    .filter(
      ({ kind, source, content }) =>
        kind === MountKind.VOLUME && source.startsWith(`${stack}_`) && !content,
    );
  return new Set(mounts.map(({ source }) => source));
}

/**
 * Removes the volumes that the removal of a stack has kept, and returns a line for each that stays. Undefined if the
 * stack exists, or has left none.
 */
export function removeLeftVolumes(
  tx: WriteTransaction,
  stack: string,
): readonly string[] | undefined {
  if (tx.byName('stack', stack) !== undefined) return undefined;
  const volumes = volumesOfStack(tx, stack);
  const secrets = filesOfStack(tx, 'secret', stack).filter(needsVolumes);
  if (volumes.length + secrets.length === 0) return undefined;
  const lines: string[] = [];
  let changes = 0;
  for (const volume of volumes) {
    const [user] = servicesMounting(tx, volume);
    if (isKept(volume)) lines.push(keptLine('volume', volume));
    else if (user !== undefined)
      lines.push(`volume ${volume.spec?.name ?? ''} stays, because it is in use by ${user}`);
    else if (isBeingCloned(tx, volume))
      lines.push(`volume ${volume.spec?.name ?? ''} stays, because it is being cloned`);
    else if (++changes <= changesPerStep) tx.update('volume', { ...volume, isRemoving: true });
  }
  for (const secret of volumesOfStack(tx, stack).length === 0 ? secrets : []) {
    const isUsed =
      userOf(tx, stack, 'file', secret.id) !== 'none' ||
      routeUsersOf(tx, 'secret', secret).length > 0 ||
      backupsBySecret(tx, stack, true).has((secret.spec?.name ?? '').toLowerCase());
    if (!isUsed && ++changes <= changesPerStep)
      tx.update('secret', { ...secret, isReplaced: true });
  }
  if (changes > changesPerStep)
    lines.push(`${changes - changesPerStep} more volumes are left: run the command again`);
  return lines;
}

/** Starts removing a stack and its services; the leader then removes the objects they used. */
export function removeStack(
  tx: WriteTransaction,
  stack: Stack,
  removesVolumes: boolean,
  nowMs: Ms,
): void {
  const status = StackStatus.create({ state: StackState.REMOVING, startedAtMs: nowMs });
  tx.update('stack', { ...stack, status, deployment: StackDeployment.create({ removesVolumes }) });
  startRemovals(
    tx,
    servicesOfStack(tx, stack.name).filter((one) => !one.isRemoving && !isKept(one)),
  );
}

/** One step of the removal; the next follows once objects are deleted. At the end the stack itself is removed. */
export function cleanStack(tx: WriteTransaction, stack: Stack, nowMs: Ms): Cleaning {
  const wanted = wantedOf(tx, stack);
  const services = removeServices(tx, stack, wanted, nowMs);
  if (!services.isDone) return services;
  const objects = removeObjects(tx, stack, wanted);
  if (objects !== 'done')
    return { isDone: false, recheckAtMs: objects === 'more' ? nowMs : Infinity };
  if (stack.status?.state === StackState.REMOVING) {
    for (const { id } of stackRevisions(tx, stack.id)) tx.remove('stackRevision', id);
    tx.remove('stack', stack.id);
  } else {
    const ended = { isCleaning: false, removesFailed: false };
    const deployment = { ...StackDeployment.create(stack.deployment), ...ended };
    tx.update('stack', { ...stack, deployment });
  }
  return { isDone: true, recheckAtMs: Infinity };
}
