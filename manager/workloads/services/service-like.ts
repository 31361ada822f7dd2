/** Services that are created like another one, for one-off commands. */
import type { Service, ServiceSpec } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { keepCredentials } from './normalise-spec.ts';

/** Clients cannot copy registry credentials, because reads never return them. */
export function withLoginOf(model: Service | undefined, spec: ServiceSpec): ServiceSpec {
  const task = model?.spec?.task;
  if (task === undefined) return spec;
  const containers = [...task.containers, ...task.initContainers];
  return keepCredentials(spec, { ...spec, task: { ...task, containers } });
}

/** What `model` may connect to on isolated networks is not open to its copy. */
export function isolationWarnings(tx: ReadTransaction, model: Service): readonly string[] {
  const name = model.spec?.name ?? '';
  const isolated = (model.spec?.task?.networks ?? []).flatMap(({ network }) => {
    const spec = tx.get('network', network)?.spec;
    return spec?.isIsolated === true ? spec.name : [];
  });
  return isolated.map(
    (network) =>
      `network ${network} is isolated, and --allow-from ${name} does not admit this command: use 'tsctl exec ${name} sh' to reach such services`,
  );
}
