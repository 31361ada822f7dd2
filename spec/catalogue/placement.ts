/** The fields that decide where tasks run. */
import * as proto from '#proto';
import { userPriorityMax } from '../limits.ts';
import { unreachableTaintKey } from '../placement/reserved-taints.ts';
import { checked, coded, each, onNode, onStacks, open, ruled, setting, table } from './table.ts';
import { choice, integer, taskCount } from './values.ts';

export const expressions = table(proto.Expression, each(checked, 'key operator values'));
const nodeTerm = table(proto.NodeTerm, { expressions, fields: expressions });
const selector = table(proto.TaskSelector, { labels: open, expressions });

/** Affinity rules also apply to the tasks that they select. */
const term = table(proto.AffinityTerm, {
  ...each(open, 'topologyKey matchLabelKeys mismatchLabelKeys'),
  selector,
  stacks: ruled((names: readonly string[]) => names.map((name) => ({ kind: 'stack', name }))),
  isAnyStack: ruled(
    (isSet: boolean) => isSet && onStacks('an affinity rule for the tasks of all stacks'),
  ),
});

const affinity = table(proto.ServiceAffinity, {
  required: term,
  preferred: table(proto.PreferredAffinityTerm, { weight: open, term }),
});

const toleration = table(proto.Toleration, {
  ...each(open, 'operator value effect seconds'),
  // Tolerating a lost node only delays the replacement of the service's own tasks.
  key: ruled(
    (key: string) =>
      key !== unreachableTaintKey &&
      onNode(key === '' ? 'tolerating all taints' : `tolerating the taint ${key}`),
  ),
});

const notAboveZero = ruled((priority: number) => priority > 0 && onStacks('a --priority above 0'));
const preemption = choice<proto.PreemptionPolicy>('policy', proto.PreemptionPolicyNames);

export const placement = table(proto.Placement, {
  constraints: coded('constraint', checked, {
    compose: 'deploy.placement.constraints',
    docker: 'Placement.Constraints',
  }),
  preferences: coded('placement-pref', open, {
    compose: 'deploy.placement.preferences',
    docker: 'Placement.Preferences',
  }),
  replicasMaxPerNode: setting('replicas-max-per-node', taskCount, open, {
    help: 'maximum number of tasks per node; 0 = unlimited (default 0)',
    label: 'Max per node',
    compose: 'deploy.placement.max_replicas_per_node',
    docker: 'Placement.MaxReplicas',
  }),
  priority: setting('priority', integer(-userPriorityMax, userPriorityMax), notAboveZero, {
    help: 'scheduling priority; tasks with a higher priority are scheduled first (default 0)',
    kubernetes: ['pod.priority', 'pod.priorityClassName'],
  }),
  preemptionPolicy: setting('preemption-policy', preemption, open, {
    help: 'which tasks this service may preempt: lower-priority or never (default lower-priority)',
    kubernetes: 'pod.preemptionPolicy',
  }),
  platforms: { ...table(proto.Platform, each(open, 'os architecture')), compose: 'platform' },
  tolerations: { ...toleration, flag: 'toleration', kubernetes: 'pod.tolerations' },
  nodeSelector: { ...checked, flag: 'node-selector', kubernetes: 'pod.nodeSelector' },
  nodeAffinity: {
    ...table(proto.NodeAffinity, {
      required: table(proto.NodeTerms, { terms: nodeTerm }),
      preferred: table(proto.PreferredNodeTerm, { weight: open, term: nodeTerm }),
    }),
    flag: 'node-affinity',
    kubernetes: 'pod.affinity.nodeAffinity',
  },
  affinity: { ...affinity, flag: 'affinity', kubernetes: 'pod.affinity.podAffinity' },
  antiAffinity: { ...affinity, flag: 'anti-affinity', kubernetes: 'pod.affinity.podAntiAffinity' },
  // It counts only tasks of the same stack.
  topologySpread: {
    ...table(proto.TopologySpread, {
      ...each(open, 'maxSkew topologyKey action minDomains matchLabelKeys'),
      ...each(open, 'isNodeAffinityIgnored areTaintsHonoured'),
      selector,
    }),
    flag: 'spread',
    kubernetes: 'pod.topologySpreadConstraints',
  },
});
