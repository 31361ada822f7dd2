/**
 * Managers of the released version in the process of a simulation. Every message between them and the current code is
 * encoded by one version and decoded by the other, as on a real connection.
 */
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Random } from '#lib';
import { Manager } from '#manager';
import type { ManagerOptions, TableName } from '#manager';
import { orchestrationLoops } from '#manager/orchestration-loops';
import { definitionOf, tableNames } from '#manager/store/tables';
import type { AnyObject } from '#manager/store/types';
import * as present from '#proto';
import type { Method } from '#proto';
import { releasedVersion } from '#test/_support/released';

export type MakeManager = (options: ManagerOptions) => Manager;

interface Sources {
  readonly orchestrationLoops: typeof orchestrationLoops;
  readonly Manager: new (options: ManagerOptions) => Manager;
  readonly proto: typeof present;
  readonly definitionOf: typeof definitionOf;
  readonly tableNames: typeof tableNames;
}

async function load(): Promise<Sources> {
  const released = await releasedVersion();
  const urlOf = (...path: readonly string[]): string => pathToFileURL(join(...path)).href;
  const errors = urlOf(released, 'lib/errors.ts');
  const presentErrors = urlOf(import.meta.dirname, '../../lib/errors.ts');
  // Errors cross connections as codes. Here they are passed on as objects, which need the same class.
  registerHooks({
    resolve: (specifier, context, next) => {
      const found = next(specifier, context);
      return found.url === errors ? { ...found, url: presentErrors } : found;
    },
  });
  const source = async <T>(path: string): Promise<T> => (await import(urlOf(released, path))) as T;
  return {
    ...(await source<Pick<Sources, 'Manager'>>('manager/index.ts')),
    ...(await source<Pick<Sources, 'definitionOf' | 'tableNames'>>('manager/store/tables.ts')),
    ...(await source<Pick<Sources, 'orchestrationLoops'>>('manager/orchestration-loops.ts')),
    proto: await source<typeof present>('proto/index.ts'),
  };
}

type Codec = present.MessageCodec<unknown>;
type AnyMethod = Method<unknown, unknown>;
type AnyHandler = (request: unknown, context: unknown) => unknown;

const recode = (from: Codec, to: Codec, message: unknown): unknown =>
  to.decode(from.encode(message));

async function* recodeAll(
  from: Codec,
  to: Codec,
  messages: AsyncIterable<unknown>,
): AsyncGenerator<unknown> {
  for await (const message of messages) yield recode(from, to, message);
}

/** Handlers of the released version, called by the current code. */
function translated<T extends object>(
  handlers: T,
  methods: Readonly<Record<string, unknown>>,
  presentMethods: Readonly<Record<string, unknown>>,
): T {
  const out: Record<string, AnyHandler> = {};
  for (const [name, method] of Object.entries(methods as Record<string, AnyMethod>)) {
    const { request, response, requestStream, responseStream } = method;
    const own = presentMethods[name] as AnyMethod;
    const handler = (handlers as Record<string, AnyHandler>)[name] as AnyHandler;
    const asked = (message: unknown): unknown =>
      requestStream
        ? recodeAll(own.request, request, message as AsyncIterable<unknown>)
        : recode(own.request, request, message);
    out[name] = responseStream
      ? (message, context) =>
          recodeAll(
            response,
            own.response,
            handler(asked(message), context) as AsyncIterable<unknown>,
          )
      : async (message, context) =>
          recode(response, own.response, await handler(asked(message), context));
  }
  return { ...handlers, ...out };
}

