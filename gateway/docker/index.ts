/**
 * The Docker Engine API, as a translation to the control API. It stores nothing and decides no permission: each request
 * comes with a connection that carries the caller's identity. `http/` has what all routes share, and `routes.ts` lists
 * them. Load it only when a client connects.
 */
export { directConnection } from './connections.ts';
export { DockerApi } from './server-io.ts';
