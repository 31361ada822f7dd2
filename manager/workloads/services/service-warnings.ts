import { Availability, MountKind, PublishMode, replicasMaxOf } from '#proto';
import type { Service, ServiceSpec } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { stoppedNote } from '../../base/tasks/halted.ts';
import { dataWarnings } from './data-warnings.ts';
import { diskWarnings } from './disk-warnings.ts';
import { routeWarnings } from './service-routes.ts';

/** Warnings about valid specs that probably do not do what was intended; one line each. */
export function serviceWarnings(tx: ReadTransaction, service: Service): readonly string[] {
  const warnings: string[] = [];
  const { spec } = service;
  if (spec === undefined) return warnings;
  if (service.isStopped) warnings.push(stoppedNote(service));
  const fixed = spec.endpoint?.ports.find(
    ({ publishedPort, mode }) => publishedPort !== 0 && mode === PublishMode.HOST,
  );
  const replicas = spec.mode?.kind === 'replicated' ? replicasMaxOf(spec) : 0;
  if (fixed !== undefined && replicas > 1) {
    let nodes = 0;
    for (const node of tx.list('node'))
      if (node.spec?.availability === Availability.ACTIVE) nodes++;
    if (replicas > nodes)
      warnings.push(
        `only one of ${replicas} replicas fits on each node, because they publish host port` +
          ` ${fixed.publishedPort}; active nodes: ${nodes}`,
      );
  }
  if (spec.update?.order === 1 && fixed !== undefined)
    warnings.push(
      `--update-order start-first with fixed host port ${fixed.publishedPort}: the new task` +
        ' cannot start on the node of the old one',
    );
  if (spec.autoscale?.min === 0 && (spec.endpoint?.ports.length ?? 0) > 0)
    warnings.push(
      'with --autoscale min=0, only requests to routes start the service and keep it running:' +
        ' connections to its published ports do not',
    );
  for (const name of absentVolumes(tx, spec))
    warnings.push(
      `no node has volume ${name}, so tasks wait for it: run 'tsctl volume create ${name}' before you create the service`,
    );
  return [
    ...warnings,
    ...dataWarnings(tx, service),
    ...diskWarnings(tx, service),
    ...routeWarnings(tx, service),
  ];
}

/** Local volumes that must already exist (e.g. external volumes in Compose files) but that no node has. */
function absentVolumes(tx: ReadTransaction, { task }: ServiceSpec): ReadonlySet<string> {
  const absent = new Set<string>();
  for (const { mounts } of [...(task?.initContainers ?? []), ...(task?.containers ?? [])])
    for (const { kind, isExisting, source } of mounts)
      if (kind === MountKind.VOLUME && isExisting) absent.add(source);
  if (absent.size === 0) return absent;
  for (const { description } of tx.list('node'))
    for (const name of description?.volumes ?? []) absent.delete(name);
  return absent;
}
