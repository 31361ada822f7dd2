/**
 * Disruption budgets: how many tasks of a service the cluster may voluntarily stop at the same time. Used by
 * preemption, draining and rebalancing. Pure.
 */
export { disruptionOf, unavailableMax } from './budget.ts';
export { DisruptionBudgets } from './budgets.ts';
export type { BudgetState } from './budgets.ts';
