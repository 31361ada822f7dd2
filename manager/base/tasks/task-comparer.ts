/** Compares tasks with the current spec of their service. */
import { satisfiesPlacement } from '#scheduler';
import { ImageDigest, TaskState } from '#proto';
import type { Node, PortConfig, Service, Task, TaskSpec } from '#proto';
import { isOnIngress, needsIngress } from './network-needs.ts';
import { hostPortsOf } from './service-config.ts';
import { stateOf } from './task-state.ts';

/** Structural equality of decoded messages; `undefined` equals a missing field. */
export function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!Array.isArray(a) || !Array.isArray(b) || a.length !== b.length) return false;
    return a.every((item, index) => isSame(item, b[index]));
  }
  const left = a as Record<string, unknown>;
  const right = b as Record<string, unknown>;
  const names = new Set([...Object.keys(left), ...Object.keys(right)]);
  return [...names].every((name) => isSame(left[name], right[name]));
}

/**
 * The spec without fields that may change under a running task: placement and registry credentials.
 */
function comparableSpec(spec: TaskSpec | undefined): unknown {
  if (spec === undefined) return undefined;
  const bare = (container: object): object => ({ ...container, registryAuth: undefined });
  return {
    ...spec,
    placement: undefined,
    containers: spec.containers.map(bare),
    initContainers: spec.initContainers.map(bare),
  };
}

function nodeSelection(spec: TaskSpec | undefined): unknown {
  const { constraints = [], nodeSelector = {}, nodeAffinity } = spec?.placement ?? {};
  return { constraints, nodeSelector, required: nodeAffinity?.required };
}

interface Comparison {
  readonly isSame: boolean;
  /** Whether both select the same nodes. */
  readonly areNodesSame: boolean;
}

/**
 * Compares tasks with one service. All tasks of a spec version are identical, so each version is
 * compared once.
 */
export class TaskComparer {
  readonly #service: Service;
  readonly #node: (id: string) => Node | undefined;
  readonly #ports: readonly PortConfig[];
  readonly #isIngressNeeded: boolean;
  readonly #known = new Map<number, Comparison>();

  constructor(service: Service, node: (id: string) => Node | undefined) {
    this.#service = service;
    this.#node = node;
    this.#ports = hostPortsOf(service);
    this.#isIngressNeeded = needsIngress(service);
  }

  /**
   * Whether an update must replace the task. One that differs only in its node selection may stay
   * if its node still matches.
   */
  isOutdated(task: Task): boolean {
    const hasPorts = task.ports.length + this.#ports.length > 0;
    if (hasPorts && !isSame(task.ports, this.#ports)) return true;
    // A NEW task gets its addresses later, according to the service's current needs.
    if (this.#isIngressNeeded && stateOf(task) > TaskState.NEW && !isOnIngress(task)) return true;
    if (task.specVersion === this.#service.specVersion) return false;
    const comparison = this.#compare(task);
    if (!comparison.isSame) return true;
    if (comparison.areNodesSame) return false;
    const node = this.#node(task.nodeId);
    return node === undefined || !satisfiesPlacement(node, this.#service.spec?.task?.placement);
  }

  #compare(task: Task): Comparison {
    const known = this.#known.get(task.specVersion);
    if (known !== undefined) return known;
    const spec = this.#service.spec?.task;
    const comparison = {
      isSame:
        isSame(comparableSpec(task.spec), comparableSpec(spec)) &&
        areSameDigests(task.imageDigests, this.#service.imageDigests),
      areNodesSame: isSame(nodeSelection(task.spec), nodeSelection(spec)),
    };
    this.#known.set(task.specVersion, comparison);
    return comparison;
  }
}

/** Whether both lists have the same digests, in any order. */
export function areSameDigests(a: readonly ImageDigest[], b: readonly ImageDigest[]): boolean {
  if (a === b) return true;
  const digests = new Map(a.map(({ image, digest }) => [image, digest]));
  return a.length === b.length && b.every(({ image, digest }) => digests.get(image) === digest);
}
