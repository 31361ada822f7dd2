/** Mutants of the allocator that assign an address twice or leak it. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const properties = ava('test/manager/leader/allocator/properties.ts');
const walk = ava('test/manager/leader/allocator/walk.ts');

export const allocatorMutants: readonly Mutant[] = [
  {
    name: 'used-addresses-not-checked',
    breaks: 'no address is assigned twice, even if decisions are lost before they are written',
    edits: [
      {
        file: 'manager/leader/allocator/address-pool.ts',
        find: 'return this.#owners.has(offset) || this.#reserved.has(offset);',
        replace: 'return this.#owners.has(-offset) || this.#reserved.has(offset);',
      },
      {
        file: 'manager/leader/allocator/write-decision.ts',
        find: "if (address === '') return true;",
        replace: "if (address !== 'never') return true;",
      },
    ],
    suite: properties,
  },
  {
    name: 'released-address-wakes-no-task',
    breaks: 'a task that waits for an address gets a released one',
    edits: [
      {
        file: 'manager/leader/allocator/network-table.ts',
        find: 'if (record === undefined || (record.waiters.isEmpty && record.pendingNodes.size === 0)) return;',
        replace: 'if (record === undefined || record.pendingNodes.size === 0) return;',
      },
    ],
    suite: walk,
  },
  {
    name: 'address-released-before-task-stopped',
    breaks: 'a task keeps its address until the agent has reported its end',
    edits: [
      {
        file: 'manager/leader/allocator/task-table.ts',
        find: 'if (isStopped(task)) {',
        replace: 'if (isStopped(task) || !isWanted(task)) {',
      },
      {
        file: 'manager/leader/allocator/write-decision.ts',
        find: "if (address === '') return true;",
        replace: "if (address !== 'never') return true;",
      },
    ],
    suite: walk,
  },
  {
    name: 'lost-node-keeps-addresses',
    breaks: 'the replacement of a task on a lost node gets its address',
    edits: [
      {
        file: 'manager/leader/allocator/abandoned-tasks.ts',
        find: 'if (this.#down.has(nodeId)) this.#found.add(id);',
        replace: 'if (this.#down.has(id)) this.#found.add(id);',
      },
    ],
    suite: walk,
  },
  {
    name: 'addresses-of-a-reachable-node-released',
    breaks: 'a task on a reachable node keeps its address until it has stopped',
    edits: [
      {
        file: 'manager/leader/allocator/abandoned-tasks.ts',
        find: 'isLeaving(task) && node?.status?.state === NodeState.DOWN',
        replace: 'isLeaving(task) && node !== undefined',
      },
    ],
    suite: ava('test/manager/leader/allocator/abandoned-tasks.ts'),
  },
  {
    name: 'virtual-ip-takes-address-reserved-for-node',
    breaks: 'an address is left for the node of every assigned task',
    edits: [
      {
        file: 'manager/leader/allocator/network-address-pool.ts',
        find: 'if (!this.#held.has(owner) && this.#v4.freeCount <= kept) return this.#exhausted(kept);',
        replace: '',
      },
    ],
    suite: walk,
  },
  {
    name: 'addresses-reserved-for-nodes-not-released',
    breaks: 'no request waits while addresses are free',
    edits: [
      {
        file: 'manager/leader/allocator/task-table.ts',
        find: "if (pool?.setPlaced(task.id, task.nodeId !== '') === true)\n        this.#networks.noteFreed(networkId);",
        replace: "pool?.setPlaced(task.id, task.nodeId !== '');",
      },
    ],
    suite: walk,
  },
];
