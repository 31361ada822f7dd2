/** Interfaces of RPC handlers, independent of the transport. */
import type { NodeRole } from './gen/tessera.ts';
import type { Method } from './codec.ts';

/** The authenticated caller. */
export type Caller =
  /** Over the local unix socket, which only root can open. */
  | { readonly kind: 'local' }
  /** With a valid certificate of this cluster. */
  | { readonly kind: 'node'; readonly nodeId: string; readonly role: NodeRole }
  /** With a token, or the credential of a user's device. `subjectOf` looks up who that is and what it may do. */
  | { readonly kind: 'credential'; readonly credentialId: string }
  /** Through the task's socket for Docker's API, relayed by the node with this certificate. `subjectOf` checks both. */
  | { readonly kind: 'task'; readonly taskId: string; readonly nodeId: string }
  /** Without a certificate: may only request the root certificate, or a certificate with a join token. */
  | { readonly kind: 'anonymous' };

/** Whether the caller's rights come from the store, and so can end during a call. */
export const isRevocable = ({ kind }: Caller): boolean => kind === 'credential' || kind === 'task';

export interface CallContext {
  readonly caller: Caller;
  /** host:port of the caller; empty for the unix socket. */
  readonly address: string;
  /** Aborted when the caller disconnects or the deadline expires. */
  readonly signal: AbortSignal;
  /** Whether another manager forwarded the call: it must not be forwarded again. */
  readonly isForwarded?: boolean;
}

/** Handlers throw `ClusterError`s; a response stream ends when its generator returns. */
export type Handler<Request, Response, Up extends boolean, Down extends boolean> = (
  request: Up extends true ? AsyncIterable<Request> : Request,
  context: CallContext,
) => Down extends true ? AsyncIterable<Response> : Promise<Response>;

/** One function per method of a service, e.g. `Handlers<typeof ControlService>`. */
export type Handlers<Service> = {
  readonly [K in keyof Service]: Service[K] extends Method<
    infer Request,
    infer Response,
    infer Up,
    infer Down
  >
    ? Handler<Request, Response, Up, Down>
    : never;
};
