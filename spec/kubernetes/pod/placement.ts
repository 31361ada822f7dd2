/** Where pods may run. The scheduler has Kubernetes' rules, so only the names of well-known labels change. */
import { AffinityTerm, Expression, NodeAffinity, NodeTerm, Placement, Toleration } from '#proto';
import { PreemptionPolicy, SelectorOperator, SpreadAction, TaintEffect } from '#proto';
import { TaskSelector, TolerationOperator, TopologySpread } from '#proto';
import type { ServiceAffinity } from '#proto';
import { userPriorityMax } from '../../limits.ts';
import { namespaceLabel } from '../../namespace.ts';
import type { Field } from '../read/field.ts';
import { selectorOf } from '../selector.ts';
import type { PodScope } from './scope.ts';

const required = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferred = 'preferredDuringSchedulingIgnoredDuringExecution';

const nodeKeys: ReadonlyMap<string, string> = new Map([
  ['kubernetes.io/hostname', 'node.hostname'],
  ['kubernetes.io/os', 'node.platform.os'],
  ['kubernetes.io/arch', 'node.platform.arch'],
  ['beta.kubernetes.io/os', 'node.platform.os'],
  ['beta.kubernetes.io/arch', 'node.platform.arch'],
]);
const nodeKey = (key: string): string => nodeKeys.get(key) ?? key;

/** Labels by which Kubernetes tells the versions of a workload apart. */
const taskKey = (key: string): string =>
  ['pod-template-hash', 'controller-revision-hash'].includes(key) ? 'service.version' : key;

/** The value for the word in `field`. */
function chosen<T>(field: Field, values: Readonly<Record<string, T>>): T | undefined {
  const word = field.choice(Object.keys(values));
  return word === undefined ? undefined : values[word];
}

function expressionsOf(list: Field, keyOf: (key: string) => string): readonly Expression[] {
  const { IN, NOT_IN, EXISTS, DOES_NOT_EXIST, GREATER, LESS } = SelectorOperator;
  const operators = {
    In: IN,
    NotIn: NOT_IN,
    Exists: EXISTS,
    DoesNotExist: DOES_NOT_EXIST,
    Gt: GREATER,
    Lt: LESS,
  };
  return list.items().map((field) => {
    field.get('operator').required();
    return Expression.create({
      key: keyOf(field.get('key').required()),
      operator: chosen(field.get('operator'), operators) ?? IN,
      values: field.get('values').texts(),
    });
  });
}

const nodeTermOf = (term: Field): NodeTerm =>
  NodeTerm.create({
    expressions: expressionsOf(term.get('matchExpressions'), nodeKey),
    fields: expressionsOf(term.get('matchFields'), String),
  });

const weightOf = (field: Field): number => field.get('weight').integer(1, 100) ?? 1;

function nodeAffinityOf(field: Field): NodeAffinity | undefined {
  const terms = field.get(required, 'nodeSelectorTerms').items().map(nodeTermOf);
  const wishes = field.get(preferred).items();
  if (terms.length + wishes.length === 0) return undefined;
  return NodeAffinity.create({
    required: terms.length === 0 ? undefined : { terms },
    preferred: wishes.map((one) => ({
      weight: weightOf(one),
      term: nodeTermOf(one.get('preference')),
    })),
  });
}

const taskSelectorOf = (field: Field): TaskSelector | undefined =>
  field.isSet
    ? TaskSelector.create({
        labels: field.get('matchLabels').pairs(),
        expressions: expressionsOf(field.get('matchExpressions'), taskKey),
      })
    : undefined;

/** A rule about pods in the manifests stays within the stack, because one about other stacks needs a wider role. */
function termOf({ context, allLabels }: PodScope, field: Field): AffinityTerm {
  const [labels, anywhere] = [field.get('labelSelector'), field.get('namespaceSelector')];
  if (!anywhere.isEmpty)
    throw anywhere.problem('namespaces have no labels: list them in namespaces');
  const selector = taskSelectorOf(labels);
  const named = field.get('namespaces').texts();
  const term = AffinityTerm.create({
    selector,
    topologyKey: nodeKey(field.get('topologyKey').required()),
    matchLabelKeys: field.get('matchLabelKeys').texts().map(taskKey),
    mismatchLabelKeys: field.get('mismatchLabelKeys').texts().map(taskKey),
    isAnyStack: anywhere.isSet,
  });
  if (selector === undefined || anywhere.isSet) return term;
  if (named.every((one) => one === context.namespace) && allLabels.some(selectorOf(labels)))
    return term;
  const values = named.length > 0 ? named : [context.namespace];
  const expressions = [...selector.expressions, Expression.create({ key: namespaceLabel, values })];
  return { ...term, selector: { ...selector, expressions }, isAnyStack: true };
}

