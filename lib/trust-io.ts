/**
 * Trusted certificate authorities: Node's, the host's, and a single registry's. Files are read again when they
 * have changed, so that a new authority needs no restart.
 */
import { createHash, X509Certificate } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext, getCACertificates, setDefaultCACertificates } from 'node:tls';
import type { SecureContext } from 'node:tls';
import { ClusterError, messageOf } from './errors.ts';

/** Where distributions store trusted authorities: the first existing file is used, and all folders. */
export interface HostStore {
  readonly files: readonly string[];
  readonly folders: readonly string[];
}

const hostStore: HostStore = {
  files: [
    '/etc/ssl/certs/ca-certificates.crt',
    '/etc/pki/tls/certs/ca-bundle.crt',
    '/etc/ssl/ca-bundle.pem',
    '/etc/ssl/cert.pem',
  ],
  folders: ['/etc/ssl/certs'],
};

/** Node's built-in CAs plus NODE_EXTRA_CA_CERTS; read before the default is set below. */
const nodeAuthorities: readonly string[] = getCACertificates('default');
/** Larger files in the host's store are ignored. */
const fileBytesMax = 16 << 20;
/** Cached contexts: creating one takes about 50 ms. */
const contextsMax = 16;
const pemPattern =
  /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]+-----END (?:TRUSTED |X509 )?CERTIFICATE-----/g;

/** The certificates of a file in PEM or DER. INVALID_ARGUMENT with the file's name if one is invalid. */
export function certificatesOf(path: string, bytes: Uint8Array): readonly string[] {
  const text = Buffer.from(bytes).toString('latin1');
  const blocks: readonly (string | Uint8Array)[] = text.match(pemPattern) ?? [];
  // For example a key next to its certificate.
  if (blocks.length === 0 && text.includes('-----BEGIN ')) return [];
  try {
    return (blocks.length === 0 ? [bytes] : blocks).map((one) =>
      new X509Certificate(one).toString(),
    );
  } catch (cause) {
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${path} is not a certificate (${messageOf(cause)}): replace it with the PEM file of the authority, or remove it`,
      { cause },
    );
  }
}

export class TrustStore {
  readonly #store: HostStore;
  #version = '';
  #host: readonly string[] = [];
  readonly #contexts = new Map<string, SecureContext>();

  constructor(store: HostStore = hostStore) {
    this.#store = store;
  }

  /** Trusts the host's authorities and `own` (PEM). */
  async context(own: readonly string[]): Promise<SecureContext> {
    await this.readHost();
    const key = createHash('sha256').update(own.join('\n')).digest('hex');
    const known = this.#contexts.get(key);
    if (known !== undefined) return known;
    const context = createSecureContext({ ca: [...this.#host, ...own] });
    for (const oldest of this.#contexts.keys()) {
      if (this.#contexts.size < contextsMax) break;
      this.#contexts.delete(oldest);
    }
    this.#contexts.set(key, context);
    return context;
  }

  /** Makes the host's authorities the default of connections that name none. */
  async readHost(): Promise<void> {
    const { files, folders } = this.#store;
    const found = await Promise.all([...files, ...folders].map(fingerprintOf));
    const version = found.join();
    if (version === this.#version) return;
    const file = files.find((_, index) => found[index] !== '');
    const paths = file === undefined ? [] : [file];
    for (const folder of folders) {
      const names = await readdir(folder).catch(() => []);
      // The others are links to these, named by hash.
      const own = names.filter((name) => /\.(?:crt|pem|cer)$/.test(name));
      paths.push(...own.map((name) => join(folder, name)).filter((path) => path !== file));
    }
    const known = new Map(nodeAuthorities.map((pem) => [withoutSpace(pem), pem]));
    for (const path of paths)
      for (const pem of await certificatesIn(path)) known.set(withoutSpace(pem), pem);
    this.#host = [...known.values()];
    this.#contexts.clear();
    // Node also uses them for a TLS proxy, whatever the request's context is.
    setDefaultCACertificates(this.#host);
    this.#version = version;
  }
}

/** The one of this process. Node alone trusts only its built-in list. */
export const hostTrust = new TrustStore();

/** A fingerprint that changes with the file or folder; empty if it does not exist. */
async function fingerprintOf(path: string): Promise<string> {
  const found = await stat(path).catch(() => undefined);
  return found === undefined ? '' : `${found.ino}:${found.size}:${found.mtimeMs}`;
}

const withoutSpace = (pem: string): string => pem.replaceAll(/\s/g, '');

/** An unreadable host file is ignored, so that it does not block all connections. */
async function certificatesIn(path: string): Promise<readonly string[]> {
  try {
    if ((await stat(path)).size > fileBytesMax) return [];
    return (await readFile(path, 'latin1')).match(pemPattern)?.map((pem) => `${pem}\n`) ?? [];
  } catch {
    return [];
  }
}
