import { ClusterError, requireKnownFormat } from '#lib';
import type { Ms } from '#lib';
import { NodeRole } from '#proto';
import type { Availability } from '#proto';
import type { FileCipher } from '#agent';
import type { Keyring } from '#manager/trust/keys/keyring-io';
import type { TlsMaterial } from '../tls/peer-identity.ts';

/** This host's membership in a cluster; stored as `node.json` in the data directory. */
export interface NodeRecord {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly role: NodeRole;
  /** host:port at which other nodes reach this node. */
  readonly advertiseAddress: string;
  /** host:port the TLS port is bound to while this node is a manager. */
  readonly listenAddress: string;
  /** Address for VXLAN packets; '' = the host of `advertiseAddress`. */
  readonly dataPathAddress: string;
  /** host:port of the managers, as last sent by one of them; at most 64. */
  readonly managerAddresses: readonly string[];
  /** The store that the managers use; see `storeName`. */
  readonly store: string;
}

/** A join in progress; it continues in the background and after a restart. */
export interface JoinRecord {
  readonly token: string;
  readonly remoteAddress: string;
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
  readonly availability: Availability;
  readonly keyPem: string;
  readonly csrDerBase64: string;
}

/** The files of this host. Every write is atomic and durable. */
export interface NodeFiles {
  /** The encryption keys; throws before `openKeys` or `unlockKeys` has succeeded. */
  readonly keyring: Keyring;
  /**
   * Reads the keys, or creates them if there are none. 'locked': the unlock key is needed, see `unlockKeys`.
   */
  openKeys(): Promise<'open' | 'locked'>;
  /** INVALID_KEY if the key is wrong. */
  unlockKeys(unlockKey: Uint8Array): Promise<void>;
  /** Creates new keys for a new membership; with `lock`, they are encrypted with the unlock key. */
  createKeys(lock?: { readonly unlockKey: Uint8Array; readonly version: number }): Promise<void>;
  loadNode(): Promise<NodeRecord | undefined>;
  saveNode(record: NodeRecord): Promise<void>;
  /** The private key is stored encrypted, so the keys must be open. */
  loadMaterial(): Promise<TlsMaterial | undefined>;
  saveMaterial(material: TlsMaterial): Promise<void>;
  /** Encrypts the agent's files. Its key is itself stored encrypted. */
  agentCipher(): Promise<FileCipher>;
  loadJoin(): Promise<JoinRecord | undefined>;
  saveJoin(record: JoinRecord | undefined): Promise<void>;
  /** The encoded initial objects of a new cluster, kept until they are in the store. */
  loadFirst(): Promise<Uint8Array | undefined>;
  saveFirst(bytes: Uint8Array | undefined): Promise<void>;
  /** Deletes only the manager's log and state. */
  wipeManager(): Promise<void>;
  /**
   * Renames the manager's log. Resolves to the new path, and to the paths of older ones that were deleted: at most
   * `damagedMax` are kept.
   */
  moveRaftLogAside(
    nowMs: Ms,
  ): Promise<{ readonly path: string; readonly removed: readonly string[] }>;
  /** Deletes everything that belongs to the cluster, so that the host can join another one. */
  wipe(): Promise<void>;
  /** The manager and agent directories. */
  readonly managerDirectory: string;
  readonly agentDirectory: string;
}

export function parseNodeRecord(text: string, path: string): NodeRecord {
  const value = parseObject(text, path);
  const string = (name: string): string => field(value, name, path);
  const addresses = value['managerAddresses'];
  return {
    nodeId: string('nodeId'),
    clusterId: string('clusterId'),
    role: value['role'] === 'manager' ? NodeRole.MANAGER : NodeRole.WORKER,
    advertiseAddress: string('advertiseAddress'),
    listenAddress: string('listenAddress'),
    dataPathAddress: optional(value, 'dataPathAddress'),
    managerAddresses: Array.isArray(addresses) ? addresses.map(String) : [],
    store: typeof value['store'] === 'string' ? value['store'] : 'raft',
  };
}

export function formatNodeRecord(record: NodeRecord): string {
  const role = record.role === NodeRole.MANAGER ? 'manager' : 'worker';
  return `${JSON.stringify({ format: 1, ...record, role }, null, 2)}\n`;
}

export function parseJoinRecord(text: string, path: string): JoinRecord {
  const value = parseObject(text, path);
  const string = (name: string): string => field(value, name, path);
  return {
    token: string('token'),
    remoteAddress: string('remoteAddress'),
    advertiseAddress: string('advertiseAddress'),
    listenAddress: string('listenAddress'),
    dataPathAddress: optional(value, 'dataPathAddress'),
    availability: Number(value['availability']) as Availability,
    keyPem: string('keyPem'),
    csrDerBase64: string('csrDerBase64'),
  };
}

/** `join.json`, format 2: the record is encrypted, since it contains a token and a private key. */
export function formatSealedJoin(sealed: Uint8Array): string {
  return JSON.stringify({ format: 2, sealed: sealed.toBase64() });
}

/** The encrypted record; undefined for format 1, which is the plain record. */
export function parseSealedJoin(text: string, path: string): Uint8Array | undefined {
  const { sealed } = parseObject(text, path, 2);
  if (sealed === undefined) return undefined;
  if (typeof sealed !== 'string') throw damaged(path);
  try {
    return Uint8Array.fromBase64(sealed);
  } catch {
    throw damaged(path);
  }
}

function parseObject(text: string, path: string, known = 1): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    // Reported below.
  }
  if (typeof value !== 'object' || value === null) throw damaged(path);
  requireKnownFormat(path, value, known);
  return value as Record<string, unknown>;
}

function field(value: Readonly<Record<string, unknown>>, name: string, path: string): string {
  const found = value[name];
  if (typeof found !== 'string') throw damaged(path);
  return found;
}

/** A field that older versions did not write. */
function optional(value: Readonly<Record<string, unknown>>, name: string): string {
  const found = value[name];
  return typeof found === 'string' ? found : '';
}

export const damaged = (path: string): ClusterError => unusable(`${path} is damaged`);

/** DATA_LOSS, with ways to recover. `why` names the file. */
export function unusable(why: string): ClusterError {
  return new ClusterError(
    'DATA_LOSS',
    `${why}: restore the file from a backup of this host. Without one, run 'tsctl leave --force' and join again if the cluster has other managers; a single manager needs a backup of the cluster ('tsctl init --restore')`,
  );
}
