/** Requests to an S3-compatible store: signed, retried after transient failures, with user-facing errors. */
import { createHash } from 'node:crypto';
import { ClusterError, messageOf, untilSuccess, rejectedCertificate } from '#lib';
import type { Clock, Logger, Ms, ProxySettings } from '#lib';
import type { ObjectStore } from '#proto';
import { hostTrust } from '#lib/trust-io';
import { HttpClient } from '#lib/http-client-io';
import type { HttpResponse } from '#lib/http-client-io';
import { WaitBudget } from './wait-budget-io.ts';
import { encodedPath, queryText, signedHeaders } from './signature-io.ts';

const triesMax = 6;
const firstDelayMs: Ms = 500;
/** Size limit for all responses except downloads. */
const answerBytesMax = 4 << 20;
/** A store may need minutes to assemble the parts of a large upload. */
const waitMsDefault: Ms = 600_000;

export interface S3Options {
  readonly proxy: ProxySettings;
  /** Unit of part sizes; default 1 MiB. */
  readonly unitBytes?: number;
  /** Response timeout, on top of the time needed to transfer the bytes; default 10 minutes. */
  readonly waitMs?: Ms;
  readonly clock: Clock;
  readonly log: Logger;
}

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE' | 'HEAD';
  /** Empty = the bucket. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
}

export interface S3Answer {
  readonly headers: HttpResponse['headers'];
  readonly text: string;
}

const addAuthority =
  'add its CA to the trust store of the nodes (/etc/ssl/certs, update-ca-certificates)';

const nothing = new Uint8Array(0);

const entities: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
  amp: '&',
};

/** The text content of all elements with this name. */
export function elementsOf(xml: string, name: string): readonly string[] {
  const found = xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, 'g'));
  return [...found].map(([, text = '']) =>
    text.replace(/&(\w+);/g, (whole, entity: string) => entities[entity] ?? whole),
  );
}

/** Error codes that are worth another attempt although their status is 4xx. */
const transientReasons: ReadonlySet<string> = new Set([
  // The body arrived too slowly, in part, or damaged.
  'RequestTimeout',
  'RequestTimeoutException',
  'IncompleteBody',
  'BadDigest',
  'XAmzContentSHA256Mismatch',
  // Another request for the same object is in progress.
  'OperationAborted',
  'ConditionalRequestConflict',
  'PriorRequestNotComplete',
  // Rate limits.
  'SlowDown',
  'Throttling',
  'ThrottlingException',
  'RequestThrottled',
  'RequestLimitExceeded',
  'BandwidthLimitExceeded',
]);

/** Error codes for a request to the wrong region. */
const regionReasons: ReadonlySet<string> = new Set([
  'PermanentRedirect',
  'AuthorizationHeaderMalformed',
  'IllegalLocationConstraintException',
  'InvalidRegion',
]);

/** An error response from the store. */
export class S3Error extends ClusterError {
  readonly status: number;
  readonly reason: string;

  /** `region`: the one that the request was signed for. `bucketRegion`: the one in the response's headers, if any. */
  constructor(what: string, status: number, xml: string, region: string, bucketRegion = '') {
    const [reason = ''] = elementsOf(xml, 'Code');
    const [message = ''] = elementsOf(xml, 'Message');
    const [actual = bucketRegion] = elementsOf(xml, 'Region');
    const mayBeRegion = status < 400 || regionReasons.has(reason);
    const isElsewhere = mayBeRegion && actual !== region && /^[\w-]{1,64}$/.test(actual);
    const isRefused = status === 403 || isElsewhere;
    const code = status === 404 ? 'NOT_FOUND' : isRefused ? 'FAILED_PRECONDITION' : 'RUNTIME_ERROR';
    const said = [reason, message].filter((text) => text !== '').join(': ');
    const advice = mayBeRegion
      ? ` (check region= and endpoint_url= in the secret: the request was for region ${region})`
      : '';
    const why = isElsewhere
      ? `the bucket is in region ${actual}, not ${region}: set region=${actual} in the secret`
      : `${said || `the store answered with status ${status}`}${advice}`;
    super(code, `${what}: ${why}`);
    this.status = status;
    this.reason = reason;
  }

