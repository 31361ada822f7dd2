/** All nodes, updated from store events. */
import type { Ms } from '#lib';
import { NodeState } from '#proto';
import type { Node } from '#proto';
import type { ReadTransaction, StoreEvent } from '../../store/types.ts';
import { isSame } from '../tasks/task-comparer.ts';

/** Nodes that went DOWN within this time of each other count as lost together. */
const lossWindowMs: Ms = 60_000;
/** In a smaller cluster any loss would be more than half. */
const lossNodesMin = 3;
/**
 * Delay before tasks of a DOWN node are replaced, so that nodes lost at the same moment are
 * recognized: their heartbeat timeouts end within one interval.
 */
const lossSettleMs: Ms = 500;

function wentDownMs(node: Node): Ms {
  return node.status?.changedAtMs ?? 0;
}

/**
 * The DOWN nodes whose tasks are not replaced: if more than half of all nodes went down within
 * `lossWindowMs`, this manager was probably cut off itself, and the remaining nodes could not carry
 * the load.
 */
export function nodesLostTogether(down: readonly Node[], nodeCount: number): ReadonlySet<string> {
  const held = new Set<string>();
  if (nodeCount < lossNodesMin || down.length * 2 <= nodeCount) return held;
  const sorted = [...down].sort((a, b) => wentDownMs(a) - wentDownMs(b));
  let first = 0;
  for (let last = 0; last < sorted.length; last++) {
    const end = sorted[last];
    while (end !== undefined && wentDownMs(sorted[first] ?? end) < wentDownMs(end) - lossWindowMs)
      first++;
    if ((last - first + 1) * 2 <= nodeCount) continue;
    for (const node of sorted.slice(first, last + 1)) held.add(node.id);
  }
  return held;
}

/** Whether the change can affect a decision of the loops. */
export function isRelevantNodeChange(old: Node, node: Node): boolean {
  return (
    old.status?.state !== node.status?.state ||
    old.status?.address !== node.status?.address ||
    old.role !== node.role ||
    !isSame(old.spec, node.spec) ||
    !isSame(old.description, node.description)
  );
}

export class NodeTable {
  readonly #nodes = new Map<string, Node>();
  /** When each DOWN node was first seen that way, monotonic. */
  readonly #down = new Map<string, Ms>();
  #held: ReadonlySet<string> = new Set();

  readonly #monotonic: () => Ms;

  constructor(monotonic: () => Ms = () => 0) {
    this.#monotonic = monotonic;
  }

  load(tx: ReadTransaction): void {
    this.#nodes.clear();
    this.#down.clear();
    for (const node of tx.list('node')) this.#set(node);
    this.#judge();
  }

  apply(event: StoreEvent): void {
    if (event.table !== 'node') return;
    const wasDown = this.#down.size;
    if (event.kind === 'remove') {
      this.#nodes.delete(event.object.id);
      this.#down.delete(event.object.id);
    } else this.#set(event.object);
    if (wasDown + this.#down.size > 0) this.#judge();
  }

  get(id: string): Node | undefined {
    return this.#nodes.get(id);
  }

  all(): Iterable<Node> {
    return this.#nodes.values();
  }

  downIds(): Iterable<string> {
    return this.#down.keys();
  }

  /** How long this process has seen the node DOWN: independent of wall-clock changes and of earlier leaders. */
  downForMs({ id }: Node): Ms {
    const sinceMs = this.#down.get(id);
    return sinceMs === undefined ? 0 : this.#monotonic() - sinceMs;
  }

  /** A new object if, and only if, the content has changed. */
  get held(): ReadonlySet<string> {
    return this.#held;
  }

  /** When tasks of this DOWN node are replaced; Infinity = not for now. */
  replaceAtMs(node: Node): Ms {
    if (this.#held.has(node.id)) return Infinity;
    return wentDownMs(node) + (this.#nodes.size >= lossNodesMin ? lossSettleMs : 0);
  }

  #set(node: Node): void {
    this.#nodes.set(node.id, node);
    if (node.status?.state !== NodeState.DOWN) this.#down.delete(node.id);
    else if (!this.#down.has(node.id)) this.#down.set(node.id, this.#monotonic());
  }

  #judge(): void {
    const down = [...this.#down.keys()].flatMap((id) => this.#nodes.get(id) ?? []);
    const held = nodesLostTogether(down, this.#nodes.size);
    const isEqual = held.size === this.#held.size && [...held].every((id) => this.#held.has(id));
    if (!isEqual) this.#held = held;
  }
}
