/** A zone at Cloudflare, through version 4 of its API. */
import { messageOf } from '#lib';
import type { DnsZoneSpec } from '#proto';
import { ProviderError, objectIn, reasonText } from '../../base/hooks/hook.ts';
import type { SendHttp } from '../../base/hooks/hook.ts';
import { ChangeRefused } from './provider.ts';
import type { DnsRecord, RecordChange, ZoneClient } from './provider.ts';
import { canonical } from './targets.ts';

const apiUrl = 'https://api.cloudflare.com/client/v4';
/** Well below the limit on the size of an answer. */
const recordsPerPage = 500;
const pagesMax = 100;
/** Cloudflare blocks a client for five minutes. */
const blockSeconds = 300;
const automaticTtl = 1;

interface Envelope<T> {
  readonly success?: boolean;
  readonly errors?: readonly { readonly code?: number; readonly message?: string }[];
  readonly result: T;
  readonly result_info?: { readonly total_pages?: number; readonly total_count?: number };
}

interface Stored {
  readonly id: string;
  readonly name: string;
  readonly type: string;
  readonly content?: string;
  readonly ttl: number;
  readonly proxied?: boolean;
}

function recordOf({ name, type, content = '', ttl }: Stored): DnsRecord {
  // A text comes back with quotes if it was written with them.
  const value = type === 'TXT' ? content.replace(/^"(.*)"$/s, '$1') : canonical(content);
  const ttlSeconds = ttl === automaticTtl ? 0 : ttl;
  return { name: name.toLowerCase(), type, value: value ?? content, ttlSeconds };
}

const keyOf = ({ name, type, value }: DnsRecord): string => `${name} ${type} ${value}`;

export class CloudflareZone implements ZoneClient {
  /** The limit of the free plan. */
  readonly batchMax = 200;
  readonly #spec: DnsZoneSpec;
  readonly #token: string;
  readonly #send: SendHttp;
  readonly #known = new Map<string, Stored>();
  readonly #proxied = new Set<string>();
  #path = '';

  constructor(spec: DnsZoneSpec, token: string, send: SendHttp) {
    this.#spec = spec;
    this.#token = token;
    this.#send = send;
  }

  async read(names: readonly string[]): Promise<readonly DnsRecord[]> {
    const { name: zone, secret } = this.#spec;
    const zones = await this.#call<{ id: string; name: string }[]>(`/zones?name=${zone}`);
    const id = zones.result.find(({ name }) => name === zone)?.id;
    if (id === undefined)
      throw new Error(`Cloudflare has no zone ${zone} that the token in secret ${secret} may read`);
    this.#path = `/zones/${encodeURIComponent(id)}/dns_records`;
    const asked = new Set(names);
    const all = await this.#list(names.length === 1 ? `&name=${names[0]}` : '');
    return all.flatMap((stored) => {
      const record = recordOf(stored);
      if (!asked.has(record.name) || !/^(?:A|AAAA|CNAME|NS|TXT)$/.test(record.type)) return [];
      this.#known.set(keyOf(record), stored);
      if (stored.proxied === true) this.#proxied.add(record.name);
      return record;
    });
  }

  async write({ add, remove }: RecordChange): Promise<void> {
    const idOf = (record: DnsRecord): string | undefined => this.#known.get(keyOf(record))?.id;
    const deletes = remove.flatMap((one) => idOf(one) ?? []).map((id) => ({ id }));
    const patches = add.filter(idOf).map((one) => ({ id: idOf(one), ttl: one.ttlSeconds }));
    const posts = add
      .filter((one) => idOf(one) === undefined)
      .map(({ name, type, value, ttlSeconds: ttl }) => {
        if (type === 'TXT') return { name, type, content: `"${value}"`, ttl };
        // Whoever has turned on Cloudflare's proxy for a name does not want a new address to bypass it.
        const proxied = this.#proxied.has(name);
        return { name, type, content: value, ttl: proxied ? automaticTtl : ttl, proxied };
      });
    if (deletes.length + patches.length + posts.length > 0)
      await this.#call(`${this.#path}/batch`, { deletes, patches, posts });
  }

  async #list(filter: string): Promise<readonly Stored[]> {
    const all = new Map<string, Stored>();
    const totals = new Set<number | undefined>();
    for (let page = 1; page <= pagesMax; page++) {
      const query = `?per_page=${recordsPerPage}&page=${page}${filter}`;
      const { result, result_info: info } = await this.#call<Stored[]>(this.#path + query);
      for (const one of result) all.set(one.id, one);
      totals.add(info?.total_count);
      if (page < (info?.total_pages ?? 0)) continue;
      // A record that has slipped between two pages would make its name look free.
      if (totals.size === 1 && totals.has(all.size)) return [...all.values()];
      throw new Error('the zone has changed at Cloudflare while it was read');
    }
    throw new Error(`the zone has more than ${pagesMax} pages of records`);
  }

  async #call<T>(path: string, body?: object): Promise<Envelope<T>> {
    const { url, secret } = this.#spec;
    const sent = await this.#send({
      url: (url || apiUrl).replace(/\/$/, '') + path,
      method: body === undefined ? 'GET' : 'POST',
      headers: { authorization: `Bearer ${this.#token}`, 'content-type': 'application/json' },
      body: body && JSON.stringify(body),
      deadlineMs: 30_000,
    }).catch((cause: unknown) => {
      throw new Error(`cannot reach Cloudflare: ${messageOf(cause)}`, { cause });
    });
    const { status, headers } = sent;
    const answer = objectIn(sent) as unknown as Envelope<T>;
    if (status === 200 && answer.success === true) return answer;
    if (status === 429) {
      const seconds = Number(headers['retry-after']) || blockSeconds;
      throw new ProviderError("Cloudflare's rate limit is reached", seconds * 1000);
    }
    const [first] = answer.errors ?? [];
    const detail = first === undefined ? '' : `: ${first.message} (${first.code})`;
    const message = `Cloudflare answers ${status}${reasonText(detail, this.#token)}`;
    if (status === 401 || status === 403)
      throw new Error(`${message}: the token in secret ${secret} needs to edit the zone's DNS`);
    const isRefusal = body !== undefined && status >= 400 && status < 500;
    throw isRefusal ? new ChangeRefused(message) : new Error(message);
  }
}
