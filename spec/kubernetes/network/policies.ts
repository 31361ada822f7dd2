/**
 * NetworkPolicies. A service can limit who connects to it, but not on which port: where the sources differ by port, the
 * narrower choice is made.
 */
import { Protocol } from '#proto';
import { portMax } from '../../limits.ts';
import type { KubernetesObject } from '../context.ts';
import { isHook } from '../hooks.ts';
import type { Field } from '../read/field.ts';
import { selectorOf } from '../selector.ts';
import type { Selector } from '../selector.ts';
import { isOnHost } from './reach.ts';
import type { NetworkContext, Reach } from './reach.ts';

interface PortRange {
  readonly protocol: string;
  /** Undefined = all. */
  readonly port: number | string | undefined;
  readonly end: number | undefined;
}

interface Rule {
  readonly field: Field;
  /** Undefined = all. */
  readonly ports: readonly PortRange[] | undefined;
  /** `world`: every client. `namespace`: all that can reach the namespace's network. */
  readonly openTo: 'world' | 'namespace' | undefined;
  readonly sources: readonly Selector[];
}

interface Policy {
  readonly object: KubernetesObject;
  readonly selects: Selector;
  readonly rules: readonly Rule[];
}

const isAnywhere = (peer: Field): boolean =>
  peer.get('ipBlock', 'cidr').text() === '0.0.0.0/0' && peer.get('ipBlock', 'except').isEmpty;

const isEverything = (selector: Field): boolean =>
  selector.get('matchLabels').isEmpty && selector.get('matchExpressions').isEmpty;

function ruleOf(field: Field, { namespace, find }: NetworkContext): Rule {
  const peers = field.get('from').items();
  const labels = {
    ...find('Namespace', namespace)?.labels,
    'kubernetes.io/metadata.name': namespace,
  };
  const inNamespace = peers.filter((peer) => {
    const isOwn = selectorOf(peer.get('namespaceSelector'))(labels);
    selectorOf(peer.get('podSelector'));
    peer.get('ipBlock').ignore();
    return isOwn && !peer.get('ipBlock').isSet;
  });
  const ports = field
    .get('ports')
    .items()
    .map((port) => ({
      protocol: port.get('protocol').text() ?? 'TCP',
      port: port.get('port').integerOrText(),
      end: port.get('endPort').integer(1, portMax),
    }));
  const isWorld = field.get('from').isEmpty || peers.some(isAnywhere);
  const isNamespace = inNamespace.some((peer) => isEverything(peer.get('podSelector')));
  return {
    field,
    ports: ports.length === 0 ? undefined : ports,
    openTo: isWorld ? 'world' : isNamespace ? 'namespace' : undefined,
    sources: inNamespace.map((peer) => selectorOf(peer.get('podSelector'))),
  };
}

/** Undefined if it is not about incoming connections. */
function policyOf(object: KubernetesObject, context: NetworkContext): Policy | undefined {
  const spec = object.root.get('spec');
  const selects = selectorOf(spec.get('podSelector'));
  const types = spec
    .get('policyTypes')
    .items()
    .map((type) => type.choice(['Ingress', 'Egress']));
  const egress = spec.get('egress');
  const isOpen = egress.items().some((rule) => {
    const peers = rule.get('to').items();
    return rule.get('ports').isEmpty && (peers.length === 0 || peers.some(isAnywhere));
  });
  egress.ignore();
  if ((types.length === 0 ? !egress.isEmpty : types.includes('Egress')) && !isOpen)
    throw egress.problem(
      'not supported: outgoing connections cannot be limited: remove the rules, and Egress from policyTypes',
    );
  const rules = spec
    .get('ingress')
    .items()
    .map((rule) => ruleOf(rule, context));
  if (types.length > 0 && !types.includes('Ingress')) return undefined;
  if (!context.reaches.some(({ workload }) => selects(workload.podLabels)))
    spec
      .get('podSelector')
      .note('selects no workload of this stack, and has no effect on other stacks');
  else if (isEverything(spec.get('podSelector')))
    spec
      .get('podSelector')
      .note('applies to this stack only, not to other stacks of the namespace');
  return { object, selects, rules };
}

const numberOf = ({ workload }: Reach, port: PortRange['port']): number | undefined =>
  typeof port === 'string' ? workload.ports.find(({ name }) => name === port)?.port : port;

