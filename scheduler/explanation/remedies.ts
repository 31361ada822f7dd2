/**
 * Remedies: for each reason for rejecting a task, the changes a user could make, how to try them on the
 * view, and their relative cost.
 */
import { Availability, NodeDescription, NodeSpec, NodeState } from '#proto';
import { NodeStatus, SelectorOperator, SpreadAction, TaintEffect, Toleration } from '#proto';
import type { AffinityTerm, Node, PortConfig, ServiceAffinity, Task } from '#proto';
import { knownConstraints, satisfiesConstraints } from '../filters/constraint.ts';
import type { ConstraintKey } from '#spec/placement/constraint';
import { nodeKey, valueUnder } from '../filters/node-affinity.ts';
import type { Refusal, Shortage } from '../filters/refusal.ts';
import { nodeName, onNode, onService, shellQuote, withNode, withPlacement } from './remedy.ts';
import type { Remedy, RemedyTarget } from './remedy.ts';
import { requirementsOf } from '../filters/requirements.ts';
import { nameLabel } from '../view/task-kind.ts';
import { taintsOf } from '../filters/pressure-taint.ts';
import { taintId, taintText, untolerated } from '../filters/toleration.ts';

const oneCpu = 1_000_000_000;
const mebibyte = 2 ** 20;

/** Minimum memory reservation that the API accepts. */
const memoryBytesMin = 4 * mebibyte;

/**
 * Changes that could resolve the refusal, most promising first. Empty if a user cannot do anything.
 */
export function remediesFor(refusal: Refusal, target: RemedyTarget): readonly Remedy[] {
  switch (refusal.filter) {
    case 'availability':
      return [makeAvailable(target)];
    case 'taints':
      return tolerate(target);
    case 'constraints':
      return meetConstraint(target);
    case 'node-affinity':
      return meetNodeAffinity(target);
    case 'privileges':
      return [allowPrivileges(target)];
    case 'platform':
    case 'volumes':
      return [];
    case 'ports':
      return freePorts(target);
    case 'resources':
      return refusal.shortages.flatMap((shortage) => lower(shortage, target));
    case 'replicas-per-node':
      return raiseReplicas(refusal.shortages, target);
    case 'topology-spread':
      return relaxSpread(refusal.shortages, target);
    case 'service-affinity':
      return dropAffinity(refusal, target);
  }
}

function makeAvailable({ node }: RemedyTarget): Remedy {
  const name = nodeName(node);
  const spec = { ...(node.spec ?? NodeSpec.create()), availability: Availability.ACTIVE };
  const isReady = node.status?.state === NodeState.READY;
  if (isReady)
    return {
      text: `uncordon node ${name}`,
      command: `tsctl node uncordon ${shellQuote(nodeName(node))}`,
      cost: 10,
      inView: withNode(node, { spec }),
    };
  const status = { ...(node.status ?? NodeStatus.create()), state: NodeState.READY };
  return {
    text: `make node ${name} ready again`,
    command: '',
    cost: 60,
    inView: withNode(node, { status, spec }),
  };
}

function allowPrivileges({ node }: RemedyTarget): Remedy {
  const description = { ...(node.description ?? NodeDescription.create()), allowsPrivileged: true };
  return {
    text: `allow it on node ${nodeName(node)}: restart its tesserad with --allow-privileged true, or --allow-device PATH for a device`,
    command: '',
    cost: 70,
    inView: withNode(node, { description }),
  };
}

function tolerate({ task, node }: RemedyTarget): readonly Remedy[] {
  const taints = taintsOf(node);
  const { tolerations } = requirementsOf(task);
  const hard = taints.filter((taint) => untolerated([taint], tolerations) !== undefined);
  const taint = untolerated(
    hard.filter(({ effect }) => effect !== TaintEffect.PREFER_NO_SCHEDULE),
    tolerations,
  );
  if (taint === undefined) return [];
  const { key, value, effect } = taint;
  const word = `${key}=${value}:${taintId(taint).slice(key.length + 1)}`;
  const added = Toleration.create({ key, value, effect });
  const isOwn = node.spec?.taints.includes(taint) === true;
  const spec = {
    ...(node.spec ?? NodeSpec.create()),
    taints: node.spec?.taints.filter((one) => one !== taint) ?? [],
  };
  const { pressures = [] } = node.description ?? {};
  const description = { ...(node.description ?? NodeDescription.create()), pressures: [] };
  return [
    {
      text: `add toleration ${word}`,
      command: onService(task, `--toleration-add ${shellQuote(word)}`),
      cost: 30,
      task: withPlacement((placement) => ({ tolerations: [...placement.tolerations, added] })),
    },
    isOwn
      ? {
          text: `remove taint ${taintText(taint)} from node ${nodeName(node)}`,
          command: onNode(node, `--taint-rm ${shellQuote(taintId(taint))}`),
          cost: 35,
          inView: withNode(node, { spec }),
        }
      : {
          text: `relieve the pressure on node ${nodeName(node)}: ${pressures.map(({ what }) => what).join('; ')}`,
          command: '',
          cost: 25,
          inView: withNode(node, { description }),
        },
  ];
}

