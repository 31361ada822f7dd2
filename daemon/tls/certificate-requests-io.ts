/** Requests certificates from managers: the first one with a join token, later ones with the current certificate. */
import { X509Certificate } from 'node:crypto';
import { connect } from 'node:net';
import { ClusterError } from '#lib';
import { parseJoinToken } from '#manager/trust/ca/join-token';
import { storeVersion } from '#manager/store/stored-versions';
import { CertificateAuthorityService, GetRootCertificateRequest } from '#proto';
import { IssueCertificateRequest, RenewCertificateRequest } from '#proto';
import type { CertificateResponse } from '#proto';
import { callUnary } from '#proto/rpc';
import { splitHostPort } from '../options/addresses.ts';
import { anonymousClient } from './manager-channels-io.ts';
import type { JoinRecord } from '../node-files/node-record.ts';
import type { ChannelFor } from '../interfaces.ts';

const callDeadlineMs = 5_000;

export interface IssueOptions {
  readonly join: JoinRecord;
  readonly hostname: string;
  readonly storeName: string;
  readonly digestOf: (certificatePem: Uint8Array) => string;
  readonly signal: AbortSignal;
}

/**
 * Requests this node's certificate from the manager at `join.remoteAddress`, after verifying its root CA against the digest
 * in the token. WRONG_CA_DIGEST if the manager belongs to another cluster; INVALID_TOKEN; UNAVAILABLE if it is unreachable.
 */
export async function requestCertificate(options: IssueOptions): Promise<CertificateResponse> {
  const { join, signal } = options;
  const { rootDigest } = parseJoinToken(join.token);
  const rootPem = await fetchRoot(join.remoteAddress, signal);
  const isSame = safeDigest(options.digestOf, rootPem) === rootDigest;
  if (!isSame)
    throw new ClusterError(
      'WRONG_CA_DIGEST',
      `the manager at ${join.remoteAddress} does not belong to the cluster of this join token (remote CA does not match fingerprint): check the address and the token`,
    );
  const client = anonymousClient(join.remoteAddress, pinned(rootPem));
  try {
    return await callUnary(
      client,
      CertificateAuthorityService.issueCertificate,
      IssueCertificateRequest.create({
        token: join.token,
        csrDer: new Uint8Array(Buffer.from(join.csrDerBase64, 'base64')),
        availability: join.availability,
        hostname: options.hostname,
        store: options.storeName,
        knowsRootRotation: true,
        storeVersion,
      }),
      { deadlineMs: callDeadlineMs, signal },
    );
  } finally {
    client.close();
  }
}

async function fetchRoot(address: string, signal: AbortSignal): Promise<Uint8Array> {
  await reachable(address, signal);
  const client = anonymousClient(address, undefined);
  try {
    const response = await callUnary(
      client,
      CertificateAuthorityService.getRootCertificate,
      GetRootCertificateRequest.create(),
      { deadlineMs: callDeadlineMs, signal },
    );
    return response.certificatePem;
  } finally {
    client.close();
  }
}

/** Opens a plain TCP connection first, so that a wrong address fails immediately instead of after the gRPC deadline. */
function reachable(address: string, signal: AbortSignal): Promise<void> {
  const { host, port } = splitHostPort(address, 0, 'HOST:PORT');
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, timeout: callDeadlineMs, signal });
    const fail = (): void => {
      socket.destroy();
      reject(
        new ClusterError(
          'UNAVAILABLE',
          `cannot connect to a manager at ${address}: check the address, the port and the firewall`,
        ),
      );
    };
    socket.once('error', fail);
    socket.once('timeout', fail);
    socket.once('connect', () => {
      socket.destroy();
      resolve();
    });
  });
}

function safeDigest(digestOf: (pem: Uint8Array) => string, pem: Uint8Array): string {
  try {
    return digestOf(pem);
  } catch {
    return '';
  }
}

/** Only the first certificate: its digest was verified, further ones in the response must not be trusted. */
function pinned(pem: Uint8Array): Uint8Array {
  return new TextEncoder().encode(new X509Certificate(Buffer.from(pem)).toString());
}

/** Requests a new certificate with the current one; tries the managers in order. */
export async function renewCertificate(
  managers: readonly string[],
  channelFor: ChannelFor,
  csrDer: Uint8Array,
  signal: AbortSignal,
): Promise<CertificateResponse> {
  let last: unknown = new ClusterError(
    'UNAVAILABLE',
    'no manager address is known to renew the certificate',
  );
  for (const address of managers) {
    signal.throwIfAborted();
    try {
      return await callUnary(
        channelFor(address),
        CertificateAuthorityService.renewCertificate,
        RenewCertificateRequest.create({ csrDer, knowsRootRotation: true, storeVersion }),
        { deadlineMs: callDeadlineMs, signal },
      );
    } catch (error) {
      last = error;
    }
  }
  throw last;
}
