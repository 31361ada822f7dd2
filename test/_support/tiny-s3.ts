/** A minimal in-process S3-compatible store with one bucket. It checks the hash of every body and whose key signed it. */
import { createHash } from 'node:crypto';
import http from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { ObjectStore } from '#proto';

export interface S3Fault {
  readonly status?: number;
  /** The error code that goes with `status`. */
  readonly code?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** More elements of the error. */
  readonly xml?: string;
  /** Closes the connection after this many bytes of the response. */
  readonly cutAfter?: number;
  /** The request takes effect, but its response is lost. */
  readonly isAnswerLost?: boolean;
  /** The response is well-formed, but contains none of the object's bytes. */
  readonly isShort?: boolean;
  /** The response arrives one byte at a time and never ends. */
  readonly isTrickling?: boolean;
  /** Every page of a list points to the same next page. */
  readonly isEndless?: boolean;
}

export const s3Keys = { accessKey: 'AKTEST', secretKey: 'very-secret-key' } as const;

const sha256 = (data: Uint8Array): string => createHash('sha256').update(data).digest('hex');

export class TinyS3 {
  readonly objects = new Map<string, Buffer>();
  readonly uploads = new Map<string, Map<number, Buffer>>();
  /** When each upload began, by id, and its key. */
  readonly begun = new Map<string, { readonly key: string; readonly at: string }>();
  /** `PUT key?query` of each request. */
  readonly seen: string[] = [];
  /** Called before each request; `count` counts all requests. */
  fault: (request: string, count: number) => S3Fault | undefined = () => undefined;
  /** As with Object Lock: objects and parts need a checksum. */
  isLocked = false;
  readonly #server = http.createServer((request, response) => void this.#serve(request, response));
  #uploadCount = 0;

  async listen(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** An object in its bucket. */
  at(key: string): ObjectStore {
    const { endpoint } = this;
    return ObjectStore.create({ ...s3Keys, endpoint, region: 'lab-1', bucket: 'backups', key });
  }

  close(): void {
    this.#server.closeAllConnections();
    this.#server.close();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const parts: Buffer[] = [];
    for await (const part of request) parts.push(part as Buffer);
    const body = Buffer.concat(parts);
    const url = new URL(request.url ?? '', this.endpoint);
    const key = decodeURIComponent(url.pathname.replace(/^\/backups\/?/, ''));
    const line = `${request.method} ${key}${url.search}`;
    const fault = this.fault(line, this.seen.push(line));
    const { authorization = '' } = request.headers;
    const isSigned =
      authorization.startsWith(`AWS4-HMAC-SHA256 Credential=${s3Keys.accessKey}/`) &&
      request.headers['x-amz-content-sha256'] === sha256(body);
    const checksumError = this.#checksumError(request, body);
    if (fault?.status !== undefined) refuse(response, fault.status, fault.code ?? 'Refused', fault);
    else if (!isSigned) refuse(response, 403, 'SignatureDoesNotMatch');
    else if (checksumError !== undefined) refuse(response, 400, checksumError);
    else if (fault?.isAnswerLost === true) {
      this.#answer(request, { url, key, body }, new http.ServerResponse(request));
      request.socket.destroy();
    } else if (fault?.isShort === true) response.writeHead(206, { 'content-length': 0 }).end();
    else if (fault?.isTrickling === true) trickle(response);
    else if (fault?.isEndless === true)
      response.end('<NextContinuationToken>again</NextContinuationToken>');
    else this.#answer(request, { url, key, body }, response, fault?.cutAfter);
  }

  #checksumError({ method, headers }: IncomingMessage, body: Buffer): string | undefined {
    const given = headers['content-md5'];
    if (given === undefined)
      return this.isLocked && method === 'PUT' ? 'InvalidRequest' : undefined;
    return given === createHash('md5').update(body).digest('base64') ? undefined : 'BadDigest';
  }