function labelNode(node: Node, labels: Readonly<Record<string, string>>, cost: number): Remedy {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  const spec = node.spec ?? NodeSpec.create();
  return {
    text: `label node ${nodeName(node)} ${pairs.join(' ')}`,
    command: onNode(node, pairs.map((pair) => `--label-add ${shellQuote(pair)}`).join(' ')),
    cost,
    inView: withNode(node, { spec: { ...spec, labels: { ...spec.labels, ...labels } } }),
  };
}

function meetConstraint({ task, node }: RemedyTarget): readonly Remedy[] {
  const texts = task.spec?.placement?.constraints ?? [];
  const failed = knownConstraints(texts)?.find((one) => !satisfiesConstraints(node, [one]));
  if (failed === undefined) return [];
  const { key, isEqual, text } = failed;
  const drop: Remedy = {
    text: `remove --constraint ${text}`,
    command: onService(task, `--constraint-rm ${shellQuote(text)}`),
    cost: 50,
    task: withPlacement(({ constraints }) => ({
      constraints: constraints.filter((one) => one !== text),
    })),
  };
  if (key.kind !== 'node-label' || !isEqual) return [drop];
  const value = text.slice(text.indexOf('==') + 2).trim();
  return [labelNode(node, { [key.label]: value }, 20), drop];
}

function meetNodeAffinity({ task, node }: RemedyTarget): readonly Remedy[] {
  const { nodeSelector = {}, nodeAffinity } = task.spec?.placement ?? {};
  const wanted = new Map<string, string>();
  const want = (key: ConstraintKey, value: string | undefined): boolean => {
    if (key.kind !== 'node-label' || value === undefined) return false;
    wanted.set(key.label, value);
    return true;
  };
  for (const [text, value] of Object.entries(nodeSelector)) {
    const key = nodeKey(text);
    if (valueUnder(node, key) === value) continue;
    if (!want(key, value)) return [];
  }
  const term = nodeAffinity?.required?.terms[0];
  for (const { key: text, operator, values } of term?.expressions ?? []) {
    const key = nodeKey(text);
    if (operator !== SelectorOperator.IN || values.includes(valueUnder(node, key) ?? '')) continue;
    if (!want(key, values[0])) return [];
  }
  if (wanted.size === 0) return [];
  return [labelNode(node, Object.fromEntries(wanted), 20 * wanted.size)];
}

function freePorts({ task, node }: RemedyTarget): readonly Remedy[] {
  const { ports } = requirementsOf(task);
  const numbers = ports.map(({ publishedPort }) => publishedPort);
  return [
    {
      text: `free port ${numbers.join(', ')} on ${nodeName(node)}`,
      command: '',
      cost: 40,
      inView: (view) => {
        const record = view.node(node.id);
        const held = record?.ports.heldAgainst(ports) ?? ([] as readonly PortConfig[]);
        record?.ports.release(held);
        return () => record?.ports.take(held);
      },
    },
  ];
}

/** Rounded down to a readable amount; 0: nothing left to lower it to. */
function lowered(name: string, have: number): number {
  if (name === 'cpu') return Math.floor(have / 10_000_000) * 10_000_000;
  if (name !== 'memory') return have;
  const floor = Math.floor(have / mebibyte) * mebibyte;
  return floor < memoryBytesMin ? 0 : floor;
}

function amountText(name: string, amount: number): string {
  if (name === 'cpu') return String(Number((amount / oneCpu).toFixed(3)));
  return name === 'memory' ? `${Number((amount / mebibyte).toFixed(1))}MiB` : String(amount);
}

function lower({ name, need, have }: Shortage, { task }: RemedyTarget): readonly Remedy[] {
  const { cpuNano = 0, memoryBytes = 0, pids = 0 } = task.spec?.resources?.reservations ?? {};
  // The flags do not change what other containers reserve.
  const own =
    new Map(Object.entries({ cpu: cpuNano, memory: memoryBytes, pids })).get(name) ?? need;
  const left = lowered(name, have - (need - own));
  if (left <= 0) return [];
  const isGeneric = !['cpu', 'memory', 'pids'].includes(name);
  const to = amountText(name, left);
  return [
    {
      text: isGeneric
        ? `lower --generic-resource ${name} from ${need} to ${to}`
        : `lower --reserve-${name} from ${amountText(name, own)} to ${to}`,
      command: onService(
        task,
        isGeneric
          ? `--generic-resource-add ${shellQuote(`${name}=${to}`)}`
          : `--reserve-${name} ${to}`,
      ),
      cost: 15 + (85 * (need - left)) / need,
      task: (one) => reserving(one, name, left),
    },
  ];
}

