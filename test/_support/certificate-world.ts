/** The certificate loop in virtual time, with an ACME authority in memory and keys that are plain text. */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Ms } from '#lib';
import type { HttpAnswer, HttpRequest } from '#lib/http-request-io';
import {
  AcmeSpec,
  ClusterSpec,
  IngressSpec,
  IssuedCertificate,
  Issuer,
  NodeDescription,
} from '#proto';
import { NodeState, NodeStatus, Route, Service, ServiceSpec } from '#proto';
import type { CertificateStatus } from '#proto';
import { withAcme } from '#manager/ingress/certificates/acme/settings';
import { CertificateLoop } from '#manager/ingress/certificates/certificate-loop';
import type { CertificatePort } from '#manager/ingress/certificates/port';
import { acmeThumbprint, servedCertificate } from '#manager/ingress/certificates/served';
import { certificateStatus } from '#manager/ingress/certificates/status';
import { clusterOf } from '#manager/base/objects/refs';
import type { WriteTransaction } from '#manager/store/types';
import { aCluster, aNode } from './objects.ts';
import { makeTestStore } from './test-store.ts';
import { VirtualClock } from './virtual-clock.ts';

export const hourMs: Ms = 3_600_000;
export const dayMs: Ms = 24 * hourMs;
export const directory = 'https://ca.example/dir';
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const textOf = (data: Uint8Array | undefined): string => new TextDecoder().decode(data);

export function setAcme(
  tx: WriteTransaction,
  init: Partial<AcmeSpec>,
  credentials?: Parameters<typeof withAcme>[2],
): void {
  const ingress = IngressSpec.create({ acme: AcmeSpec.create(init) });
  tx.update('cluster', {
    ...clusterOf(tx),
    spec: withAcme(tx, ClusterSpec.create({ ingress }), credentials),
  });
}

/** A service with this id and stack. */
export function addRoutes(tx: WriteTransaction, stack: string, hosts: readonly string[]): void {
  const routes = hosts.map((host) => Route.create({ host, targetPort: 80 }));
  const labels = { 'com.docker.stack.namespace': stack };
  tx.create(
    'service',
    Service.create({ id: stack, spec: ServiceSpec.create({ name: stack, labels, routes }) }),
  );
}

export function addIngressNode(tx: WriteTransaction, address: string): void {
  const status = NodeStatus.create({ state: NodeState.READY, address });
  tx.create(
    'node',
    aNode('edge', { status, description: NodeDescription.create({ storeVersion: 4 }) }),
  );
}

interface FakeOrder {
  readonly host: string;
  readonly atMs: Ms;
  readonly replaces: string | undefined;
  status: string;
  chain?: string;
}

export const problem = (
  status: number,
  type: string,
  detail: string,
  headers = {},
): HttpAnswer => ({
  status,
  headers,
  text: JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail }),
});

export class CertificateWorld {
  readonly clock = new VirtualClock();
  readonly store = makeTestStore({ clock: this.clock, commitDelayMs: 3, isFrozen: false }).store;
  readonly orders: FakeOrder[] = [];
  /** To the authority. */
  readonly requests: { readonly path: string; readonly atMs: Ms }[] = [];
  readonly validations: { readonly host: string; readonly isValid: boolean }[] = [];
  /** Answers instead of the authority. */
  intercept: (path: string, payload: string) => HttpAnswer | undefined = () => undefined;
  /** Whether DNS has the name, for the leader and for the authority. */
  isInDns: (host: string) => boolean = () => true;
  isValid: (host: string) => boolean = (host) => this.isInDns(host);
  /** Before this time, the proxies do not know the account. */
  proxiesReadyAtMs: Ms = 0;
  lifeMs: Ms = 90 * dayMs;
  window: { readonly start: Date; readonly end: Date } | undefined;
  #count = 0;
  #loop: CertificateLoop | undefined;

  /** `acme`: false = no account. */
  static async with(
    hosts: readonly string[],
    acme: Partial<AcmeSpec> | false = {},
  ): Promise<CertificateWorld> {
    const world = new CertificateWorld();
    await world.write((tx) => {
      tx.create('cluster', aCluster());
      addIngressNode(tx, '192.0.2.1:7377');
      addRoutes(tx, 'shop', hosts);
      if (acme !== false) setAcme(tx, { email: 'a@example.com', directoryUrl: directory, ...acme });
    });
    await world.elect();
    return world;
  }

  async write(change: (tx: WriteTransaction) => void): Promise<void> {
    await this.clock.resolve(this.store.update(change), 1_000);
  }