  #answer(
    { method, headers }: IncomingMessage,
    { url, key, body }: { readonly url: URL; readonly key: string; readonly body: Buffer },
    response: ServerResponse,
    cutAfter?: number,
  ): void {
    const query = url.searchParams;
    const uploadId = query.get('uploadId') ?? '';
    const upload = this.uploads.get(uploadId);
    if (method === 'GET' && key === '' && query.has('uploads')) {
      const list = [...this.uploads.keys()].map((id) => {
        const begun = this.begun.get(id);
        return `<Upload><Key>${encodeURIComponent(begun?.key ?? '')}</Key><UploadId>${id}</UploadId><Initiated>${begun?.at}</Initiated></Upload>`;
      });
      response.end(`<ListMultipartUploadsResult>${list.join('')}</ListMultipartUploadsResult>`);
    } else if (method === 'GET' && key === '') this.#list(query, response);
    else if (method === 'POST' && query.has('uploads')) {
      const id = `upload-${++this.#uploadCount}`;
      this.uploads.set(id, new Map());
      this.begun.set(id, { key, at: new Date().toISOString() });
      response.end(
        `<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>`,
      );
    } else if (uploadId !== '' && upload === undefined) refuse(response, 404, 'NoSuchUpload');
    else if (upload !== undefined && method === 'PUT') {
      upload.set(Number(query.get('partNumber')), body);
      response.setHeader('etag', `"${sha256(body)}"`).end();
    } else if (upload !== undefined) {
      this.uploads.delete(uploadId);
      if (method === 'POST') this.objects.set(key, joined(upload, body.toString()));
      response.end('<CompleteMultipartUploadResult/>');
    } else if (method === 'PUT') {
      this.objects.set(key, body);
      response.setHeader('etag', '"one"').end();
    } else if (method === 'DELETE') {
      this.objects.delete(key);
      response.writeHead(204).end();
    } else this.#get(key, headers.range, response, cutAfter);
  }

  #get(key: string, range: string | undefined, response: ServerResponse, cutAfter?: number): void {
    const object = this.objects.get(key);
    if (object === undefined) return refuse(response, 404, 'NoSuchKey');
    const [, from = '0', last = ''] = /^bytes=(\d+)-(\d*)$/.exec(range ?? '') ?? [];
    const rest = object.subarray(Number(from), last === '' ? undefined : Number(last) + 1);
    response.writeHead(range === undefined ? 200 : 206, {
      'content-length': rest.length,
      etag: '"one"',
    });
    if (cutAfter === undefined) response.end(rest);
    else response.write(rest.subarray(0, cutAfter), () => response.destroy());
  }

  /** Two keys per page. */
  #list(query: URLSearchParams, response: ServerResponse): void {
    const prefix = query.get('prefix') ?? '';
    const after = query.get('continuation-token') ?? '';
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix) && key > after);
    const page = keys.toSorted().slice(0, 2);
    const contents = page.map(
      (key) =>
        `<Contents><Key>${encodeURIComponent(key)}</Key><Size>${this.objects.get(key)?.length}</Size></Contents>`,
    );
    const next =
      keys.length > 2 ? `<NextContinuationToken>${page.at(-1)}</NextContinuationToken>` : '';
    response.end(`<ListBucketResult>${contents.join('')}${next}</ListBucketResult>`);
  }
}

/** The parts that the request lists, if their ETags match. */
function joined(parts: ReadonlyMap<number, Buffer>, xml: string): Buffer {
  const listed = [...xml.matchAll(/<PartNumber>(\d+)<\/PartNumber><ETag>"(\w+)"<\/ETag>/g)];
  return Buffer.concat(
    listed.map(([, number, tag]) => {
      const part = parts.get(Number(number));
      if (part === undefined || sha256(part) !== tag) throw new Error(`wrong part ${number}`);
      return part;
    }),
  );
}

function trickle(response: ServerResponse): void {
  response.writeHead(200, { 'content-length': 1e6, etag: '"one"' });
  const timer = setInterval(() => response.write(' '), 10);
  response.on('close', () => clearInterval(timer));
}

function refuse(response: ServerResponse, status: number, code: string, more: S3Fault = {}): void {
  response
    .writeHead(status, more.headers)
    .end(`<Error><Code>${code}</Code><Message>no &amp; no</Message>${more.xml ?? ''}</Error>`);
}
