import { Pacer, assertNever } from '#lib';
import type { Clock } from '#lib';
import {
  Alert,
  Config,
  Network,
  Node,
  Secret,
  Service,
  Task,
  Volume,
  WatchEvent,
  WatchEventKind,
  WatchResponse,
} from '#proto';
import type { AnyObject, Commit, StoreEvent, TableName } from '../store/types.ts';
import { withManagerStatus } from './cluster/manager-status.ts';
import type { ManagerReachability } from './options.ts';
import { redactFile, redactService, redactTask } from '../base/objects/redact.ts';

/** Maximum size of one message, bytes; a larger object gets a message of its own. */
const messageBytesMax = 1 << 20;
/** Events encoded per turn of the event loop. */
export const watchSlice = { itemsMax: 500, bytesMax: messageBytesMax } as const;

type WatchObject = NonNullable<WatchEvent['object']>;
type Members = () => readonly ManagerReachability[];

const kinds = {
  create: WatchEventKind.CREATE,
  update: WatchEventKind.UPDATE,
  remove: WatchEventKind.REMOVE,
} as const;

function shownObject(
  table: TableName,
  object: AnyObject,
  members: Members,
  isDetailed: boolean,
): WatchObject | undefined {
  switch (table) {
    case 'node':
      return { kind: 'node', node: withManagerStatus(object as Node, members()) };
    case 'service':
      return { kind: 'service', service: redactService(object as Service) };
    case 'task':
      return { kind: 'task', task: redactTask(object as Task) };
    case 'network':
      return { kind: 'network', network: object as Network };
    case 'secret':
      return isDetailed ? { kind: 'secret', secret: redactFile(object as Secret) } : undefined;
    case 'config':
      return isDetailed ? { kind: 'config', config: redactFile(object as Config) } : undefined;
    case 'volume':
      return isDetailed ? { kind: 'volume', volume: object as Volume } : undefined;
    case 'alert':
      return isDetailed ? { kind: 'alert', alert: object as Alert } : undefined;
    case 'cluster':
    case 'floatingAddress':
    case 'revision':
    case 'stack':
    case 'stackRevision':
    case 'provider':
    case 'user':
    case 'credential':
    case 'certificate':
    case 'issuer':
    case 'dnsZone':
    case 'alertRule':
    case 'alertSilence':
    case 'alertChannel':
    case 'auditRecord':
    case 'auditRefusal':
      return undefined;
    default:
      return assertNever(table);
  }
}

function sizeOf(object: WatchObject): number {
  switch (object.kind) {
    case 'node':
      return Node.encode(object.node).length;
    case 'service':
      return Service.encode(object.service).length;
    case 'task':
      return Task.encode(object.task).length;
    case 'network':
      return Network.encode(object.network).length;
    case 'secret':
      return Secret.encode(object.secret).length;
    case 'config':
      return Config.encode(object.config).length;
    case 'volume':
      return Volume.encode(object.volume).length;
    case 'alert':
      return Alert.encode(object.alert).length;
    default:
      return assertNever(object);
  }
}

/** Encodes store events as messages of bounded size for one watch, over several turns of the event loop. */
export class WatchMessages {
  readonly #members: Members;
  readonly #pacer: Pacer;
  readonly #signal: AbortSignal;
  readonly #isDetailed: boolean;

  /** `isDetailed`: as in WatchRequest. */
  constructor(clock: Clock, members: Members, signal: AbortSignal, isDetailed = false) {
    this.#isDetailed = isDetailed;
    this.#members = members;
    this.#pacer = new Pacer(clock, watchSlice);
    this.#signal = signal;
  }

  /** At least one message. */
  snapshot(version: number, events: Iterable<StoreEvent>): AsyncGenerator<WatchResponse> {
    return this.#pack({ version, isSnapshot: true }, events, true);
  }

  /** No message when the commit has no visible event. */
  commit({ version, atMs = 0, events }: Commit): AsyncGenerator<WatchResponse> {
    return this.#pack({ version, atMs, isSnapshot: false }, events, false);
  }

  #previous({ kind, table, old }: StoreEvent): WatchObject | undefined {
    if (!this.#isDetailed || kind !== 'update') return undefined;
    return shownObject(table, old, this.#members, true);
  }

  async *#pack(
    head: Pick<WatchResponse, 'version' | 'isSnapshot'> & { readonly atMs?: number },
    events: Iterable<StoreEvent>,
    mayBeEmpty: boolean,
  ): AsyncGenerator<WatchResponse> {
    let part: WatchEvent[] = [];
    let bytes = 0;
    for (const stored of events) {
      const object = shownObject(stored.table, stored.object, this.#members, this.#isDetailed);
      if (object === undefined) continue;
      const old = this.#previous(stored);
      const size = sizeOf(object) + (old === undefined ? 0 : sizeOf(old));
      if (part.length > 0 && bytes + size > messageBytesMax) {
        yield WatchResponse.create({ ...head, events: part, hasMore: true });
        part = [];
        bytes = 0;
      }
      const previous = old && WatchEvent.create({ object: old });
      part.push(WatchEvent.create({ kind: kinds[stored.kind], object, previous }));
      bytes += size;
      if (this.#pacer.shouldYield(size)) await this.#pacer.yield(this.#signal);
    }
    if (part.length > 0 || mayBeEmpty) yield WatchResponse.create({ ...head, events: part });
  }
}

/** Reports the current version to a watch without new events. */
export function bookmark(version: number, atMs = 0): WatchResponse {
  return WatchResponse.create({ version, atMs });
}