function affinityOf(scope: PodScope, field: Field): ServiceAffinity | undefined {
  const [rules, wishes] = [field.get(required).items(), field.get(preferred).items()];
  if (rules.length + wishes.length === 0) return undefined;
  return {
    required: rules.map((one) => termOf(scope, one)),
    preferred: wishes.map((one) => ({
      weight: weightOf(one),
      term: termOf(scope, one.get('podAffinityTerm')),
    })),
  };
}

function spreadOf(field: Field): TopologySpread {
  const actions = {
    DoNotSchedule: SpreadAction.DO_NOT_SCHEDULE,
    ScheduleAnyway: SpreadAction.SCHEDULE_ANYWAY,
  };
  const policy = (key: string): string | undefined => field.get(key).choice(['Honor', 'Ignore']);
  return TopologySpread.create({
    maxSkew: field.get('maxSkew').integer(1) ?? 1,
    topologyKey: nodeKey(field.get('topologyKey').required()),
    action: chosen(field.get('whenUnsatisfiable'), actions) ?? actions.DoNotSchedule,
    selector: taskSelectorOf(field.get('labelSelector')),
    minDomains: field.get('minDomains').integer() ?? 0,
    isNodeAffinityIgnored: policy('nodeAffinityPolicy') === 'Ignore',
    areTaintsHonoured: policy('nodeTaintsPolicy') === 'Honor',
    matchLabelKeys: field.get('matchLabelKeys').texts().map(taskKey),
  });
}

function tolerationsOf(field: Field): readonly Toleration[] {
  const { EQUAL, EXISTS, GREATER, LESS } = TolerationOperator;
  const { NO_SCHEDULE, PREFER_NO_SCHEDULE, NO_EXECUTE } = TaintEffect;
  const key = field.get('key').text() ?? '';
  const toleration = Toleration.create({
    key: key === 'node.kubernetes.io/unreachable' ? 'node.tessera.io/unreachable' : key,
    operator:
      chosen(field.get('operator'), { Equal: EQUAL, Exists: EXISTS, Gt: GREATER, Lt: LESS }) ??
      EQUAL,
    value: field.get('value').text() ?? '',
    effect: chosen(field.get('effect'), {
      NoSchedule: NO_SCHEDULE,
      PreferNoSchedule: PREFER_NO_SCHEDULE,
      NoExecute: NO_EXECUTE,
    }),
    seconds: field.get('tolerationSeconds').integer(-(2 ** 31)),
  });
  // No node has this taint, and tolerating it would need the host permission.
  return key === 'node.kubernetes.io/not-ready' ? [] : [toleration];
}

function priorityOf({ context, pod }: PodScope): Pick<Placement, 'priority' | 'preemptionPolicy'> {
  const field = pod.get('priorityClassName');
  const name = field.text() ?? '';
  const found = context
    .all('PriorityClass')
    .find((one) =>
      name === '' ? one.root.get('globalDefault').boolean() : one.name === name,
    )?.root;
  const given = pod.get('priority').integer(-userPriorityMax);
  const value = found?.get('value').integer(-userPriorityMax, userPriorityMax) ?? given;
  if (name !== '' && value === undefined)
    field.note('is ignored, because the manifests have no such PriorityClass');
  const policies = [pod, found].map((one) =>
    one?.get('preemptionPolicy').choice(['PreemptLowerPriority', 'Never']),
  );
  return {
    priority: Math.min(value ?? 0, userPriorityMax),
    preemptionPolicy: PreemptionPolicy[policies.includes('Never') ? 'NEVER' : 'LOWER_PRIORITY'],
  };
}

export function placementOf(scope: PodScope): Placement | undefined {
  const { pod } = scope;
  const node = pod.get('nodeName').text() ?? '';
  const labels = Object.entries(pod.get('nodeSelector').pairs());
  const placement = Placement.create({
    constraints: node === '' ? [] : [`node.hostname==${node}`],
    nodeSelector: Object.fromEntries(labels.map(([key, value]) => [nodeKey(key), value])),
    nodeAffinity: nodeAffinityOf(pod.get('affinity', 'nodeAffinity')),
    affinity: affinityOf(scope, pod.get('affinity', 'podAffinity')),
    antiAffinity: affinityOf(scope, pod.get('affinity', 'podAntiAffinity')),
    topologySpread: pod.get('topologySpreadConstraints').items().map(spreadOf),
    tolerations: pod.get('tolerations').items().flatMap(tolerationsOf),
    ...priorityOf(scope),
  });
  return Placement.encode(placement).length === 0 ? undefined : placement;
}
