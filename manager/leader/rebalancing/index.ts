/**
 * Rebalances tasks across nodes, on request or automatically when nodes become ready. The scheduler
 * plans the moves; each is carried out as a replacement, like in an update. Owns cluster.rebalance.
 */
export { gainDescriptions, planMoves } from './plan-moves.ts';
export { Rebalancer } from './rebalancer.ts';
