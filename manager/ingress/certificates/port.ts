/** What the certificate loop needs of keys and networks. `system-io.ts` has the real ones. */
import type { Ms } from '#lib';
import type { HttpAnswer, HttpRequest } from '#lib/http-request-io';
import type { AcmeCredentials, AcmeOrder, AcmeSpec, IssuedCertificate, Issuer } from '#proto';
import type { LoopDependencies } from '../../base/loops/leader-loops.ts';
import type { OpenZone } from '../dns/provider.ts';

export interface JwsHeader {
  readonly url: string;
  readonly nonce: string;
  /** The account's URL. Without it, the public key is sent. */
  readonly kid?: string;
}

export interface DnsChange {
  readonly action: 'present' | 'cleanup';
  /** Of a TXT record, without the final dot. */
  readonly name: string;
  readonly value: string;
  readonly acme: AcmeSpec;
  readonly credentials: AcmeCredentials;
  readonly nowMs: Ms;
}

export interface CertificatePort {
  makeRoot(id: string, clusterId: string, nowMs: Ms): Promise<Issuer>;
  issueFromRoot(root: Issuer, host: string, nowMs: Ms): Promise<IssuedCertificate>;
  /** A string says why the chain and key in `pem` cannot be served. */
  readCertificate(pem: Uint8Array, host: string, nowMs?: Ms): IssuedCertificate | string;
  makeAccountKey(): Promise<Pick<Issuer, 'keyPem' | 'thumbprint'>>;
  makeRequest(host: string): Promise<Pick<AcmeOrder, 'keyPem' | 'csrDer'>>;
  renewalIdOf(chainPem: Uint8Array): Promise<string>;
  sign(keyPem: Uint8Array, header: JwsHeader, payload: string): Promise<object>;
  /** The external account binding of the key (RFC 8555, 7.3.4). */
  bind(keyPem: Uint8Array, url: string, keyId: string, hmacKey: string): Promise<object>;
  send(request: HttpRequest): Promise<HttpAnswer>;
  /** Empty if DNS says that there are none; rejects if DNS does not answer. */
  addressesOf(host: string): Promise<readonly string[]>;
  /** The error never contains credentials. */
  changeDns(change: DnsChange, signal: AbortSignal): Promise<void>;
  readonly openZone: OpenZone;
}

export interface CertificateOptions extends LoopDependencies {
  readonly port: CertificatePort;
}
