/** The encryption keys of a node: how they are stored, wrapped and used. */
import { ClusterError, hasCode, requireKnownFormat } from '#lib';
import type { Random } from '#lib';
import { AesLogCipher } from 'raft-ts/node';
import { invalidKey } from './unlock-key.ts';

const keyBytes = 32;
const keyIdBytes = 8;
const saltBytes = 16;
const tagBytes = 16;
const format = 1;
const wrapPurpose = 'tessera data key';

interface State {
  /** Wraps the data keys. The cluster's unlock key while locked, otherwise a key local to this node. */
  readonly keyKey: Uint8Array;
  /** When locked, the key that wraps the data keys is not stored here. */
  readonly isLocked: boolean;
  /** The version of the cluster's lock that was applied; 0 = none. */
  readonly lockVersion: number;
  /** The first one encrypts; there are others while keys are being rotated. */
  readonly dataKeys: readonly Uint8Array[];
}

/** The format on disk; keys in base64. */
interface StoredState {
  readonly format: number;
  readonly lockVersion: number;
  /** Missing while locked. */
  readonly keyKey?: string;
  readonly dataKeys: readonly string[];
}

type Save = (bytes: Uint8Array) => Promise<void>;

/**
 * A node's data keys. They encrypt the Raft log, its snapshots, the private key of the node's certificate and the
 * initial objects of a new cluster. They are stored encrypted (AES-256-GCM) with the wrapping key. Every change is
 * durable before a new key is used, so that a crash never leaves data encrypted with a key that is not stored.
 *
 * All keys are in one file, so that turning autolock on or off is one atomic write: after a crash no two files disagree.
 * Without autolock the wrapping key is in that file too, so only the file's permissions protect the data.
 */
export class Keyring {
  readonly cipher: AesLogCipher;
  readonly #random: Random;
  readonly #save: Save;
  #state: State;

  private constructor(state: State, random: Random, save: Save) {
    this.#state = state;
    this.#random = random;
    this.#save = save;
    const [current = new Uint8Array(0), ...others] = state.dataKeys;
    this.cipher = new AesLogCipher(current, others);
  }

  /** Creates and saves new keys; locked from the start when there is an unlock key. */
  static async create(
    random: Random,
    save: Save,
    lock?: { readonly unlockKey: Uint8Array; readonly version: number },
  ): Promise<Keyring> {
    const state: State = {
      keyKey: lock?.unlockKey ?? random.bytes(keyBytes),
      isLocked: lock !== undefined,
      lockVersion: lock?.version ?? 0,
      dataKeys: [random.bytes(keyBytes)],
    };
    await save(encodeState(state));
    return new Keyring(state, random, save);
  }

  /**
   * Opens saved keys; undefined when they are locked and no unlock key was given. INVALID_KEY for a wrong
   * key, DATA_LOSS when the file is damaged, NEWER_FORMAT when a newer version wrote it.
   */
  static open(
    bytes: Uint8Array,
    random: Random,
    save: Save,
    unlockKey?: Uint8Array,
  ): Keyring | undefined {
    const stored = decodeStored(bytes);
    const isLocked = stored.keyKey === undefined;
    const keyKey = isLocked ? unlockKey : fromBase64(stored.keyKey ?? '');
    if (keyKey === undefined) return undefined;
    const wrapping = new AesLogCipher(keyKey);
    const dataKeys = stored.dataKeys.map((text) => unwrapKey(wrapping, text, isLocked));
    return new Keyring(
      { keyKey, isLocked, lockVersion: stored.lockVersion, dataKeys },
      random,
      save,
    );
  }

  get isLocked(): boolean {
    return this.#state.isLocked;
  }

  get lockVersion(): number {
    return this.#state.lockVersion;
  }

  /** Whether data may still be encrypted with an older key. */
  get isRotating(): boolean {
    return this.#state.dataKeys.length > 1;
  }

