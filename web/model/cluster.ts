/** Services, stacks and nodes joined with their summaries and states, sorted by name. */
import type { Node, NodeSummary, Service, ServiceSummary, Stack } from '#proto';
import { compareNames } from './format.ts';
import { hostnameOf, nameOf, stackOf } from './objects.ts';
import { nodeState, serviceState, stackState } from './states.ts';
import type { State } from './tone.ts';

export interface ServiceRow {
  readonly name: string;
  readonly stack: string;
  readonly service: Service;
  readonly summary: ServiceSummary | undefined;
  readonly state: State;
}

export interface StackRow {
  readonly name: string;
  /** Undefined if only the labels of services name it. */
  readonly stack: Stack | undefined;
  readonly services: readonly ServiceRow[];
  readonly state: State;
}

export interface NodeRow {
  readonly name: string;
  /** For addresses and commands: its name, or its id if another node has the same name. */
  readonly ref: string;
  readonly node: Node;
  readonly summary: NodeSummary | undefined;
  readonly state: State;
}

const byName = (a: { name: string }, b: { name: string }): number => compareNames(a.name, b.name);

export function serviceRows(
  services: Iterable<Service>,
  summaries: ReadonlyMap<string, ServiceSummary>,
): ServiceRow[] {
  return Array.from(services, (service) => {
    const summary = summaries.get(service.id);
    const state = serviceState(service, summary);
    return { name: nameOf(service), stack: stackOf(service), service, summary, state };
  }).sort(byName);
}

export function stackRows(stacks: Iterable<Stack>, rows: readonly ServiceRow[]): StackRow[] {
  const known = new Map(Array.from(stacks, (stack) => [stack.name, stack]));
  const groups = Map.groupBy(rows, ({ stack }) => stack);
  groups.delete('');
  return Array.from(new Set([...known.keys(), ...groups.keys()]), (name) => {
    const [stack, services = []] = [known.get(name), groups.get(name)];
    const states = services.map(({ state }) => state);
    return { name, stack, services, state: stackState(stack, states) };
  }).sort(byName);
}

export function nodeRows(
  nodes: Iterable<Node>,
  summaries: ReadonlyMap<string, NodeSummary>,
): NodeRow[] {
  return [...Map.groupBy(nodes, hostnameOf)]
    .flatMap(([name, namesakes]) =>
      namesakes.map((node) => {
        const summary = summaries.get(node.id);
        const ref = namesakes.length > 1 ? node.id : name;
        return { name, ref, node, summary, state: nodeState(node, summary) };
      }),
    )
    .sort(byName);
}