/** Creates managers of the released version. */
export async function releasedManagers(): Promise<MakeManager> {
  const sources = await load();
  const { Manager: Released, proto } = sources;
  /** Each object is translated once. */
  const objects = new WeakMap<AnyObject, AnyObject>();
  const translateObject = (table: TableName, object: AnyObject): AnyObject => {
    let known = objects.get(object);
    if (known === undefined) {
      const from = sources.definitionOf(table).codec as Codec;
      known = recode(from, definitionOf(table).codec as Codec, object) as AnyObject;
      objects.set(object, known);
    }
    return known;
  };
  return (options) => {
    const loops = options.loops === orchestrationLoops ? sources.orchestrationLoops : options.loops;
    const manager = new Released({ ...options, loops });
    const { handlers, store } = manager;
    const { raftTransport } = handlers;
    const ownHandlers = {
      ...handlers,
      control: translated(handlers.control, proto.ControlService, present.ControlService),
      dispatcher: translated(
        handlers.dispatcher,
        proto.DispatcherService,
        present.DispatcherService,
      ),
      raftMembership: translated(
        handlers.raftMembership,
        proto.RaftMembershipService,
        present.RaftMembershipService,
      ),
      raftTransport: {
        ...translated(raftTransport, proto.RaftTransportService, present.RaftTransportService),
        receive: (batch: present.RaftBatch, caller: present.Caller) =>
          raftTransport.receive(proto.RaftBatch.decode(present.RaftBatch.encode(batch)), caller),
      },
    };
    return withOwn(manager, {
      handlers: ownHandlers,
      store: withOwn(store, {
        view: (read) =>
          store.view((tx) =>
            read(
              withOwn(tx, {
                list: ((table: TableName) =>
                  sources.tableNames.includes(table)
                    ? [...tx.list(table)].map((object) => translateObject(table, object))
                    : []) as never,
              }),
            ),
          ),
        watch: (onCommit: Parameters<typeof store.watch>[0], ...more: readonly never[]) =>
          store.watch(
            ({ version, events }) =>
              onCommit({
                version,
                events: events.map(({ kind, table, object, old }) => ({
                  kind,
                  table,
                  object: translateObject(table, object),
                  old: old && translateObject(table, old),
                })) as never,
              }),
            ...more,
          ),
      }),
    });
  };
}

interface RunningManager {
  readonly id: string;
  /** Undefined while it is not running. */
  readonly manager: Manager | undefined;
}

/** Picks a manager's version at random at each start. */
export class EitherVersion {
  readonly #released = new WeakSet<Manager>();
  readonly #makeReleased: MakeManager;
  readonly #random: Random;
  readonly #managers: () => readonly RunningManager[];
  readonly #led: ('released' | 'present')[] = [];
  #leader: Manager | undefined;
  #isFinished = false;

  constructor(
    makeReleased: MakeManager,
    random: Random,
    managers: () => readonly RunningManager[],
  ) {
    this.#makeReleased = makeReleased;
    this.#random = random;
    this.#managers = managers;
  }

  /**
   * At least one manager stays on the released version: once all are upgraded, the cluster uses features that version
   * does not support.
   */
  readonly make: MakeManager = (options) => {
    if (this.#isFinished) return new Manager(options);
    const others = this.#managers().filter(({ id }) => id !== options.nodeId);
    const isLast = !others.some(({ manager }) => manager && this.#released.has(manager));
    if (!isLast && this.#random.below(2) === 0) return new Manager(options);
    const manager = this.#makeReleased(options);
    this.#released.add(manager);
    return manager;
  };

  /** From now on managers always start with the current version. */
  finish(): void {
    this.#isFinished = true;
  }

  get isReleasedLeader(): boolean {
    return this.#led.at(-1) === 'released';
  }

  /** Call it after each event. */
  noteLeader(): void {
    const leader = this.#managers().find(({ manager }) => manager?.isLeader())?.manager;
    if (leader === undefined || leader === this.#leader) return;
    this.#leader = leader;
    this.#led.push(this.#released.has(leader) ? 'released' : 'present');
  }

  get summary(): string {
    return `led by ${this.#led.join(', ')}`;
  }
}

/** The object with some properties overridden; methods still run on the object itself, which may have private fields. */
function withOwn<T extends object>(target: T, own: Partial<T>): T {
  return new Proxy(target, {
    get: (_, key): unknown => {
      if (Object.hasOwn(own, key)) return Reflect.get(own, key);
      const value: unknown = Reflect.get(target, key, target);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
