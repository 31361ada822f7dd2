/** Puts the errors of the managers' checks into the words of a manifest. */
import type { UsageError } from '#lib';
import { causeAfter } from '../catalogue/faults.ts';
import type { Fault } from '../catalogue/faults.ts';
import type { Entry } from '../catalogue/settings.ts';
import { namesIn } from '../catalogue/table.ts';
import type { Workload } from './context.ts';
import type { Field } from './read/field.ts';

export function workloadProblem({ object, pod, sources }: Workload, fault: Fault): UsageError {
  // The task's resources are those of the first container.
  const { isInit = false, index = 0 } = fault.container ?? {};
  const container = pod.get(isInit ? 'initContainers' : 'containers').items()[index];
  const roots: Readonly<Record<string, Field | undefined>> = {
    ...{ container, pod, spec: object.root.get('spec') },
    ...sources,
  };
  const fieldsOf = (entry: Entry | undefined): readonly Field[] =>
    namesIn(entry?.row.kubernetes).flatMap((name) => {
      const [root = '', key = '', ...further] = name.split('.');
      return roots[root]?.get(key, ...further) ?? [];
    });
  const written = (entry: Entry | undefined): Field | undefined =>
    fieldsOf(entry).find(({ isSet }) => isSet);
  const entry = fault.entries.find(written);
  const field = written(entry) ?? (fault.container && container) ?? object.root;
  const cause = causeAfter(entry, fault, (_, other) => {
    const path = (written(other) ?? fieldsOf(other)[0])?.path;
    return path?.replace(`${container?.path}.`, '').replace(`${pod.path}.`, '');
  });
  return field.problem(cause);
}
