/**
 * Keeps this node's certificate and trusted roots: stores them, applies them to all connections, and renews the certificate
 * before it expires or when the cluster's root CA is rotated.
 */
import { Wakeup, messageOf } from '#lib';
import type { Gauge, Ms } from '#lib';
import { renewalAtMs, renewalRetryMs } from '#manager/trust/ca/renewal';
import { readNodeCertificate, rootsOf, signerOf } from '#manager/trust/ca/certificates-io';
import { digestOf } from '#manager/trust/ca/x509-io';
import type { SessionInfo } from '#proto';
import type { Channels } from './manager-channels-io.ts';
import type { CertificateFactory } from '../membership/create-cluster.ts';
import { renewCertificate } from './certificate-requests-io.ts';
import type { NodeFiles } from '../node-files/node-record.ts';
import type { TlsMaterial } from './peer-identity.ts';
import type { Basics } from '../interfaces.ts';

/** Timers are limited to 24 days, so the certificate is checked once a day. */
const checkEveryMs: Ms = 24 * 60 * 60 * 1000;
/** Short, since a CA rotation has to wait for every node. */
const rotationRetryMaxMs: Ms = 10_000;
/** Minimum time between renewals, for hosts whose clock is so far ahead that a new certificate counts as old. */
const renewalPauseMs: Ms = 60_000;
/** When less than this share of its lifetime is left, the certificate should have been renewed long ago. */
const overdueShare = 0.15;
/** Warn when the root certificate expires within this time. */
const rootWarningMs: Ms = 180 * 24 * 60 * 60 * 1000;

export interface CertificateRenewerOptions extends Basics {
  readonly material: TlsMaterial;
  readonly files: NodeFiles;
  readonly certificates: CertificateFactory;
  readonly channels: Channels;
  /** Applies new certificates to the TLS port, if this node is a manager. */
  readonly rotateServer: (material: TlsMaterial) => void;
  /** host:port of the managers that can renew the certificate. */
  readonly managers: () => readonly string[];
  readonly signal: AbortSignal;
}

export class CertificateRenewer {
  readonly #options: CertificateRenewerOptions;
  readonly #wakeup = new Wakeup();
  readonly #expiry: Gauge;
  readonly #rootExpiry: Gauge;
  #material: TlsMaterial;
  #stored: Promise<void> = Promise.resolve();
  #renewAtMs: Ms;
  /** The root certificates that the managers trust, from the last session. */
  #bundlePem: Uint8Array | undefined;
  /** Digest of the root that should sign this node's certificate. */
  #desiredRoot = '';
  #problem = '';

