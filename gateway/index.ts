/**
 * The HTTPS server of a manager. It converts requests to calls of the control API, and has no state and no rules of its
 * own: the manager checks every token and every call. `server-io.ts` owns the port and its connections, and passes
 * requests on by the start of their path; `api/` serves `/api/v1/`, and `dashboard/` the rest. `tsctl dashboard` runs
 * the same server on the loopback address. `docker/` has its own entry point, and also serves unix sockets.
 */
export { Gateway } from './server-io.ts';
export type { DockerOptions } from './docker-route-io.ts';
export type { DashboardOptions, GatewayOptions, ServerCertificate } from './options.ts';
