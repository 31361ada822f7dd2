/** Warnings about the ways in which a service can lose its data or have it damaged. */
import { MountKind, UpdateOrder, mountText, writtenMountsOf } from '#proto';
import type { Mount, Service, ServiceSpec } from '#proto';
import { parseConstraint } from '#scheduler';
import type { ReadTransaction } from '../../store/types.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { constraintsOf, isGlobal, replicasOf } from '../../base/tasks/service-config.ts';
import { isWanted } from '../../base/tasks/task-state.ts';
import { serviceBackupWarnings } from '../../volumes/backup-places.ts';
import { sharedVolumesIn, unsharedMountsOf } from '../../volumes/sole-writer.ts';

/** Tasks of a service that are looked at for the volumes of their images. */
const tasksMax = 100;

/** Constraint keys that many nodes have in common by nature. */
const broadKeys: ReadonlySet<string> = new Set(['role', 'os', 'architecture']);

const isTemplate = ({ source }: Mount): boolean => source.includes('{{');

export function sharingAdvice(mount: Mount): string {
  const how =
    mount.kind === MountKind.CLUSTER && !isTemplate(mount)
      ? `run 'tsctl volume update --shared ${mount.source}'`
      : "add 'shared' to the mount";
  return `if several writers are safe, ${how} (Compose: x-tessera: {shared: true})`;
}

function writerWarnings(tx: ReadTransaction, service: Service, spec: ServiceSpec): string[] {
  const warnings: string[] = [];
  const mounts = unsharedMountsOf(spec.task, sharedVolumesIn(tx));
  const [first] = mounts;
  const isStartFirst = [spec.update?.order, spec.rollback?.order].includes(UpdateOrder.START_FIRST);
  if (first !== undefined && isStartFirst)
    warnings.push(
      `start-first would let two tasks write to ${mountText(first)}, so tasks are replaced stop-first: ${sharingAdvice(first)}`,
    );
  const isOnePerNode = spec.task?.placement?.replicasMaxPerNode === 1;
  const common = mounts.find(
    (mount) => !isTemplate(mount) && (mount.kind === MountKind.CLUSTER || !isOnePerNode),
  );
  if (common !== undefined && replicasOf(service) > 1) {
    const who = `${replicasOf(service)} replicas${common.kind === MountKind.CLUSTER ? '' : ', if on the same node,'}`;
    warnings.push(
      `${who} write to ${mountText(common)} at once, which destroys most databases: give each its own` +
        ` (type=cluster,source=NAME-{{.Task.Slot}}), or, ${sharingAdvice(common)}`,
    );
  }
  return warnings;
}

/** Whether the user has chosen the nodes, by name or by label. */
function isPinned({ task }: ServiceSpec): boolean {
  const { nodeSelector = {}, nodeAffinity } = task?.placement ?? {};
  return (
    Object.keys(nodeSelector).length > 0 ||
    nodeAffinity?.required !== undefined ||
    constraintsOf(task)
      .map(parseConstraint)
      .some(({ isEqual, key }) => isEqual && !broadKeys.has(key.kind))
  );
}

function stayingWarning(mount: Mount): string[] {
  const { kind, source, isExisting, isShared } = mount;
  const pin = 'add the constraint node.hostname==NODE';
  // A shared path is likely the same storage on all nodes.
  if (kind === MountKind.BIND && !isShared)
    return [
      `the data in ${source} stays on one node, while the task may move to another: ${pin}, or use a cluster volume`,
    ];
  // Tasks of an existing volume run only on nodes that have it.
  if (kind !== MountKind.VOLUME || isExisting) return [];
  const convert = isTemplate(mount) ? 'use type=cluster' : `run 'tsctl volume convert ${source}'`;
  return [
    `${source} is a local volume, so a task that moves to another node starts without its data: ${convert}, or ${pin}`,
  ];
}

/** Only nodes know what an image declares, so this is empty until a task has been prepared. */
export function imageVolumeWarnings(tx: ReadTransaction, service: Service): readonly string[] {
  if (isJob(service)) return [];
  const { containers = [], initContainers = [] } = service.spec?.task ?? {};
  const mounts = [...containers, ...initContainers].flatMap((container) => container.mounts);
  let count = 0;
  for (const task of tx.tasksOfService(service.id)) {
    if (!isWanted(task)) continue;
    if (++count > tasksMax) break;
    const paths = task.status?.imageVolumes ?? [];
    if (paths.length === 0) continue;
    return paths
      .filter((path) => !mounts.some(({ target }) => target === path))
      .map(
        (path) =>
          `the image keeps data in ${path} (VOLUME), which is empty again in each new task: mount a volume there to keep it, or a tmpfs if it is not needed`,
      );
  }
  return [];
}

/** One line each. */
export function dataWarnings(tx: ReadTransaction, service: Service): readonly string[] {
  const { spec } = service;
  if (spec === undefined || service.isRemoving) return [];
  const mounts = writtenMountsOf(spec.task);
  const mayMove = mounts.length > 0 && !isGlobal(service) && !isPinned(spec);
  return [
    ...(isJob(service) ? [] : writerWarnings(tx, service, spec)),
    ...new Set(mayMove ? mounts.flatMap(stayingWarning) : []),
    ...imageVolumeWarnings(tx, service),
    ...serviceBackupWarnings(tx, spec),
  ];
}
