/**
 * Plans a change: what it does to objects, field by field, which tasks start and stop, and where. The change is
 * first applied to a fork of the store, by the same code that applies it for real; its effects are simulated. Writes
 * nothing.
 */
export { planChanges } from './plan-changes.ts';
export type { PlannedEffects } from './plan-changes.ts';
export { planDifferences } from './plan-differences.ts';
