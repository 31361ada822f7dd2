/** Receives a Tessera package, checks it and installs it on this host. */
import { ClusterError, compareDebianVersions, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { UpgradeMethod } from '#proto';
import type { UpgradePackage } from '#proto';

/** Fields of a Debian package. */
export interface PackageFields {
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
}

/** The outcome of an installation. */
export interface InstallResult {
  readonly exitCode: number;
  /** What the package manager printed. */
  readonly output: string;
}

/** Host access; `package-host-io.ts` is the real one. */
export interface PackageHost {
  /** How this host can be upgraded. */
  method(): UpgradeMethod;
  /** Writes the file and returns its SHA-256 digest. Rejects when `chunks` exceeds `bytesMax`. */
  receive(chunks: AsyncIterable<Uint8Array>, bytesMax: number): Promise<ReceivedPackage>;
  fields(): Promise<PackageFields>;
  /** The package architecture of this host. */
  architecture(): Promise<string>;
  /** An installation is running, possibly started by an earlier process. */
  isInstalling(): Promise<boolean>;
  /** Starts the installation outside this process, which the installation restarts. */
  install(): Promise<void>;
  /** undefined while the installation is running. */
  result(): Promise<InstallResult | undefined>;
  /** Deletes the received file. */
  discard(): Promise<void>;
}

export interface ReceivedPackage {
  readonly sizeBytes: number;
  readonly digest: Uint8Array;
}

/** Reports progress; `isInstalling`: from now on the host may restart this process. */
export type OnUpgradeStatus = (status: string, isInstalling: boolean) => Promise<void>;

const pollMs: Ms = 250;
const installDeadlineMs: Ms = 600_000;
/** Maximum lines of package manager output in an error. */
const linesMax = 3;

export class Upgrader {
  readonly #host: PackageHost;
  readonly #clock: Clock;
  readonly #version: string;
  #isBusy = false;

  /** `version`: this program's version. */
  constructor(host: PackageHost, clock: Clock, version: string) {
    this.#host = host;
    this.#clock = clock;
    this.#version = version;
  }

  get method(): UpgradeMethod {
    return this.#host.method();
  }

  /**
   * Normally this process is restarted before the call resolves. A started installation is never cancelled.
   */
  async install(
    expected: UpgradePackage,
    chunks: AsyncIterable<Uint8Array>,
    onStatus: OnUpgradeStatus,
  ): Promise<void> {
    if (this.method !== UpgradeMethod.PACKAGE)
      throw failed('this node does not accept packages from managers');
    if (this.#isBusy || (await this.#host.isInstalling()))
      throw failed('another package is already being installed on this node');
    this.#isBusy = true;
    try {
      try {
        await this.#receive(expected, chunks);
        await onStatus('installing', true);
        await this.#host.install();
      } catch (error) {
        await this.#host.discard();
        throw error;
      }
      await this.#untilInstalled();
    } finally {
      this.#isBusy = false;
    }
    throw failed(
      "the package is installed, but tesserad was not restarted: run 'systemctl restart tesserad' there",
    );
  }

  async #receive(expected: UpgradePackage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { sizeBytes, digest } = await this.#host.receive(chunks, expected.sizeBytes);
    if (sizeBytes !== expected.sizeBytes || Buffer.compare(digest, expected.digest) !== 0)
      throw failed('the package was damaged in transit: try again');
    const { name, version, architecture } = await this.#host.fields();
    const own = await this.#host.architecture();
    if (name !== 'tessera') throw failed(`'${name}' is not a package of Tessera`);
    if (version !== expected.version)
      throw failed(`the package has version ${version}, not ${expected.version}`);
    if (architecture !== own)
      throw failed(`the package is for ${architecture}, and this node is ${own}`);
    if (!expected.allowsOlder && compareDebianVersions(version, this.#version) < 0)
      throw failed(`the package is older than version ${this.#version} on this node`);
  }

  async #untilInstalled(): Promise<void> {
    const until = this.#clock.monotonic() + installDeadlineMs;
    for (;;) {
      const result = await this.#host.result();
      if (result?.exitCode === 0) return;
      if (result !== undefined)
        throw failed(`the package manager reports: ${lastErrors(result.output)}`);
      if (this.#clock.monotonic() > until)
        throw new ClusterError('DEADLINE_EXCEEDED', 'the package manager did not finish in time');
      await sleep(this.#clock, pollMs);
    }
  }
}

/** The error lines in the output of apt-get and dpkg, or else its last lines. */
function lastErrors(output: string): string {
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  const errors = lines.filter((line) => /^(?:E:|dpkg: error)/.test(line));
  return (errors.length === 0 ? lines : errors)
    .slice(-linesMax)
    .map((line) => line.trim().replace(/\.$/, ''))
    .join('; ');
}

const failed = (message: string): ClusterError => new ClusterError('FAILED_PRECONDITION', message);