  /**
   * Locks with `unlockKey`, or permanently unlocks without one. Locking also adds a new data key: an old
   * copy of the file and its key must not be able to decrypt data written later.
   */
  async relock(unlockKey: Uint8Array | undefined, version: number): Promise<void> {
    const { dataKeys } = this.#state;
    const fresh = unlockKey === undefined ? [] : [this.#random.bytes(keyBytes)];
    await this.#become({
      keyKey: unlockKey ?? this.#random.bytes(keyBytes),
      isLocked: unlockKey !== undefined,
      lockVersion: version,
      dataKeys: [...fresh, ...dataKeys],
    });
  }

  /** Drops older keys, once no data is encrypted with them. */
  async dropOld(): Promise<void> {
    await this.#become({ ...this.#state, dataKeys: this.#state.dataKeys.slice(0, 1) });
    this.cipher.forgetOthers();
  }

  /** Encrypts small data. `purpose` must be the same when it is decrypted. */
  seal(purpose: string, plain: Uint8Array): Uint8Array {
    return sealWith(this.cipher, purpose, plain);
  }

  /** undefined when the key is unknown or the data is damaged. */
  unseal(purpose: string, sealed: Uint8Array): Uint8Array | undefined {
    return unsealWith(this.cipher, purpose, sealed);
  }

  async #become(state: State): Promise<void> {
    await this.#save(encodeState(state));
    this.#state = state;
    const [current] = state.dataKeys;
    if (current !== undefined) this.cipher.use(current);
  }
}

/** A separate key for files that other components write too often to be re-encrypted when data keys change. */
export class FileKey {
  readonly #cipher: AesLogCipher;

  constructor(key: Uint8Array) {
    this.#cipher = new AesLogCipher(key);
  }

  /** As `Keyring.seal`. */
  seal(purpose: string, plain: Uint8Array): Uint8Array {
    return sealWith(this.#cipher, purpose, plain);
  }

  /** As `Keyring.unseal`. */
  unseal(purpose: string, sealed: Uint8Array): Uint8Array | undefined {
    return unsealWith(this.#cipher, purpose, sealed);
  }
}

function sealWith(cipher: AesLogCipher, purpose: string, plain: Uint8Array): Uint8Array {
  const sealer = cipher.sealer();
  const body = new Uint8Array(plain.length + tagBytes);
  sealer.seal(0, new TextEncoder().encode(purpose), plain, body);
  return Buffer.concat([Uint8Array.fromHex(sealer.keyId), sealer.salt, body]);
}

function unsealWith(
  cipher: AesLogCipher,
  purpose: string,
  sealed: Uint8Array,
): Uint8Array | undefined {
  const keyId = sealed.subarray(0, keyIdBytes).toHex();
  const salt = sealed.subarray(keyIdBytes, keyIdBytes + saltBytes);
  const body = sealed.subarray(keyIdBytes + saltBytes);
  return cipher.opener(keyId, salt)?.open(0, new TextEncoder().encode(purpose), body);
}

function encodeState(state: State): Uint8Array {
  const wrapping = new AesLogCipher(state.keyKey);
  const stored: StoredState = {
    format,
    lockVersion: state.lockVersion,
    ...(state.isLocked ? {} : { keyKey: state.keyKey.toBase64() }),
    dataKeys: state.dataKeys.map((key) => sealWith(wrapping, wrapPurpose, key).toBase64()),
  };
  return new TextEncoder().encode(`${JSON.stringify(stored, null, 2)}\n`);
}

function decodeStored(bytes: Uint8Array): StoredState {
  try {
    const stored = JSON.parse(new TextDecoder().decode(bytes)) as StoredState;
    requireKnownFormat('keys.json of this node', stored, format);
    const isGood =
      stored.format === format &&
      Number.isSafeInteger(stored.lockVersion) &&
      stored.dataKeys.length > 0 &&
      stored.dataKeys.every((key) => typeof key === 'string') &&
      (stored.keyKey === undefined || fromBase64(stored.keyKey)?.length === keyBytes);
    if (isGood) return stored;
  } catch (error) {
    if (hasCode(error, 'NEWER_FORMAT')) throw error;
    // Any other error means damage, which is reported below.
  }
  throw damaged();
}

function unwrapKey(wrapping: AesLogCipher, text: string, isLocked: boolean): Uint8Array {
  const sealed = fromBase64(text);
  const key = sealed === undefined ? undefined : unsealWith(wrapping, wrapPurpose, sealed);
  if (key !== undefined) return key;
  if (!isLocked || sealed === undefined) throw damaged();
  throw invalidKey();
}

function fromBase64(text: string): Uint8Array | undefined {
  try {
    return Uint8Array.fromBase64(text);
  } catch {
    return undefined;
  }
}

function damaged(): ClusterError {
  return new ClusterError(
    'DATA_LOSS',
    "keys.json of this node is damaged, so its encrypted data cannot be read: restore the file from a backup of this host. Without one, run 'tsctl leave --force' and join again if the cluster has other working managers; if this is the only manager, restore a backup of the cluster ('tsctl init --restore')",
  );
}
