/** Global services: one task on every eligible node. */
import { Availability, NodeState, TaintEffect } from '#proto';
import type { Node, Service } from '#proto';
import { satisfiesPlacement, evictionDeadline, taintsOf, untolerated } from '#scheduler';
import { tolerationsOf } from '../../base/tasks/service-config.ts';
import { isFilled } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';

/** `keep`: an existing task stays, but no new one is created. */
export type GlobalVerdict = 'run' | 'keep' | 'stop' | 'forget';

/** What a global service does on this node. */
export function judgeGlobal(service: Service, node: Node | undefined): GlobalVerdict {
  if (node === undefined) return 'forget';
  if (!satisfiesPlacement(node, service.spec?.task?.placement)) return 'stop';
  const tolerations = tolerationsOf(service.spec?.task);
  const taints = taintsOf(node);
  const deadline = taints.length === 0 ? undefined : evictionDeadline(node, tolerations, 0);
  if (deadline?.deadlineMs === -Infinity) return 'stop';
  // Disruption budgets determine how fast a drained node is emptied; its slot is planned like any
  // other.
  if (node.spec?.availability === Availability.DRAIN) return 'keep';
  if (node.status?.state !== NodeState.READY) return 'keep';
  if (node.spec?.availability === Availability.PAUSE) return 'keep';
  // A new task would be evicted again after some seconds, in an endless cycle.
  if (deadline !== undefined && deadline.deadlineMs < Infinity) return 'keep';
  const hard = taints.filter(({ effect }) => effect === TaintEffect.NO_SCHEDULE);
  return untolerated(hard, tolerations) === undefined ? 'run' : 'keep';
}

/** Whether the node needs a task: now, or once it has reported to a new leader. */
export function isExpectedOn(service: Service, node: Node): boolean {
  const { status } = node;
  const isSilent = status?.state === NodeState.UNKNOWN;
  const heard = isSilent ? { ...node, status: { ...status, state: NodeState.READY } } : node;
  return judgeGlobal(service, heard) === 'run';
}

export interface GlobalSlots {
  /** `mayCreate`: whether a new task may be created now. */
  readonly kept: readonly { readonly slot: Slot; readonly mayCreate: boolean }[];
  /** Their tasks are stopped and kept as history. */
  readonly stopped: readonly Slot[];
  /** Their nodes were removed. */
  readonly forgotten: readonly Slot[];
  /** Nodes that lack a task. */
  readonly missing: readonly string[];
}

/** Classifies the slots of a global service; `nodes`: all nodes, or those of interest. */
export function divideGlobal(
  service: Service,
  slots: ReadonlyMap<string, Slot>,
  node: (id: string) => Node | undefined,
  nodes: Iterable<Node>,
): GlobalSlots {
  const kept: { slot: Slot; mayCreate: boolean }[] = [];
  const stopped: Slot[] = [];
  const forgotten: Slot[] = [];
  for (const slot of slots.values()) {
    if (!isFilled(slot)) continue;
    const verdict = judgeGlobal(service, node(slot.nodeId));
    if (verdict === 'forget') forgotten.push(slot);
    else if (verdict === 'stop') stopped.push(slot);
    else kept.push({ slot, mayCreate: verdict === 'run' });
  }
  const missing: string[] = [];
  for (const candidate of nodes) {
    const slot = slots.get(candidate.id);
    const isEmpty = slot === undefined || !isFilled(slot);
    if (isEmpty && judgeGlobal(service, candidate) === 'run') missing.push(candidate.id);
  }
  return { kept, stopped, forgotten, missing };
}