  constructor(options: CertificateRenewerOptions) {
    const { material, metrics, random } = options;
    this.#options = options;
    this.#material = material;
    this.#expiry = metrics.gauge(
      'tessera_certificate_expiry_seconds',
      "Expiry time of this node's certificate, in seconds since the epoch.",
    );
    this.#rootExpiry = metrics.gauge(
      'tessera_root_certificate_expiry_seconds',
      "Expiry time of the cluster's root certificate, in seconds since the epoch.",
    );
    this.#renewAtMs = renewalAtMs(readNodeCertificate(material.certificatePem), random);
    this.#updateExpiryMetrics();
  }

  get material(): TlsMaterial {
    return this.#material;
  }

  /** Set when the certificate is about to expire and cannot be renewed; else empty. */
  get problem(): string {
    return this.#problem;
  }

  /** Digest of the root that signed this node's certificate; reported to the managers. */
  readonly rootDigest = (): string => {
    const { certificatePem, rootPem } = this.#material;
    const root = signerOf(certificatePem, rootPem);
    return root === undefined ? '' : digestOf(root);
  };

  /** Handles the root certificates that a manager sends in a session. */
  follow({ rootCertificatePem, renewalSpreadMs }: SessionInfo): void {
    const [root] = rootsOf(rootCertificatePem);
    if (root === undefined) return;
    this.#bundlePem = rootCertificatePem;
    const digest = digestOf(root);
    if (digest !== this.#desiredRoot && digest !== this.rootDigest()) {
      const { clock, random } = this.#options;
      this.#renewAtMs = Math.min(this.#renewAtMs, clock.now() + random.next() * renewalSpreadMs);
    }
    this.#desiredRoot = digest;
    this.#wakeup.trigger();
  }

  /** Runs until the signal is aborted; never rejects. */
  async run(): Promise<void> {
    const { clock, log, random, signal } = this.#options;
    let failures = 0;
    let waitMs = 0;
    while (!signal.aborted) {
      const timer = clock.after(Math.min(waitMs, checkEveryMs), () => this.#wakeup.trigger());
      await this.#wakeup.wait(signal).catch(() => undefined);
      timer.cancel();
      if (signal.aborted) return;
      try {
        await this.#updateTrustedRoots();
        if (clock.now() >= this.#renewAtMs) await this.renew();
        failures = 0;
        this.#problem = '';
        waitMs = Math.max(0, this.#renewAtMs - clock.now());
      } catch (error) {
        if (signal.aborted) return;
        log.warn('certificate not renewed', { reason: messageOf(error) });
        this.#problem = this.#expiryProblem(messageOf(error));
        const retryMs = renewalRetryMs(failures++, random);
        waitMs = this.#needsNewRoot() ? Math.min(retryMs, rotationRetryMaxMs) : retryMs;
      }
    }
  }

  /** Gets a new key and certificate, saves them to disk, then switches to them without a restart. */
  async renew(): Promise<void> {
    const { certificates, channels, managers, signal } = this.#options;
    const { keyPem, csrDer } = await certificates.makeKeyAndRequest();
    const response = await renewCertificate(managers(), channels.channelFor, csrDer, signal);
    const { certificatePem, rootCertificatePem: rootPem } = response;
    await this.use({ keyPem, certificatePem, rootPem });
  }

  /** Switches to another certificate. Open connections are kept, unless the root was replaced. */
  async use(material: TlsMaterial): Promise<void> {
    const { channels, clock, log, random, rotateServer } = this.#options;
    const before = this.rootDigest();
    await this.store(() => material);
    channels.rotate(material);
    rotateServer(material);
    // The managers learn about the new root from the next session, and will soon refuse the old certificate.
    if (this.rootDigest() !== before) channels.reconnect();
    const validity = readNodeCertificate(material.certificatePem);
    this.#renewAtMs = Math.max(renewalAtMs(validity, random), clock.now() + renewalPauseMs);
    this.#updateExpiryMetrics();
    log.info('certificate renewed', { notAfterMs: validity.notAfterMs });
  }

  /** Serialized, so that a re-encryption cannot write back an older certificate. */
  store(next: () => TlsMaterial): Promise<void> {
    const stored = this.#stored.then(async () => {
      const material = next();
      await this.#options.files.saveMaterial(material);
      this.#material = material;
    });
    this.#stored = stored.catch(() => undefined);
    return stored;
  }

  #expiryProblem(reason: string): string {
    const { notBeforeMs, notAfterMs } = readNodeCertificate(this.#material.certificatePem);
    const leftMs = notAfterMs - this.#options.clock.now();
    if (leftMs > overdueShare * (notAfterMs - notBeforeMs)) return '';
    const end = new Date(notAfterMs).toISOString();
    return `the certificate of this node expires at ${end} and cannot be renewed: ${reason}`;
  }

  #needsNewRoot(): boolean {
    return this.#desiredRoot !== '' && this.#desiredRoot !== this.rootDigest();
  }

  /** Trusts exactly the roots that the managers trust. */
  async #updateTrustedRoots(): Promise<void> {
    const rootPem = this.#bundlePem;
    if (rootPem === undefined || Buffer.compare(rootPem, this.#material.rootPem) === 0) return;
    await this.store(() => ({ ...this.#material, rootPem }));
    const { channels, log, rotateServer } = this.#options;
    channels.rotate(this.#material);
    rotateServer(this.#material);
    this.#updateExpiryMetrics();
    log.info('trusted root certificates changed', { count: rootsOf(rootPem).length });
  }

  #updateExpiryMetrics(): void {
    const { clock, log } = this.#options;
    const { certificatePem, rootPem } = this.#material;
    this.#expiry.set(readNodeCertificate(certificatePem).notAfterMs / 1000);
    const endMs = rootsOf(rootPem)[0]?.validToDate.getTime() ?? 0;
    this.#rootExpiry.set(endMs / 1000);
    if (endMs - clock.now() < rootWarningMs)
      log.warn("the root certificate expires soon: run 'tsctl swarm ca --rotate'", { endMs });
  }
}
