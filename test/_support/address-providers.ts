/**
 * Stand-ins for the providers of floating addresses. Hetzner's follows https://docs.hetzner.cloud/reference/cloud: pages of
 * at most 50, a limit that grows by one request a second, and actions that take time and lock their address.
 */
import type { Clock, Ms } from '#lib';
import type { HttpAnswer } from '#lib/http-request-io';
import type { SendHttp } from '#manager/base/hooks/hook';

const json = (status: number, body: object, headers = {}): HttpAnswer => ({
  status,
  headers,
  text: JSON.stringify(body),
});
const failure = (status: number, code: string, message: string): HttpAnswer =>
  json(status, { error: { code, message, details: null } });

export const providerToken = 'CONFIDENTIAL-token';

interface FloatingIp {
  readonly id: number;
  readonly ip: string;
  server: number | null;
}

export class FakeHetzner {
  /** The last two are on the second page. */
  readonly addresses: FloatingIp[] = [
    ...Array.from({ length: 60 }, (_, at) => `198.51.100.${at}`),
    '2001:db8:1::/64',
    '203.0.113.7',
  ].map((ip, at) => ({ id: 4_000 + at, ip, server: null }));
  readonly actions: { id: number; target: FloatingIp; status: string }[] = [];
  actionMs: Ms = 8_000;
  failsActions = false;
  remaining = 3_600;
  requestCount = 0;
  readonly #clock: Clock;
  #filledAtMs: Ms;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#filledAtMs = clock.now();
  }

  readonly send: SendHttp = ({ url, method, headers, body }) => {
    this.requestCount++;
    const given = headers?.['authorization'];
    if (given !== `Bearer ${providerToken}`)
      return Promise.resolve(failure(401, 'unauthorized', `unable to authenticate ${given}`));
    const gained = (this.#clock.now() - this.#filledAtMs) / 1_000;
    this.#filledAtMs = this.#clock.now();
    this.remaining = Math.min(3_600, this.remaining + gained);
    if (this.remaining < 1)
      return Promise.resolve(
        failure(429, 'rate_limit_exceeded', 'limit of 3600 requests per hour reached'),
      );
    this.remaining--;
    return Promise.resolve(this.#answer(method, new URL(url), body ?? '{}'));
  };

  #answer(method: string, { origin, pathname, searchParams }: URL, body: string): HttpAnswer {
    const call = `${method} ${origin}${pathname}`.replace('https://api.hetzner.cloud/v1', '');
    if (call === 'GET /floating_ips') {
      const page = Number(searchParams.get('page') ?? 1);
      const size = Math.min(50, Number(searchParams.get('per_page') ?? 25));
      const next = page * size < this.addresses.length ? page + 1 : null;
      return json(200, {
        floating_ips: this.addresses.slice((page - 1) * size, page * size),
        meta: { pagination: { page, per_page: size, next_page: next } },
      });
    }
    const shown = ({ id, status }: { id: number; status: string }): object => ({
      action: {
        id,
        status,
        error: status === 'error' ? { code: 'action_failed', message: 'Action failed' } : null,
      },
    });
    const known = this.actions.find(({ id }) => call === `GET /actions/${id}`);
    if (known !== undefined) return json(200, shown(known));
    const target = this.addresses.find(
      ({ id }) => call === `POST /floating_ips/${id}/actions/assign`,
    );
    if (target === undefined) return failure(404, 'not_found', 'not found');
    if (this.actions.some((one) => one.target === target && one.status === 'running'))
      return failure(423, 'locked', 'the item is locked, because an action is running');
    const { server } = JSON.parse(body) as { server?: unknown };
    if (typeof server !== 'number')
      return failure(400, 'invalid_input', 'invalid input in field server');
    const action = { id: this.actions.length + 1, target, status: 'running' };
    this.actions.push(action);
    this.#clock.after(this.actionMs, () => {
      action.status = this.failsActions ? 'error' : 'success';
      if (!this.failsActions) target.server = server;
    });
    return json(201, shown(action));
  }
}

/** As docs/guides/addresses.md describes a hook. */
export class FakeHook {
  machine = '';
  retryAfterSeconds = 0;
  readonly messages: { readonly type: string; readonly machine?: string }[] = [];

  readonly send: SendHttp = ({ headers, body }) => {
    if (headers?.['authorization'] !== `Bearer ${providerToken}`)
      return Promise.resolve(json(401, {}));
    const message = JSON.parse(body ?? '') as FakeHook['messages'][number];
    this.messages.push(message);
    if (this.retryAfterSeconds > 0)
      return Promise.resolve(
        json(429, { error: 'slow down' }, { 'retry-after': String(this.retryAfterSeconds) }),
      );
    this.machine = message.machine ?? this.machine;
    return Promise.resolve(json(200, { machine: this.machine }));
  };
}
