import type { NodeRole } from '#proto';
import type { Ms } from '#lib';

/** A root certificate and its key; PEM. The key never leaves the managers. */
export interface RootKeyPair {
  readonly certificatePem: Uint8Array;
  readonly keyPem: Uint8Array;
  /** Sent with every certificate that it signs: see `Successor`. */
  readonly crossCertificatePem?: Uint8Array | undefined;
}

/** A root that replaces another one. */
export interface Successor extends RootKeyPair {
  readonly digest: string;
  /** The new root, signed by the old one, so that nodes that trust only the old root accept new certificates. */
  readonly crossCertificatePem: Uint8Array;
}

export interface SuccessorRequest {
  readonly clusterId: string;
  readonly current: RootKeyPair;
  /** Provided by the user; by default, a new one is created. */
  readonly given?: RootKeyPair | undefined;
  readonly nowMs: Ms;
}

/** The identity in a node certificate. */
export interface NodeIdentity {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: NodeRole;
}

export interface SignRequest extends NodeIdentity {
  readonly root: RootKeyPair;
  /** PKCS#10. Only its key is used; its subject and extensions are ignored. */
  readonly csrDer: Uint8Array;
  readonly nowMs: Ms;
  readonly lifeMs: Ms;
}

/** Signs node certificates. Implemented in `certificates-io.ts`. */
export interface CertificateSigner {
  /** Returns PEM. INVALID_ARGUMENT for a request that is malformed or not signed by its own key. */
  sign(request: SignRequest): Promise<Uint8Array>;
  /**
   * The node id for this request: 25 characters of base 36, from the hash of its public key. The same key
   * always yields the same id, so repeating a request does not create a second node.
   */
  nodeIdOf(csrDer: Uint8Array): Promise<string>;
  /** INVALID_ARGUMENT when the provided certificate or key cannot be used as a root. */
  makeSuccessor(request: SuccessorRequest): Promise<Successor>;
}

/** A DNS name in every manager's certificate, which clients verify. */
export const managerServerName = 'tessera-manager';

/** The organisational unit of a certificate by role. */
export const unitOfRole = { worker: 'tessera-worker', manager: 'tessera-manager' } as const;

/** Minimum and default lifetime of a node certificate. */
export const certificateLifeMinMs = 60 * 60 * 1000;
export const certificateLifeDefaultMs = 90 * 24 * 60 * 60 * 1000;
/** Lifetime of the root certificate: 20 years. */
export const rootLifeMs = 20 * 365 * 24 * 60 * 60 * 1000;
