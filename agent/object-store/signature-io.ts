/** AWS Signature Version 4 for requests to S3-compatible stores. */
import { createHash, createHmac } from 'node:crypto';
import type { ObjectStore } from '#proto';

export interface UnsignedRequest {
  readonly method: string;
  /** Without a query; the path is encoded by `encodedPath`. */
  readonly url: URL;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

const encoded = (text: string): string =>
  encodeURIComponent(text).replace(
    /[!'()*]/g,
    (letter) => `%${letter.charCodeAt(0).toString(16).toUpperCase()}`,
  );

export const encodedPath = (path: string): string => path.split('/').map(encoded).join('/');

/** Sorted, as the signature requires. */
export function queryText(query: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(query).map(([name, value]) => `${encoded(name)}=${encoded(value)}`);
  return pairs.toSorted().join('&');
}

const sha256 = (data: Uint8Array | string): string =>
  createHash('sha256').update(data).digest('hex');
const hmac = (key: Uint8Array | string, text: string): Buffer =>
  createHmac('sha256', key).update(text).digest();

/** All headers of the request, with its signature. */
export function signedHeaders(
  { method, url, query, headers, body }: UnsignedRequest,
  { accessKey, secretKey, sessionToken, region }: ObjectStore,
  nowMs: number,
): Readonly<Record<string, string>> {
  const time = new Date(nowMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const scope = `${time.slice(0, 8)}/${region}/s3/aws4_request`;
  const all: Readonly<Record<string, string>> = {
    ...headers,
    host: url.host,
    'x-amz-content-sha256': sha256(body),
    'x-amz-date': time,
    ...(sessionToken === '' ? {} : { 'x-amz-security-token': sessionToken }),
  };
  const names = Object.keys(all).toSorted();
  const lines = names.map((name) => `${name}:${all[name]?.trim()}\n`).join('');
  const signed = names.join(';');
  const canonical = [method, url.pathname, queryText(query), lines, signed, sha256(body)];
  const text = ['AWS4-HMAC-SHA256', time, scope, sha256(canonical.join('\n'))].join('\n');
  const key = scope.split('/').reduce<Uint8Array | string>(hmac, `AWS4${secretKey}`);
  const signature = hmac(key, text).toString('hex');
  const credential = `Credential=${accessKey}/${scope}`;
  return {
    ...all,
    authorization: `AWS4-HMAC-SHA256 ${credential},SignedHeaders=${signed},Signature=${signature}`,
  };
}
