import { ClusterError } from '#lib';
import type { Service, ServiceSpec } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { isJobSpec } from '../tasks/job-config.ts';
import { replicasOf } from '../tasks/service-config.ts';
import { sharedVolumesIn, unsharedMountsOf } from '../volumes/sole-writer.ts';

/**
 * FAILED_PRECONDITION if a service that writes to a volume seems to have been renamed: the old one runs until the
 * deployment is done, or longer, so both would write to the same files. `left`: services that `specs` no longer has.
 */
export function requireNoRenamedWriter(
  tx: ReadTransaction,
  specs: readonly ServiceSpec[],
  left: readonly Service[],
  isPartial: boolean,
): void {
  /** Values are sources. Services that share a volume on purpose seldom have the same image and target. */
  const writesOf = (spec: ServiceSpec | undefined): ReadonlyMap<string, string> => {
    if (spec === undefined || isJobSpec(spec)) return new Map();
    const repository = spec.task?.containers[0]?.image.replace(/(?::[^:/@]*)?(?:@.*)?$/, '');
    const mounts = unsharedMountsOf(spec.task, sharedVolumesIn(tx));
    return new Map(
      mounts.map(({ source, target }) => [`${repository} ${source} ${target}`, source]),
    );
  };
  const added = specs.filter(({ name }) => tx.serviceByName(name) === undefined);
  for (const old of left.filter((service) => replicasOf(service) > 0))
    for (const [key, source] of writesOf(old.spec)) {
      const next = added.find((spec) => writesOf(spec).has(key));
      if (next === undefined) continue;
      const name = old.spec?.name ?? old.id;
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `service ${next.name} would write to ${source} while ${name}, which is ${isPartial ? 'not being deployed' : 'no longer in the stack'}, still does:` +
          ` run 'tsctl service rm ${name}' first, ${isPartial ? 'deploy all services, ' : ''}or declare the volume shared`,
      );
    }
}
