/**
 * Writers that each increment a label on their own object: every read shows whether the last acknowledged write is
 * still there.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { hasCode } from '#lib';
import type { Random } from '#lib';
import {
  ControlService,
  CreateNetworkRequest,
  CreateServiceRequest,
  GetNodeRequest,
  GetServiceRequest,
  ListNetworksRequest,
  NetworkSpec,
  UpdateNodeRequest,
  UpdateServiceRequest,
} from '#proto';
import { specOf } from './linearizability/control-client.ts';
import type { ManagerApi } from './manager-api.ts';

const label = 'value';
/** Pause between a writer's writes: the hosts need the CPUs for other things. */
const pauseMs = 20;

/** Codes of calls that failed without effect, and of those with an unknown outcome. */
const harmless = [
  ...['NOT_LEADER', 'NO_LEADER', 'UNAVAILABLE', 'LIMIT_EXCEEDED', 'STALE_VERSION'],
  // Returned by the released version (f656e12) during startup.
  'NOT_IN_CLUSTER',
];
const open = ['OUTCOME_UNKNOWN', 'DEADLINE_EXCEEDED', 'CANCELLED'];

const isOneOf = (error: unknown, codes: readonly string[]): boolean =>
  codes.some((code) => hasCode(error, code as Parameters<typeof hasCode>[1]));

/** The stored count and its version; undefined if the object does not exist. */
type Read = (line: ManagerApi) => Promise<readonly [value: number, version: number] | undefined>;

interface Target {
  readonly name: string;
  readonly read: Read;
  /** `version`: the version of the object to update, or undefined to create it. */
  readonly write: (
    line: ManagerApi,
    value: number,
    version: number | undefined,
  ) => Promise<unknown>;
}

const valueOf = (labels: Readonly<Record<string, string>> = {}): number =>
  Number(labels[label] ?? 0);

function serviceTarget(name: string): Target {
  return {
    name: `service ${name}`,
    read: async (line) => {
      const request = GetServiceRequest.create({ ref: name });
      try {
        const { service } = await line.call(ControlService.getService, request);
        return [valueOf(service?.spec?.labels), service?.meta?.version ?? 0];
      } catch (error) {
        if (hasCode(error, 'NOT_FOUND')) return undefined;
        throw error;
      }
    },
    write: (line, value, version) => {
      const spec = specOf(name, String(value));
      return version === undefined
        ? line.call(ControlService.createService, CreateServiceRequest.create({ spec }))
        : line.call(
            ControlService.updateService,
            UpdateServiceRequest.create({ ref: name, version, spec }),
          );
    },
  };
}

function nodeTarget(ref: string): Target {
  const get = async (line: ManagerApi) =>
    (await line.call(ControlService.getNode, GetNodeRequest.create({ ref }))).node;
  return {
    name: `node ${ref}`,
    read: async (line) => {
      const node = await get(line);
      return [valueOf(node?.spec?.labels), node?.meta?.version ?? 0];
    },
    write: async (line, value, version = 0) => {
      const { spec } = (await get(line)) ?? {};
      if (spec === undefined) throw new Error(`${ref} has no spec`);
      const labels = { ...spec.labels, [label]: String(value) };
      const request = UpdateNodeRequest.create({ ref, version, spec: { ...spec, labels } });
      return line.call(ControlService.updateNode, request);
    },
  };
}

/** One network for each value. */
function networkTarget(prefix: string): Target {
  return {
    name: `networks ${prefix}-N`,
    read: async (line) => {
      const request = ListNetworksRequest.create();
      const { networks } = await line.call(ControlService.listNetworks, request);
      const own = networks.flatMap(({ spec }) => (spec?.labels[label] === undefined ? [] : [spec]));
      return [Math.max(0, ...own.map(({ labels }) => valueOf(labels))), own.length];
    },
    write: (line, value) => {
      const spec = NetworkSpec.create({
        name: `${prefix}-${value}`,
        labels: { [label]: String(value) },
      });
      return line.call(ControlService.createNetwork, CreateNetworkRequest.create({ spec }));
    },
  };
}

export class CountingWriters {
  readonly counts = { acknowledged: 0, refused: 0, unknown: 0 };
  /** Lost writes and unexpected errors. */
  readonly wrong: string[] = [];
  readonly #lines: readonly ManagerApi[];
  readonly #random: Random;
  readonly #last = new Map<Target, number>();
  readonly #running: Promise<unknown>;
  #isOver = false;

  /** Each call goes to a random one of `lines`. `node`: name of the node whose labels are changed. */
  constructor(lines: readonly ManagerApi[], node: string, random: Random) {
    this.#lines = lines;
    this.#random = random;
    const targets = [
      ...['one', 'two'].map((name) => serviceTarget(`counting-${name}`)),
      nodeTarget(node),
      networkTarget('counting'),
    ];
    this.#running = Promise.all(targets.map((target) => this.#count(target)));
  }

  /** Resolves after the last call. */
  async end(): Promise<void> {
    this.#isOver = true;
    await this.#running;
  }

  /** Reads all objects again, through this manager. */
  async check(line: ManagerApi): Promise<void> {
    for (const target of this.#last.keys()) this.#compare(target, await target.read(line), line);
  }

  #compare(target: Target, seen: Awaited<ReturnType<Read>>, { host }: ManagerApi): void {
    const last = this.#last.get(target) ?? 0;
    if ((seen?.[0] ?? 0) < last)
      this.wrong.push(`${target.name}: ${last} was acknowledged, ${host} has ${seen?.[0]}`);
  }

  async #count(target: Target): Promise<void> {
    this.#last.set(target, 0);
    for (let value = 1; !this.#isOver; value++) {
      const line = this.#lines[this.#random.below(this.#lines.length)] as ManagerApi;
      try {
        const seen = await target.read(line);
        this.#compare(target, seen, line);
        await target.write(line, value, seen?.[1]);
        this.#last.set(target, value);
        this.counts.acknowledged++;
      } catch (error) {
        if (isOneOf(error, harmless)) this.counts.refused++;
        else if (isOneOf(error, open)) this.counts.unknown++;
        else this.wrong.push(`${target.name}: ${String(error)}`);
      }
      await delay(pauseMs);
    }
  }
}
