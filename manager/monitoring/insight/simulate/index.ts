/**
 * Simulates changes such as draining, losing or adding nodes and scaling services, on a copy of the cluster or on a described
 * one. Uses the real orchestrator planners and scheduler, since a model of them would differ in updates, global services and
 * preemption. Simulated agents act immediately. Nothing is written. Images are read from the leader's own index, so that
 * scores match a real placement.
 */
export { simulationLimits } from './apply-step.ts';
export { simulate } from './simulate.ts';
export { SimulatedCluster } from './simulated-cluster.ts';
export type { SimulatedState } from './simulated-cluster.ts';
