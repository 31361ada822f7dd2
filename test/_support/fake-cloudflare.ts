/**
 * A stand-in for Cloudflare's API with the zone example.com. It follows the API's reference as the official TypeScript
 * client has it (batches are one transaction, in the order deletes, patches, posts), its pages on limits, and the error
 * codes that certbot and other clients handle. It was never compared with the real service.
 */
import { sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import type { HttpAnswer, HttpRequest } from '#lib/http-request-io';

export interface CloudflareRecord {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly content: string;
  readonly ttl: number;
  readonly proxied?: boolean;
}

interface Batch {
  readonly deletes?: readonly { readonly id: string }[];
  readonly patches?: readonly Partial<CloudflareRecord>[];
  readonly posts?: readonly Omit<CloudflareRecord, 'id'>[];
}

export const cloudflareToken = 'Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY';
const zoneId = '023e105f4ecef8ad9ca31a8372d0c353';
const windowMs = 300_000;

const answer = (status: number, body: object, headers = {}): HttpAnswer => ({
  status,
  headers,
  text: JSON.stringify({ success: status === 200, errors: [], messages: [], ...body }),
});

const failure = (status: number, code: number, message: string, headers = {}): HttpAnswer =>
  answer(status, { result: null, errors: [{ code, message }] }, headers);

function conflictOf(all: readonly CloudflareRecord[], one: Omit<CloudflareRecord, 'id'>) {
  const same = all.filter(({ name }) => name === one.name);
  if (one.ttl !== 1 && (one.ttl < 60 || one.ttl > 86_400))
    return failure(400, 9021, 'Invalid TTL.');
  if (same.some(({ type, content }) => type === one.type && content === one.content))
    return failure(400, 81_058, 'An identical record already exists.');
  if (one.type !== 'TXT' && same.some(({ type }) => type === 'CNAME'))
    return failure(400, 81_054, 'A CNAME record with that host already exists.');
  return undefined;
}

export class FakeCloudflare {
  records: CloudflareRecord[] = [];
  /** Smaller than what clients ask for, so that they have to read the pages. */
  perPageMax = 100;
  callsPerWindowMax = 1_200;
  recordsMax = 3_500;
  /** Before a request has its effect, and again before its answer. */
  delayMs: Ms = 20;
  /** Runs after a request has had its effect. It may throw, which loses the answer. */
  onHandled: (request: HttpRequest) => void = () => undefined;
  readonly calls: { readonly atMs: Ms; readonly method: string; readonly status: number }[] = [];
  readonly #clock: Clock;
  #blockedUntilMs = 0;
  #count = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(name: string, type: string, content: string): void {
    this.records.push({ id: `r${++this.#count}`, name, type, content, ttl: 300 });
  }

  /** Sorted. */
  values(name: string, type = 'A'): readonly string[] {
    const found = this.records.filter((one) => one.name === name && one.type === type);
    return found.map(({ content }) => content).sort();
  }

  readonly send = async (request: HttpRequest): Promise<HttpAnswer> => {
    await sleep(this.#clock, this.delayMs, request.signal);
    const result = this.#handle(request);
    this.calls.push({ atMs: this.#clock.now(), method: request.method, status: result.status });
    this.onHandled(request);
    await sleep(this.#clock, this.delayMs, request.signal);
    return result;
  };

  #handle({ url, method, headers, body }: HttpRequest): HttpAnswer {
    const nowMs = this.#clock.now();
    const recent = this.calls.filter(({ atMs }) => atMs > nowMs - windowMs);
    if (nowMs >= this.#blockedUntilMs && recent.length >= this.callsPerWindowMax)
      this.#blockedUntilMs = nowMs + windowMs;
    if (nowMs < this.#blockedUntilMs)
      return failure(429, 971, 'Please wait and consider throttling your request speed', {
        'retry-after': String(Math.ceil((this.#blockedUntilMs - nowMs) / 1000)),
      });
    if (headers?.['authorization'] !== `Bearer ${cloudflareToken}`)
      return failure(403, 9109, 'Invalid access token');
    const { pathname, searchParams: query } = new URL(url);
    const named = <T extends { name: string }>(all: readonly T[]): T[] =>
      all.filter(({ name }) => name === (query.get('name') ?? name));
    switch (`${method} ${pathname.replace('/client/v4', '')}`) {
      case 'GET /zones':
        return this.#page(named([{ id: zoneId, name: 'example.com' }]), query);
      case `GET /zones/${zoneId}/dns_records`:
        return this.#page(named(this.records), query);
      case `POST /zones/${zoneId}/dns_records/batch`:
        return this.#batch(JSON.parse(body ?? '') as Batch);
      default:
        return failure(404, 7003, 'Could not route to the path');
    }
  }

  #page(all: readonly object[], query: URLSearchParams): HttpAnswer {
    const size = Math.min(Number(query.get('per_page') ?? 20), this.perPageMax);
    const page = Number(query.get('page') ?? 1);
    const result = all.slice((page - 1) * size, page * size);
    const totals = { total_count: all.length, total_pages: Math.ceil(all.length / size) };
    return answer(200, {
      result,
      result_info: { page, per_page: size, count: result.length, ...totals },
    });
  }

  #batch({ deletes = [], patches = [], posts = [] }: Batch): HttpAnswer {
    if (deletes.length + patches.length + posts.length > 200)
      return failure(400, 1004, 'The batch is too large.');
    if ([...deletes, ...patches].some(({ id }) => !this.records.some((one) => one.id === id)))
      return failure(404, 81_044, 'Record does not exist.');
    const next = this.records
      .filter((one) => !deletes.some(({ id }) => id === one.id))
      .map((one) => ({ ...one, ...patches.find(({ id }) => id === one.id) }));
    for (const one of posts) {
      const conflict = conflictOf(next, one);
      if (conflict !== undefined) return conflict;
      next.push({ ...one, id: `r${++this.#count}` });
    }
    if (next.length > this.recordsMax) return failure(400, 81_045, 'Record quota exceeded.');
    this.records = next;
    return answer(200, { result: {} });
  }
}
