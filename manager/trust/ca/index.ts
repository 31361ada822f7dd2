/** The certificate authority of a cluster. X.509 itself is in `certificates-io.ts`. */
export { certificateHandlers } from './handlers.ts';
export { makeJoinToken, newJoinTokens, parseJoinToken, tokensEqual } from './join-token.ts';
export { backdateMs, renewalAtMs, renewalRetryMs } from './renewal.ts';
export { effectiveRole } from './roles.ts';
export { rootHistory, signingDigest, signingRoot, trustBundle } from './root-rotation.ts';
export { certificateLifeDefaultMs, managerServerName } from './signer.ts';
export type { CertificateSigner, RootKeyPair } from './signer.ts';