function reserving(task: Task, name: string, amount: number): Task {
  const { spec } = task;
  const reserved = spec?.resources?.reservations;
  if (spec?.resources === undefined || reserved === undefined) return task;
  const field = name === 'cpu' ? 'cpuNano' : name === 'memory' ? 'memoryBytes' : undefined;
  const reservations =
    field !== undefined
      ? { ...reserved, [field]: amount }
      : name === 'pids'
        ? { ...reserved, pids: amount }
        : { ...reserved, generic: { ...reserved.generic, [name]: amount } };
  return { ...task, spec: { ...spec, resources: { ...spec.resources, reservations } } };
}

function raiseReplicas(shortages: readonly Shortage[], { task }: RemedyTarget): readonly Remedy[] {
  const short = shortages[0];
  if (short === undefined) return [];
  const enough = short.capacity - short.have + 1;
  return [
    {
      text: `raise --replicas-max-per-node from ${short.capacity} to ${enough}`,
      command: onService(task, `--replicas-max-per-node ${enough}`),
      cost: 20 + (enough - short.capacity),
      task: withPlacement(() => ({ replicasMaxPerNode: enough })),
    },
  ];
}

function relaxSpread(
  shortages: readonly Shortage[],
  { task, node }: RemedyTarget,
): readonly Remedy[] {
  const spreads = task.spec?.placement?.topologySpread ?? [];
  const need = shortages[0]?.need;
  return spreads.flatMap((spread): readonly Remedy[] => {
    const { topologyKey, maxSkew, action } = spread;
    if (action !== SpreadAction.DO_NOT_SCHEDULE) return [];
    const key = nodeKey(topologyKey);
    const isMissing = valueUnder(node, key) === undefined;
    if (need === undefined || isMissing) {
      if (!isMissing || key.kind !== 'node-label') return [];
      // Any value creates a domain; the node's own name is unique.
      return [labelNode(node, { [key.label]: nodeName(node) }, 25)];
    }
    if (maxSkew >= need) return [];
    return [
      {
        text: `raise the skew of --spread ${topologyKey} from ${maxSkew} to ${need}`,
        command: onService(task, `--spread-add ${shellQuote(`${topologyKey}:${need}`)}`),
        cost: 25 + (need - maxSkew),
        task: withPlacement(({ topologySpread }) => ({
          topologySpread: topologySpread.map((one) =>
            one === spread ? { ...one, maxSkew: need } : one,
          ),
        })),
      },
    ];
  });
}

function termText({ selector, topologyKey, matchLabelKeys }: AffinityTerm): string {
  const labels = Object.entries(selector?.labels ?? {});
  const named = labels.find(([key]) => key === nameLabel);
  const pairs = labels.map(([key, value]) => `${key}=${value}`).join(',');
  const tasks =
    named !== undefined && labels.length === 1
      ? named[1]
      : pairs === '' && matchLabelKeys.includes(nameLabel)
        ? 'self'
        : pairs;
  return `${tasks}@${topologyKey}`;
}

/** The required terms to drop. The anti-affinity of another service cannot be changed here. */
function dropAffinity({ rules: field }: Refusal, { task }: RemedyTarget): readonly Remedy[] {
  if (field === undefined) return [];
  const flag = field === 'antiAffinity' ? '--anti-affinity' : '--affinity';
  const rules: ServiceAffinity | undefined = task.spec?.placement?.[field];
  return (rules?.required ?? []).map((term): Remedy => {
    const text = termText(term);
    return {
      text: `remove ${flag} ${text}`,
      command: onService(task, `${flag}-rm ${shellQuote(text)}`),
      cost: 60,
      task: withPlacement((placement) => {
        const current = placement[field];
        if (current === undefined) return {};
        return {
          [field]: { ...current, required: current.required.filter((one) => one !== term) },
        };
      }),
    };
  });
}

/** An empty node of the same size. */
export function anotherNode(node: Node): Remedy {
  const { cpuNano = 0, memoryBytes = 0 } = node.description?.resources ?? {};
  const has = `${amountText('cpu', cpuNano)} cpus, ${amountText('memory', memoryBytes)}`;
  const id = `another ${node.id}`;
  const added: Node = {
    ...node,
    id,
    description: { ...(node.description ?? NodeDescription.create()), hostname: id },
  };
  return {
    text: `add a node like ${nodeName(node)} (${has})`,
    command: '',
    cost: 90,
    inView: (view) => {
      view.setNode(added);
      return () => view.removeNode(id);
    },
  };
}
