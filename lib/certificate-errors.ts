/** Errors for rejected registry and object store certificates, with remedies. Pure. */
import { messageOf } from './errors.ts';

const unknownAuthority = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_UNTRUSTED',
  'INVALID_CA',
];

/** Removes Node's advice for programmers. */
const plain = (text: string): string =>
  text.replace(/; if the root CA is installed locally.*$/s, '');

export interface RejectedCertificate {
  /** E.g. "has an expired certificate". */
  readonly what: string;
  readonly remedy: string;
}

/** Undefined if `error` is not about a certificate. `addAuthority`: the advice for unknown authorities. */
export function rejectedCertificate(
  error: unknown,
  server: 'registry' | 'store',
  addAuthority: string,
): RejectedCertificate | undefined {
  const code = (error as { readonly code?: string }).code ?? '';
  const outdated = `renew it at the ${server}, and check the clock of this host`;
  if (code === 'CERT_HAS_EXPIRED') return { what: 'has an expired certificate', remedy: outdated };
  if (code === 'CERT_NOT_YET_VALID')
    return { what: 'has a certificate that is not valid yet', remedy: outdated };
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return {
      what: `has a certificate for another name (${namesIn(messageOf(error))})`,
      remedy: 'use a name that it covers, or issue a certificate for this one',
    };
  if (!unknownAuthority.includes(code)) return undefined;
  return {
    what: `has a certificate from an unknown authority (${plain(messageOf(error))})`,
    remedy: addAuthority,
  };
}

function namesIn(text: string): string {
  return /.*altnames: (.*)$/.exec(text)?.[1] ?? text;
}
