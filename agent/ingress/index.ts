/**
 * The proxy that serves routes: HAProxy, in processes of its own (docs/internals/proxy.md). Loaded only on nodes that run it.
 *
 *   state ──► plan.ts ──► config.ts      files, from which HAProxy starts and reloads
 *                    └──► commands.ts    differences to read-back.ts, for the runtime socket
 *
 * haproxy.ts runs the loop. Users' text passes route-checks.ts, and is encoded by route-rules.ts.
 * For services that autoscale, hold-rules.ts holds requests, and demand-watcher.ts counts them.
 */
export { Haproxy } from './haproxy.ts';
export { haproxyHost } from './haproxy-host-io.ts';
