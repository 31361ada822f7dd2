/**
 * How the page reaches the cluster. It calls the control API as `tsctl` does, through a `Connection`, so the functions of
 * `client/` work here too. Nothing in the page decides about permissions: `can` repeats what the managers say.
 */
export { clock } from './clock.ts';
export { call, connection } from './connection.ts';
export { useNodeTasks, useQuery, useServiceTasks } from './hooks.ts';
export type { Query } from './hooks.ts';
export { live, start, status } from './live.ts';
export { can, unanswered } from './permissions.ts';
export type { Verdict } from './permissions.ts';
export { logInWith, logOut, session } from './session.ts';
