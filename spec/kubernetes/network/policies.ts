/** NetworkPolicies. Which workloads a policy applies to is decided now; the nodes match its peers while the pods run. */
import { cidrAt, cidrContains, formatCidr, parseCidr, parseIpAddress } from '#lib';
import type { Cidr } from '#lib';
import { Expression, NetworkPolicy, PolicyPeer, PolicyPort, PolicyRule, PolicyRules } from '#proto';
import { Protocol, SelectorOperator, indexLabels, matchesLabels } from '#proto';
import { portMax } from '../../limits.ts';
import { kindLabel, nameLabel, namespaceLabel } from '../../namespace.ts';
import type { KubernetesObject, Workload } from '../context.ts';
import type { Field } from '../read/field.ts';
import { equalsAll, expressionsOf } from '../selector.ts';
import { isIndexed, isOnHost } from './reach.ts';
import type { NetworkContext, Reach } from './reach.ts';

const namespaceName = 'kubernetes.io/metadata.name';

interface Port {
  readonly field: Field;
  /** Undefined = it has a number, or stands for all ports. */
  readonly name: string | undefined;
  readonly port: PolicyPort;
}

interface Rule {
  /** None = all. */
  readonly peers: readonly PolicyPeer[];
  readonly ports: readonly Port[];
}

/** Kubernetes accepts a range whose address is not its first. */
function cidrOf(field: Field): Cidr {
  const [, text = '', length = ''] = /^(.*)\/(\d{1,3})$/.exec(field.required()) ?? [];
  const address = parseIpAddress(text);
  const isValid = address !== undefined && Number(length) <= (address.family === 4 ? 32 : 128);
  if (!isValid) throw field.problem('expected a range of addresses, such as 10.0.0.0/8');
  return cidrAt(address, Number(length));
}

function blockOf(block: Field): PolicyPeer {
  const cidr = cidrOf(block.get('cidr'));
  const except = block
    .get('except')
    .items()
    .map((field) => {
      const { family, base, length } = cidrOf(field);
      if (length > cidr.length && cidrContains(cidr, { family, value: base }))
        return formatCidr({ family, base, length });
      throw field.problem(`must be a part of ${formatCidr(cidr)}`);
    });
  return PolicyPeer.create({ cidr: formatCidr(cidr), except });
}

/** Only the manifests' own namespace can have other labels than its name. */
function peersOf(field: Field, { namespace, find }: NetworkContext): readonly PolicyPeer[] {
  const [block, pods, namespaces] = [
    field.get('ipBlock'),
    field.get('podSelector'),
    field.get('namespaceSelector'),
  ];
  if (block.isSet && (pods.isSet || namespaces.isSet))
    throw block.problem('cannot be combined with a selector: make it an entry of its own');
  if (block.isSet) return [blockOf(block)];
  if (!pods.isSet && !namespaces.isSet)
    throw field.problem('needs a podSelector, a namespaceSelector or an ipBlock');
  const within = (places: readonly Expression[]): readonly PolicyPeer[] => [
    PolicyPeer.create({ labels: [...places, ...expressionsOf(pods)] }),
  ];
  const own = within(equalsAll({ [namespaceLabel]: namespace }));
  if (!namespaces.isSet) return own;
  const wanted = expressionsOf(namespaces);
  const unknown = wanted.find(({ key }) => key !== namespaceName);
  if (unknown === undefined) return within(wanted.map((one) => ({ ...one, key: namespaceLabel })));
  namespaces.note(
    `matches no other namespace, as those have no label ${unknown.key}: use ${namespaceName}`,
  );
  const labels = { ...find('Namespace', namespace)?.labels, [namespaceName]: namespace };
  return matchesLabels(labels, wanted) ? own : [];
}

function portOf(field: Field): Port {
  const protocol = Protocol[field.get('protocol').choice(['TCP', 'UDP', 'SCTP']) ?? 'TCP'];
  const given = field.get('port').integerOrText();
  const name = typeof given === 'string' ? given : undefined;
  const port = name === undefined ? (field.get('port').integer(1, portMax) ?? 0) : 0;
  const endPort = field.get('endPort').integer(port, portMax) ?? 0;
  if (endPort > 0 && port === 0) throw field.get('endPort').problem('needs a port with a number');
  return { field, name, port: PolicyPort.create({ protocol, port, endPort }) };
}

/** Without the rules whose peers can match nothing. */
const rulesOf = (list: Field, key: 'from' | 'to', context: NetworkContext): readonly Rule[] =>
  list.items().flatMap((field) => {
    const peers = field
      .get(key)
      .items()
      .flatMap((one) => peersOf(one, context));
    const ports = field.get('ports').items().map(portOf);
    return peers.length === 0 && !field.get(key).isEmpty ? [] : [{ peers, ports }];
  });

/** The numbers of a port on these pods. */
const portsOn = ({ ports }: Workload, { name, port }: Port): readonly PolicyPort[] =>
  name === undefined
    ? [port]
    : ports
        .filter((one) => one.name === name && one.protocol === port.protocol)
        .map((one) => ({ ...port, port: one.port }));

function ingressRule({ peers, ports }: Rule, workload: Workload): readonly PolicyRule[] {
  const numbers = ports.flatMap((port) => portsOn(workload, port));
  return numbers.length === 0 && ports.length > 0
    ? []
    : [PolicyRule.create({ peers, ports: numbers })];
}

