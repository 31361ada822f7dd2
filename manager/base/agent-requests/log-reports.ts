/** What the nodes have told this leader about their logs. A node's report stays while it is disconnected. */
import type { LogDrainStatus, LogReport } from '#proto';
import { limits } from '#spec/limits';
import { printable } from './printable.ts';

const servicesMax = 5_000;
const nameLengthMax = 128;

interface Reported {
  /** Names by id. */
  readonly services: ReadonlyMap<string, string>;
  readonly drains: readonly LogDrainStatus[];
}

const short = (text: string): string => printable(text.slice(0, nameLengthMax));

export class LogReports {
  readonly #nodes = new Map<string, Reported>();

  /** `report` is undefined for an older agent. */
  set(nodeId: string, report: LogReport | undefined): void {
    if (report === undefined) {
      this.#nodes.delete(nodeId);
      return;
    }
    const services = report.services.slice(0, servicesMax);
    this.#nodes.set(nodeId, {
      services: new Map(services.map(({ id, name }) => [short(id), short(name)])),
      drains: report.drains.slice(0, limits.logDrainsMax).map(({ name, error, droppedBytes }) => ({
        name: short(name),
        error: short(error),
        droppedBytes,
      })),
    });
  }

  clear(): void {
    this.#nodes.clear();
  }

  /** Whether the node keeps, searches and ships logs. */
  has(nodeId: string): boolean {
    return this.#nodes.has(nodeId);
  }

  /** The nodes that have logs of this service; some may have been removed from the cluster. */
  nodesWith(serviceId: string): readonly string[] {
    return [...this.#nodes].flatMap(([id, { services }]) => (services.has(serviceId) ? id : []));
  }

  /** Names by id of the services that a node has logs of. */
  servicesOf(nodeId: string): ReadonlyMap<string, string> {
    return this.#nodes.get(nodeId)?.services ?? new Map();
  }

  drainOf(nodeId: string, name: string): LogDrainStatus | undefined {
    return this.#nodes.get(nodeId)?.drains.find((drain) => drain.name === name);
  }
}
