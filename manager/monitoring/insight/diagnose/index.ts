/**
 * Finds network problems from the reports of the nodes. Pure. One problem per cause where possible, with
 * evidence and a remedy. Owns no field of any object.
 */
export { absentHosts } from './absent-hosts.ts';
export { diagnose } from './diagnose.ts';
export { managerPorts, udpExchange } from './node-ports.ts';
export { followUpTraces, withTracedRules } from './follow-up-traces.ts';
export type { NodeAnswer } from './network-snapshot.ts';
