import { ClusterError, backoffMs, messageOf, untilSuccess } from '#lib';
import type { Clock, ErrorCode, Logger, Random } from '#lib';
import { parseJoinToken } from '#manager/trust/ca/join-token';
import { managerPortDefault } from '#proto';
import type { CertificateResponse, JoinRequest } from '#proto';
import {
  advertiseAddress,
  dataPathAddress,
  joinHostPort,
  listenAddress,
} from '../options/addresses.ts';
import { splitHostPort } from '../options/addresses.ts';
import type { HostAddress } from '../options/addresses.ts';
import type { CertificateFactory } from './create-cluster.ts';
import type { JoinRecord, NodeRecord } from '../node-files/node-record.ts';
import type { TlsMaterial } from '../tls/peer-identity.ts';

const retry = { baseMs: 250, maxMs: 5_000, jitter: 0.3 } as const;

/** Errors that are not retried, since they need an operator. */
const finalCodes: ReadonlySet<ErrorCode> = new Set([
  'INVALID_TOKEN',
  'WRONG_CA_DIGEST',
  'INVALID_ARGUMENT',
  'PERMISSION_DENIED',
  'UNAUTHENTICATED',
  'ALREADY_EXISTS',
]);

/** Requests this node's certificate from a manager; see `certificate-requests-io.ts`. */
export type RequestCertificate = (options: {
  readonly join: JoinRecord;
  readonly hostname: string;
  readonly storeName: string;
  readonly digestOf: (certificatePem: Uint8Array) => string;
  readonly signal: AbortSignal;
}) => Promise<CertificateResponse>;

export interface JoinAnswer {
  readonly record: NodeRecord;
  readonly material: TlsMaterial;
}

export interface PrepareOptions {
  readonly certificates: CertificateFactory;
  readonly hostAddresses: () => readonly HostAddress[];
  readonly addressTowards: (host: string) => Promise<string | undefined>;
}

/** Validates the request and creates this node's key. INVALID_TOKEN, INVALID_ARGUMENT. */
export async function prepareJoin(
  request: JoinRequest,
  options: PrepareOptions,
): Promise<JoinRecord> {
  parseJoinToken(request.token);
  const remote = splitHostPort(request.remoteAddress, managerPortDefault, 'HOST:PORT');
  const addresses = options.hostAddresses();
  const listen = listenAddress(request.listenAddress, addresses);
  const own = splitHostPort(listen, 0, '--listen-addr');
  const towards =
    request.advertiseAddress === '' ? await options.addressTowards(remote.host) : undefined;
  const advertise = towards ?? request.advertiseAddress;
  const { keyPem, csrDer } = await options.certificates.makeKeyAndRequest();
  return {
    token: request.token.trim(),
    remoteAddress: joinHostPort(remote.host, remote.port),
    advertiseAddress: advertiseAddress(advertise, own, addresses),
    listenAddress: listen,
    dataPathAddress: dataPathAddress(request.dataPathAddress, addresses),
    availability: request.availability,
    keyPem: new TextDecoder().decode(keyPem),
    csrDerBase64: csrDer.toBase64(),
  };
}

export interface JoinerOptions {
  readonly join: JoinRecord;
  readonly hostname: string;
  readonly storeName: string;
  readonly certificates: CertificateFactory;
  readonly requestCertificate: RequestCertificate;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Requests the certificate, retrying with backoff until it is issued, refused or cancelled. */
export class Joiner {
  readonly #options: JoinerOptions;
  readonly #abort = new AbortController();
  #lastError = '';

  constructor(options: JoinerOptions) {
    this.#options = options;
  }

  /** Why the last attempt failed; empty before the first. */
  get lastError(): string {
    return this.#lastError;
  }
  get isCancelled(): boolean {
    return this.#abort.signal.aborted;
  }

  cancel(): void {
    this.#abort.abort(new ClusterError('CANCELLED', 'the attempt to join was cancelled'));
  }

  async run(): Promise<JoinAnswer> {
    const { join, hostname, storeName, certificates, clock, random, log } = this.#options;
    const { signal } = this.#abort;
    const digestOf = (pem: Uint8Array): string => certificates.digestOf(pem);
    const options = { join, hostname, storeName, digestOf, signal };
    const request = async (): Promise<JoinAnswer> =>
      answerOf(join, await this.#options.requestCertificate(options));
    return await untilSuccess({ clock, signal }, request, (error, attempt) => {
      if (error instanceof ClusterError && finalCodes.has(error.code)) throw error;
      this.#lastError = messageOf(error);
      log.warn('join attempt failed', { reason: this.#lastError });
      return backoffMs(retry, attempt, random);
    });
  }
}

function answerOf(join: JoinRecord, response: CertificateResponse): JoinAnswer {
  return {
    record: {
      nodeId: response.nodeId,
      clusterId: response.clusterId,
      role: response.role,
      advertiseAddress: join.advertiseAddress,
      listenAddress: join.listenAddress,
      dataPathAddress: join.dataPathAddress,
      managerAddresses: [...new Set([...response.managerAddresses, join.remoteAddress])],
      store: response.store || 'raft',
    },
    material: {
      keyPem: new TextEncoder().encode(join.keyPem),
      certificatePem: response.certificatePem,
      rootPem: response.rootCertificatePem,
    },
  };
}
