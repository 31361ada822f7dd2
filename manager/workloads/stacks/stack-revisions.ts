/** The deployments of stacks. Owns the table `stackRevision`. */
import { ClusterError } from '#lib';
import { Service, StackRevision, StackServiceState, StackSpec, StackState } from '#proto';
import type { ImageDigest, ServiceSpec, Stack, StackSecret } from '#proto';
import type { FileKind } from '../../base/objects/refs.ts';
import { revisionOf } from '../../base/objects/revisions.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';

/** Maximum earlier revisions per stack. */
const revisionsMax = 10;
/** Maximum total size of their encoded specs. */
const revisionBytesMax = 4 << 20;

const none = new Uint8Array(0);

/** In ascending order of number, since ids are ordered. */
const idOf = (stackId: string, number: number): string =>
  `${stackId}.${String(number).padStart(10, '0')}`;

/** Oldest first. */
export function stackRevisions(tx: ReadTransaction, stackId: string): readonly StackRevision[] {
  return [...tx.byIndex('stackRevision', 'stack', stackId)];
}

/** The values that plans and diffs of the stack or its services must not print. None if there is no such stack. */
export function hiddenValuesOf(tx: ReadTransaction, stackName = ''): readonly string[] {
  const stack = tx.byName('stack', stackName);
  const revisions = stack === undefined ? [] : stackRevisions(tx, stack.id);
  return [...new Set(revisions.flatMap(({ hiddenValues }) => hiddenValues))];
}

/** The specs of all revisions after this one, without the data of files. */
export function specsSince(tx: ReadTransaction, { id }: Stack, number: number): StackSpec[] {
  return stackRevisions(tx, id)
    .filter((one) => one.number > number)
    .map(({ spec }) => StackSpec.decode(spec));
}

export interface LeftService {
  readonly id: string;
  /** As in the last successful deployment that had it. */
  readonly spec: ServiceSpec;
  readonly imageDigests: readonly ImageDigest[];
}

/** Leftover services that may run alongside a revision's own, by name: from earlier revisions, and never pruned. */
function leftBeside(revisions: readonly StackRevision[], number: number): Map<string, LeftService> {
  let left = new Map<string, LeftService>();
  for (const one of revisions) {
    if (one.number > number || one.status?.state !== StackState.DEPLOYED) continue;
    // A rollback removes what was added since, and nothing else.
    if (one.restoredRevision > 0) left = leftBeside(revisions, one.restoredRevision);
    else if (!one.keepsLeft) left.clear();
    for (const [at, spec] of StackSpec.decode(one.spec).services.entries()) {
      const { id = '', imageDigests = [] } = one.services[at] ?? {};
      if (one.number === number) left.delete(spec.name);
      else left.set(spec.name, { id, spec, imageDigests });
    }
  }
  return left;
}

/** The leftover services that ran alongside this revision's own and still exist, by name. */
export function leftServices(
  tx: ReadTransaction,
  { id: stackId }: Stack,
  number: number,
): ReadonlyMap<string, LeftService> {
  const left = leftBeside(stackRevisions(tx, stackId), number);
  return new Map([...left].filter(([, { id }]) => tx.get('service', id)?.isRemoving === false));
}

/** NOT_FOUND if it is no longer kept. */
export function findStackRevision(
  tx: ReadTransaction,
  { id, name }: Stack,
  number: number,
): StackRevision {
  const found = tx.get('stackRevision', idOf(id, number));
  if (found !== undefined) return found;
  throw new ClusterError(
    'NOT_FOUND',
    `stack ${name} has no revision ${number}: see 'tsctl stack history ${name}'`,
  );
}

/** Without secret and config data, which is stored in those objects. */
function bareSpec(spec: StackSpec): StackSpec {
  const bare = (files: readonly StackSecret[]): readonly StackSecret[] =>
    files.map((one) => ({ ...one, data: none }));
  return { ...spec, secrets: bare(spec.secrets), configs: bare(spec.configs) };
}

export function serviceStateOf(service: Service): StackServiceState {
  const { id, specVersion, imageDigests } = service;
  const revision = revisionOf(service).number;
  return StackServiceState.create({ id, specVersion, imageDigests, revision });
}

/** The revision for a stack as it has just been written. */
export function revisionNow(
  tx: ReadTransaction,
  stackId: string,
  number: number,
  spec: StackSpec,
): StackRevision {
  const idsOf = (kind: FileKind, files: readonly StackSecret[]): readonly string[] =>
    files.map((one) => tx.byName(kind, one.spec?.name ?? '')?.id ?? '');
  return StackRevision.create({
    id: idOf(stackId, number),
    stackId,
    number,
    spec: StackSpec.encode(bareSpec(spec)),
    secretIds: idsOf('secret', spec.secrets),
    configIds: idsOf('config', spec.configs),
    chart: spec.chart,
    services: spec.services.map(({ name }) =>
      serviceStateOf(tx.serviceByName(name) ?? Service.create()),
    ),
  });
}

/** Whether restoring either revision gives the same result. */
export function isSameContent(a: StackRevision, b: StackRevision): boolean {
  const bytes = (one: StackRevision): Uint8Array =>
    StackRevision.encode(
      StackRevision.create({
        spec: one.spec,
        secretIds: one.secretIds,
        configIds: one.configIds,
        services: one.services.map(({ imageDigests }) =>
          StackServiceState.create({ imageDigests }),
        ),
      }),
    );
  return Buffer.compare(bytes(a), bytes(b)) === 0;
}

/** Adds a revision, and removes the oldest ones beyond the limits. Revision number `kept` is never removed. */
export function addRevision(tx: WriteTransaction, revision: StackRevision, kept: number): void {
  tx.create('stackRevision', revision);
  let bytes = 0;
  let count = 0;
  for (const { id, number, spec } of stackRevisions(tx, revision.stackId).toReversed()) {
    bytes += spec.length;
    const isWithin = count <= revisionsMax && bytes <= revisionBytesMax;
    if (count > 0 && number !== kept && !isWithin) tx.remove('stackRevision', id);
    count++;
  }
}

/**
 * The spec of a revision with the data of its secrets and configs. A file that has since been removed is replaced by the
 * current one of the same name; without one it has no data.
 */
export function contentOf(tx: ReadTransaction, revision: StackRevision): StackSpec {
  const spec = StackSpec.decode(revision.spec);
  const filled = (
    kind: FileKind,
    files: readonly StackSecret[],
    ids: readonly string[],
  ): readonly StackSecret[] =>
    files.map((one, at) => {
      const file = tx.get(kind, ids[at] ?? '') ?? tx.byName(kind, one.spec?.name ?? '');
      return { ...one, data: file?.data ?? none };
    });
  return {
    ...spec,
    secrets: filled('secret', spec.secrets, revision.secretIds),
    configs: filled('config', spec.configs, revision.configIds),
  };
}