/** Whether one of the rules includes the port; undefined stands for every port. */
const covers = (
  rules: readonly Rule[],
  reach: Reach,
  protocol: string,
  port: number | undefined,
): boolean =>
  rules.some(
    ({ ports }) =>
      ports?.some((range) => {
        if (range.protocol !== protocol) return false;
        const first = numberOf(reach, range.port) ?? Number.NaN;
        return (
          range.port === undefined ||
          (port !== undefined && port >= first && port <= (range.end ?? first))
        );
      }) ?? true,
  );

const protocolName = (protocol: Protocol): string => (protocol === Protocol.UDP ? 'UDP' : 'TCP');

/** Whether some clients may use a port that others may not, or nobody may connect. */
function limitsSources(rules: readonly Rule[], reach: Reach): boolean {
  const open = rules.filter(({ openTo }) => openTo !== undefined);
  if (open.some(({ ports }) => ports === undefined)) return false;
  return (
    open.length === 0 ||
    rules.some(
      ({ openTo, ports }) =>
        openTo === undefined &&
        !ports?.every(({ protocol, port, end }) =>
          covers(open, reach, protocol, end === undefined ? numberOf(reach, port) : undefined),
        ),
    )
  );
}

/** Connections from outside the cluster do not come through the namespace's network. */
function checkOutside({ object }: Policy, rules: readonly Rule[], reach: Reach): void {
  const { root } = object;
  const { title } = reach.workload.object;
  const world = rules.filter(({ openTo }) => openTo === 'world');
  const closed = [...reach.published, ...(reach.workload.service.endpoint?.ports ?? [])].find(
    ({ protocol, targetPort }) => !covers(world, reach, protocolName(protocol), targetPort),
  );
  if (closed !== undefined)
    throw root.problem(
      `not supported: it limits who may use port ${closed.targetPort} of ${title}, but a published port is open to every client: do not publish it, or open it in the policy`,
    );
  if (reach.routes.some(({ targetPort }) => !covers(world, reach, 'TCP', targetPort)))
    root.note('does not apply to the requests that come through an Ingress');
}

function apply(
  policies: readonly Policy[],
  first: Policy,
  reach: Reach,
  context: NetworkContext,
): void {
  const rules = policies.flatMap((policy) => policy.rules);
  const { object, ports, service } = reach.workload;
  checkOutside(first, rules, reach);
  const ported = rules.find((rule) => rule.ports !== undefined)?.field.get('ports');
  const closed = ports.filter(
    ({ protocol, port }) => !covers(rules, reach, protocolName(protocol), port),
  );
  if (rules.every((rule) => rule.ports !== undefined)) {
    const named =
      closed.length === 0
        ? ''
        : `, also ${[...new Set(closed.map(({ port }) => port))].join(', ')} of ${object.title}`;
    ported?.note(`ignored: whoever may connect reaches all ports${named}`);
  }
  if (!limitsSources(rules, reach)) return;
  const sources = rules.flatMap((rule) => (rule.openTo === undefined ? rule.sources : []));
  const clients = context.reaches
    .map(({ workload }) => workload)
    .filter((one) => one.service !== service && sources.some((matches) => matches(one.podLabels)));
  reach.allowFrom = clients.filter((one) => !isHook(one.object)).map((one) => one.service.name);
  if (rules.length > 0)
    first.object.root
      .get('spec', 'ingress')
      .note(
        rules.some(({ openTo }) => openTo !== undefined)
          ? 'sources cannot differ by port, so the ports that are open to all admit only the named workloads of this stack too'
          : 'admits only the matching workloads of this stack: not hooks, tests, other stacks or ranges of addresses',
      );
}

export function convertPolicies(context: NetworkContext): void {
  const policies = context
    .all('NetworkPolicy')
    .flatMap((object) => context.attempt(object, () => policyOf(object, context)) ?? []);
  for (const reach of context.reaches) {
    const own = policies.filter(({ selects }) => selects(reach.workload.podLabels));
    const [first] = own;
    if (first === undefined) continue;
    if (isOnHost(reach)) first.object.root.note('does not apply to pods with hostNetwork');
    else
      context.attempt(first.object, () => {
        apply(own, first, reach, context);
      });
  }
}