  /** Replaces the leader. */
  async elect(): Promise<void> {
    const { store, clock } = this;
    if (this.#loop !== undefined) await clock.resolve(this.#loop.stop(), 60_000);
    const parts = {
      store,
      clock,
      random: seededRandom(1),
      log: silentLogger,
      metrics: silentMetrics,
    };
    this.#loop = new CertificateLoop({ ...parts, port: this.#port() });
    this.#loop.start();
  }

  /** Passes time without a leader, which is cheap, and then gives a new one a minute. */
  async skip(durationMs: Ms): Promise<void> {
    if (this.#loop !== undefined) await this.clock.resolve(this.#loop.stop(), 60_000);
    await this.clock.advance(durationMs);
    await this.elect();
    await this.clock.advance(60_000);
  }

  status(host: string): CertificateStatus {
    return this.store.view((tx) => certificateStatus(tx, host, this.clock.now()));
  }

  /** "ISSUER NOT-BEFORE NOT-AFTER KEY", or '' if nothing is served. */
  served(host: string): string {
    return textOf(this.store.view((tx) => servedCertificate(tx, host))?.chainPem);
  }

  untilIssued(host: string, withinMs: Ms = 60_000): Promise<void> {
    return this.clock.until(() => this.served(host).startsWith('ca.example'), withinMs, host);
  }

  #port(): CertificatePort {
    const read = (pem: Uint8Array): IssuedCertificate | string => {
      const [key = '', chain = ''] = textOf(pem).split('\n');
      const [issuer = '', from, to, certified] = chain.split(' ');
      if (certified !== key) return 'its key does not belong to its certificate';
      const [notBeforeMs, notAfterMs] = [Number(from), Number(to)];
      const renewAtMs = Math.round(notAfterMs - (notAfterMs - notBeforeMs) / 3);
      return IssuedCertificate.create({
        chainPem: bytes(chain),
        keyPem: bytes(key),
        issuer,
        notBeforeMs,
        notAfterMs,
        renewAtMs,
      });
    };
    return {
      makeRoot: async (id) => Issuer.create({ id }),
      issueFromRoot: async ({ id }, _host, nowMs) =>
        read(bytes(`k\n${id} ${nowMs} ${nowMs + 90 * dayMs} k`)) as IssuedCertificate,
      readCertificate: read,
      makeAccountKey: async () => ({
        keyPem: bytes('account'),
        thumbprint: `print${++this.#count}`,
      }),
      makeRequest: async () => ({
        keyPem: bytes(`key${++this.#count}`),
        csrDer: bytes(`key${this.#count}`),
      }),
      renewalIdOf: async (chain) => textOf(chain).split(' ')[3] ?? '',
      sign: async (_key, _header, payload) => ({ payload }),
      bind: async () => ({}),
      addressesOf: async (host) => (this.isInDns(host) ? ['192.0.2.1'] : []),
      changeDns: async () => undefined,
      openZone: () => Promise.reject(new Error('no provider')),
      send: async (request) => {
        await this.clock.wait(10);
        const answer = this.#answer(request);
        // The request has had its effect, but a leader that is gone gets no answer.
        await this.clock.wait(10);
        request.signal?.throwIfAborted();
        return answer;
      },
    };
  }

  #answer({ url, body }: HttpRequest): HttpAnswer {
    const { origin, host: issuer, pathname: path, protocol } = new URL(url);
    const nowMs = this.clock.now();
    const isProxyReady = nowMs >= this.proxiesReadyAtMs;
    if (protocol === 'http:') {
      const text = `${path.split('/').at(-1)}.${this.store.view(acmeThumbprint)}`;
      return { status: isProxyReady && issuer === '192.0.2.1' ? 200 : 404, headers: {}, text };
    }
    this.requests.push({ path, atMs: nowMs });
    const { payload = '' } = JSON.parse(body ?? '{}') as { payload?: string };
    const intercepted = this.intercept(path, payload);
    if (intercepted !== undefined) return intercepted;
    const given = JSON.parse(payload || '{}') as {
      identifiers?: [{ value: string }];
      replaces?: string;
      csr?: string;
    };
    const ok = (value: object | string, location = ''): HttpAnswer => ({
      status: 200,
      headers: { 'replay-nonce': 'nonce', location: origin + location },
      text: typeof value === 'string' ? value : JSON.stringify(value),
    });
    const [, kind = '', number = this.orders.length] = path.split('/');
    if (kind === 'new-order')
      this.orders.push({
        host: given.identifiers?.[0].value ?? '',
        atMs: nowMs,
        replaces: given.replaces,
        status: 'pending',
      });
    const at = (name: string): string => `${origin}/${name}/${number}`;
    if (kind === 'dir')
      return ok({
        newNonce: at('nonce'),
        newAccount: at('account'),
        newOrder: `${origin}/new-order`,
        renewalInfo: this.window && `${origin}/info`,
      });
    if (kind === 'info') return ok({ suggestedWindow: this.window });
    if (kind === 'orders')
      return ok({ orders: this.orders.map((_, index) => `${origin}/order/${index}`) });
    if (kind === 'nonce' || kind === 'account') return ok({ orders: at('orders') }, '/account');
    const order = this.orders[Number(number)];
    if (order === undefined) return problem(404, 'malformed', 'no such order');
    if (kind === 'challenge' && order.status === 'pending') {
      const isValid = isProxyReady && this.isValid(order.host);
      this.validations.push({ host: order.host, isValid });
      order.status = isValid ? 'ready' : 'invalid';
    }
    if (kind === 'finalize') {
      if (order.status !== 'ready') return problem(403, 'orderNotReady', 'not ready');
      order.chain = `${issuer} ${nowMs} ${nowMs + this.lifeMs} ${atob(given.csr ?? '')}`;
      order.status = 'valid';
    }
    if (kind === 'certificate') return ok(order.chain ?? '');
    if (kind === 'authorization') {
      const status = order.status === 'ready' ? 'valid' : order.status;
      const error = status === 'invalid' ? { type: 'connection', detail: 'refused' } : undefined;
      return ok({
        status,
        challenges: [{ type: 'http-01', url: at('challenge'), token: 't', status, error }],
      });
    }
    return ok(
      {
        status: order.status,
        identifiers: [{ value: order.host }],
        authorizations: [at('authorization')],
        finalize: at('finalize'),
        certificate: order.chain && at('certificate'),
      },
      `/order/${number}`,
    );
  }
}