  get isTransient(): boolean {
    if (transientReasons.has(this.reason)) return true;
    return (this.status >= 500 && this.status !== 501) || [408, 429].includes(this.status);
  }
}

export class S3Client {
  readonly #store: ObjectStore;
  readonly #options: S3Options;
  readonly #http: HttpClient;

  constructor(store: ObjectStore, options: S3Options) {
    this.#store = store;
    this.#options = options;
    this.#http = new HttpClient(options.proxy);
  }

  close(): void {
    this.#http.close();
  }

  /** Reads the whole response. Retries transient failures. */
  async ask(request: S3Request, signal: AbortSignal): Promise<S3Answer> {
    const budget = this.waitBudget(signal, request.body?.length);
    budget.begin();
    try {
      return await this.retry(budget.signal, async () => {
        const response = await this.open(request, budget.signal);
        const text = Buffer.from(await response.bytes(answerBytesMax)).toString();
        // Some responses start with status 200 and then report an error in the body.
        if (text.includes('<Error>'))
          throw new S3Error(this.describe(request.key), 500, text, this.#store.region);
        return { headers: response.headers, text };
      });
    } finally {
      budget.end();
    }
  }

  /** The time budget for a request with a body of this length. */
  waitBudget(signal: AbortSignal, bytes = 0): WaitBudget {
    const { host } = new URL(this.#store.endpoint);
    const reason = (): Error => new ClusterError('UNAVAILABLE', `${host} is too slow`);
    return new WaitBudget(signal, this.#options.waitMs ?? waitMsDefault, bytes, reason);
  }

  /** Resolves when the response starts; S3Error for an error status. */
  async open(request: S3Request, signal: AbortSignal): Promise<HttpResponse> {
    const { method, key, query = {}, headers = {}, body = nothing } = request;
    const { endpoint, bucket, region } = this.#store;
    const url = new URL(endpoint);
    url.pathname = encodedPath(`${url.pathname.replace(/\/$/, '')}/${bucket}${key && `/${key}`}`);
    // Buckets with Object Lock require a checksum of each object and part. Every store knows this one.
    const checksum =
      method === 'PUT' ? { 'content-md5': createHash('md5').update(body).digest('base64') } : {};
    const unsigned = { method, url, query, headers: { ...headers, ...checksum }, body };
    const signed = signedHeaders(unsigned, this.#store, this.#options.clock.now());
    const whole = new URL(url);
    whole.search = queryText(query);
    const trust = await hostTrust.context([]);
    const given = { url: whole, headers: signed, trust, isVerified: true, signal };
    const response = await this.#http.send(given, method, body);
    if (response.status < 300) return response;
    const text = Buffer.from(await response.bytes(answerBytesMax)).toString();
    const bucketRegion = String(response.headers['x-amz-bucket-region'] ?? '');
    throw new S3Error(this.describe(key), response.status, text, region, bucketRegion);
  }

  /** Retries `work` with backoff, unless the failure is permanent. */
  async retry<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    return await untilSuccess({ clock: this.#options.clock, signal }, work, (error, attempt) => {
      const isTransient =
        error instanceof S3Error
          ? error.isTransient
          : rejectedCertificate(error, 'store', addAuthority) === undefined;
      if (!isTransient || attempt + 1 === triesMax) throw this.#explained(error);
      return firstDelayMs * 2 ** attempt;
    });
  }

  /** The object's URL as users write it. */
  describe(key: string): string {
    return `s3://${this.#store.bucket}/${key}`;
  }

  /** The error for an endpoint that responds but is not a store, e.g. a web page. */
  notStore(): ClusterError {
    const text = `${this.#store.endpoint} is not an S3-compatible store`;
    return new ClusterError('RUNTIME_ERROR', text);
  }

  #explained(error: unknown): ClusterError {
    if (error instanceof ClusterError) return error;
    const { host } = new URL(this.#store.endpoint);
    const rejected = rejectedCertificate(error, 'store', addAuthority);
    const why =
      rejected === undefined
        ? `cannot be reached: ${messageOf(error)}`
        : `${rejected.what}: ${rejected.remedy}`;
    return new ClusterError('UNAVAILABLE', `${host} ${why}`, { cause: error });
  }
}
