/** Runs the HTTP API of a manager while the cluster has a gateway port. Its code is loaded at the first start. */
import { hostname } from 'node:os';
import type { DockerOptions, Gateway, GatewayOptions, ServerCertificate } from '#gateway';
import { ClusterError, hasCode, messageOf, Wakeup } from '#lib';
import type { Ms, Timer } from '#lib';
import { gatewayKeyOf } from '#manager';
import type { GatewayStatus, Store } from '#manager';
import { signingDigest, signingRoot } from '#manager/trust/ca/root-rotation';
import { makeServerCertificate } from '#manager/trust/ca/server-certificate-io';
import { ProviderType } from '#proto';
import type { Cluster } from '#proto';
import type { NodeRecord } from '../node-files/node-record.ts';
import { splitHostPort } from '../options/addresses.ts';

/** How often a port that is in use is tried again, and the certificate is checked. */
const checkPeriodMs: Ms = 5_000;
const certificateLifeMs: Ms = 30 * 24 * 3_600_000;
/** Time for the response of the call that has changed the port. */
const closeGraceMs: Ms = 1_000;

export interface HostedGatewayOptions extends Omit<GatewayOptions, 'certificate' | 'providers'> {
  readonly record: NodeRecord;
  readonly store: Store;
  readonly docker?: DockerOptions | undefined;
}

interface Issued extends ServerCertificate {
  /** The root and the names. */
  readonly key: string;
  readonly issuedAtMs: Ms;
}

const hostOf = (address: string): string => splitHostPort(address, 0, 'address').host;

export class HostedGateway {
  readonly #options: HostedGatewayOptions;
  readonly #stopping = new AbortController();
  readonly #wakeup = new Wakeup();
  #running: { readonly gateway: Gateway; readonly port: number } | undefined;
  #certificate: Issued | undefined;
  #problem: GatewayStatus['problem'];
  #done: Promise<void> = Promise.resolve();

  constructor(options: HostedGatewayOptions) {
    this.#options = { ...options, log: options.log.child({ module: 'gateway' }) };
  }

  get status(): GatewayStatus {
    return { port: this.#running?.port, problem: this.#problem };
  }

  start(): void {
    this.#done = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new ClusterError('CANCELLED', 'this manager is stopping'));
    await this.#done;
  }

  async #run(): Promise<void> {
    const { store, clock, record } = this.#options;
    const wake = (): void => this.#wakeup.trigger();
    const watch = store.watch(wake, { only: { kind: 'table', table: 'cluster' }, name: 'gateway' });
    let timer: Timer | undefined;
    try {
      for (;;) {
        this.#stopping.signal.throwIfAborted();
        const cluster = store.view((tx) => tx.get('cluster', record.clusterId));
        const port = cluster?.spec?.gatewayPort ?? 0;
        await this.#reconcile(cluster, port).then(
          () => (this.#problem = undefined),
          (error: unknown) => this.#failed(port, error),
        );
        timer?.cancel();
        if (port !== 0) timer = clock.after(checkPeriodMs, wake);
        await this.#wakeup.wait(this.#stopping.signal);
      }
    } catch (error) {
      if (!hasCode(error, 'CANCELLED')) throw error;
    } finally {
      timer?.cancel();
      watch.cancel();
      await this.#close(0);
    }
  }

  async #reconcile(cluster: Cluster | undefined, port: number): Promise<void> {
    if (this.#running?.port !== port) await this.#close(closeGraceMs);
    if (port === 0) return;
    const before = this.#certificate;
    const certificate = await this.#currentCertificate(cluster);
    if (this.#running !== undefined) {
      if (certificate !== before) this.#running.gateway.useCertificate(certificate);
      return;
    }
    const { record, store, log } = this.#options;
    const proxyKey = (): string | undefined =>
      gatewayKeyOf(store.view((tx) => tx.get('cluster', record.clusterId)));
    const providers = (): readonly string[] =>
      store
        .view((tx) => [...tx.list('provider')])
        .flatMap(({ spec }) => (spec?.type === ProviderType.OIDC ? spec.name : []));
    const gateway = new (await import('#gateway')).Gateway(
      { ...this.#options, certificate, proxyKey, providers },
      this.#options.docker,
    );
    await gateway.listen(hostOf(record.listenAddress), port);
    this.#running = { gateway, port };
    log.info('HTTP API started', { port });
  }

  async #close(graceMs: Ms): Promise<void> {
    if (this.#running === undefined) return;
    const { gateway, port } = this.#running;
    await gateway.close(graceMs);
    this.#running = undefined;
    this.#options.log.info('HTTP API stopped', { port });
  }

  #failed(port: number, error: unknown): void {
    const text =
      (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
        ? `gateway port ${port} is in use by another program`
        : `gateway port ${port} failed: ${messageOf(error)}`;
    if (text !== this.#problem?.text)
      this.#options.log.error('HTTP API failed, retrying', { port, reason: messageOf(error) });
    this.#problem = { port, text };
  }

  /** Every manager has the key of the root, so it signs its own. A new root, host name or floating address takes a new certificate. */
  async #currentCertificate(cluster: Cluster | undefined): Promise<Issued> {
    const { record, store, clock } = this.#options;
    const nodeName = store.view((tx) => tx.get('node', record.nodeId)?.description?.hostname);
    const hosts = [record.advertiseAddress, record.listenAddress].map(hostOf);
    const floating = store.view((tx) => [...tx.list('floatingAddress')]);
    hosts.push(...floating.map(({ spec }) => spec?.address ?? ''));
    const names = [...hosts, nodeName ?? '', hostname(), 'localhost', '127.0.0.1', '::1'];
    const key = [signingDigest(cluster), ...names].join(' ');
    const nowMs = clock.now();
    const known = this.#certificate;
    const ageMs = nowMs - (known?.issuedAtMs ?? 0);
    if (known?.key === key && ageMs >= 0 && ageMs < certificateLifeMs / 2) return known;
    const root = signingRoot(cluster);
    if (root === undefined) throw new ClusterError('UNAVAILABLE', 'there is no root certificate');
    const made = await makeServerCertificate({ root, names, nowMs, lifeMs: certificateLifeMs });
    this.#certificate = { ...made, key, issuedAtMs: nowMs };
    return this.#certificate;
  }
}