/** A named port is that of the receiving pod, so it becomes a rule for each workload that has it. */
function egressRule({ peers, ports }: Rule, context: NetworkContext): readonly PolicyRule[] {
  const numbers = ports.flatMap(({ name, port }) => (name === undefined ? port : []));
  const named = ports.filter(({ name }) => name !== undefined);
  for (const { field } of named)
    field
      .get('port')
      .note('a name opens the port only of the workloads of this stack: use its number');
  const selectors =
    peers.length === 0 ? [PolicyPeer.create()] : peers.filter(({ cidr }) => cidr === '');
  const byName = context.reaches.flatMap(({ workload }) => {
    const { object, service } = workload;
    const own = equalsAll({
      [namespaceLabel]: context.namespace,
      [kindLabel]: object.kind,
      [nameLabel]: object.name,
    });
    const narrowed = selectors
      .filter(({ labels }) =>
        matchesLabels(
          service.labels,
          labels.filter((one) => !isOfIndex(one)),
        ),
      )
      .map(({ labels }) => PolicyPeer.create({ labels: [...own, ...labels.filter(isOfIndex)] }));
    const found = named.flatMap((port) => portsOn(workload, port));
    return found.length === 0 || narrowed.length === 0
      ? []
      : PolicyRule.create({ peers: narrowed, ports: found });
  });
  const hasNumbers = numbers.length > 0 || ports.length === 0;
  return [...(hasNumbers ? [PolicyRule.create({ peers, ports: numbers })] : []), ...byName];
}

const isOfIndex = ({ key }: Expression): boolean =>
  Object.values<string>(indexLabels).includes(key);

/** What is left of the selector for each single pod; undefined if it matches no pod of the workload. */
function restOf(
  selector: readonly Expression[],
  workload: Workload,
): readonly Expression[] | undefined {
  const rest = isIndexed(workload) ? selector.filter(isOfIndex) : [];
  const shared = selector.filter((one) => !rest.includes(one));
  return matchesLabels(workload.podLabels, shared) ? rest : undefined;
}

function convertPolicy({ root, name }: KubernetesObject, context: NetworkContext): void {
  const spec = root.get('spec');
  const selector = expressionsOf(spec.get('podSelector'));
  const given = spec
    .get('policyTypes')
    .items()
    .map((type) => type.choice(['Ingress', 'Egress']));
  const types = given.length > 0 ? given : ['Ingress', spec.get('egress').isEmpty ? '' : 'Egress'];
  const incoming = rulesOf(spec.get('ingress'), 'from', context);
  const outgoing = rulesOf(spec.get('egress'), 'to', context).flatMap((one) =>
    egressRule(one, context),
  );
  const limit = (type: string, rules: readonly PolicyRule[]): PolicyRules | undefined =>
    types.some((one) => one === type) ? PolicyRules.create({ rules }) : undefined;
  const selected = context.reaches.flatMap((reach) => {
    const tasks = restOf(selector, reach.workload);
    return tasks === undefined ? [] : [{ reach, tasks }];
  });
  if (selected.length === 0)
    spec
      .get('podSelector')
      .note('selects no workload of this stack, and has no effect on other stacks');
  else if (
    selector.every(
      ({ operator }) =>
        operator === SelectorOperator.NOT_IN || operator === SelectorOperator.DOES_NOT_EXIST,
    )
  )
    spec
      .get('podSelector')
      .note('applies to this stack only, not to other stacks of the namespace');
  for (const { reach, tasks } of selected) {
    if (isOnHost(reach)) root.note('does not apply to pods with hostNetwork');
    const ingress = limit(
      'Ingress',
      incoming.flatMap((one) => ingressRule(one, reach.workload)),
    );
    reach.policies.push(
      NetworkPolicy.create({ name, tasks, ingress, egress: limit('Egress', outgoing) }),
    );
  }
}

const isForAll = ({ peers }: PolicyRule): boolean =>
  peers.length === 0 ||
  peers.some(({ cidr, except }) => parseCidr(cidr)?.length === 0 && except.length === 0);

const hasPort = ({ ports }: PolicyRule, wanted: number): boolean =>
  ports.length === 0 ||
  ports.some(
    ({ protocol, port, endPort }) =>
      protocol === Protocol.TCP && (port === 0 || (wanted >= port && wanted <= (endPort || port))),
  );

/** The proxy runs on the nodes, and is no pod that a rule could select. */
function noteRoutes({ policies, routes }: Reach, context: NetworkContext): void {
  const rules = policies.flatMap(({ ingress }) => ingress?.rules ?? []).filter(isForAll);
  const first = policies.find(({ ingress }) => ingress !== undefined);
  if (routes.some(({ targetPort }) => !rules.some((rule) => hasPort(rule, targetPort))))
    context
      .find('NetworkPolicy', first?.name ?? '')
      ?.root.note('does not apply to the requests that come through an Ingress');
}

export function convertPolicies(context: NetworkContext): void {
  for (const object of context.all('NetworkPolicy'))
    context.attempt(object, () => {
      convertPolicy(object, context);
    });
  for (const reach of context.reaches) noteRoutes(reach, context);
}
