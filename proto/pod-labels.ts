/** The labels of pods, which the conversion of manifests and the nodes' network policies both match. */
import { SelectorOperator } from './gen/tessera.ts';
import type { Expression } from './gen/tessera.ts';

export const namespaceLabel = 'io.kubernetes.namespace';
export const nameLabel = 'io.kubernetes.name';
/** On services: the kind of workload. */
export const kindLabel = 'io.kubernetes.kind';

/** The labels that differ between the pods of a StatefulSet or an indexed Job. */
export const indexLabels = {
  podName: 'statefulset.kubernetes.io/pod-name',
  podIndex: 'apps.kubernetes.io/pod-index',
  jobIndex: 'batch.kubernetes.io/job-completion-index',
} as const;

type Labels = Readonly<Record<string, string>>;

/** The labels of the pod in a slot, given those of its service. */
export function labelsOfSlot(labels: Labels, slot: number): Labels {
  const index = String(slot - 1);
  const { podName, podIndex, jobIndex } = indexLabels;
  if (slot === 0) return labels;
  if (labels[kindLabel] === 'StatefulSet')
    return { ...labels, [podName]: `${labels[nameLabel]}-${index}`, [podIndex]: index };
  const isJob = labels[kindLabel] === 'Job' || labels[kindLabel] === 'CronJob';
  return isJob ? { ...labels, [jobIndex]: index } : labels;
}

/** No expressions match everything. Comparisons, which only selectors of nodes have, match nothing. */
export const matchesLabels = (labels: Labels, expressions: readonly Expression[]): boolean =>
  expressions.every(({ key, operator, values }) => {
    const has = Object.hasOwn(labels, key);
    if (operator === SelectorOperator.EXISTS) return has;
    if (operator === SelectorOperator.DOES_NOT_EXIST) return !has;
    const isListed = has && values.includes(labels[key] ?? '');
    return operator === (isListed ? SelectorOperator.IN : SelectorOperator.NOT_IN);
  });
