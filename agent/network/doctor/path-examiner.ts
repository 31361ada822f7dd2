/** Sends packets from the namespaces of tasks and finds the firewall rules that drop them. */
import { newId } from '#lib';
import type { Random } from '#lib';
import type { FirewallRule, PacketPath, WorkDiagnoseNetworks } from '#proto';
import { NetworkCheck, PacketPathKind } from '#proto';
import type { NetworkView } from '../view/view.ts';
import type { NetworkAttachment, TaskNetworks } from '../../runtime/network-port.ts';
import { flowOf } from './path-host.ts';
import type { PathHost } from './path-host.ts';
import { isCurrent, taskPaths } from './task-paths.ts';
import type { TaskPath } from './task-paths.ts';

export interface PathExaminerOptions {
  readonly nodeId: string;
  readonly host: PathHost;
  readonly networks: Pick<TaskNetworks, 'list' | 'attach' | 'detach'>;
  readonly random: Random;
}

export interface ExaminedPaths {
  readonly paths: readonly PacketPath[];
  readonly check: NetworkCheck;
}

/** Paths to trace; a rule usually affects more than one. */
const tracedMax = 16;
/** Number of packets per traced path. */
const tracedTries = 2;
const hooks = ['prerouting', 'input', 'forward', 'output', 'postrouting'];

export class PathExaminer {
  readonly #options: PathExaminerOptions;
  /** Traces run one at a time, because they use the same table. */
  #lastTrace: Promise<unknown> = Promise.resolve();

  constructor(options: PathExaminerOptions) {
    this.#options = options;
  }

  /** `vxlanPort`: UDP port of packets between nodes. */
  async examine(
    view: NetworkView,
    request: WorkDiagnoseNetworks,
    vxlanPort: number,
    signal: AbortSignal,
  ): Promise<ExaminedPaths> {
    const { host, networks, nodeId } = this.#options;
    const [attachments, gateway] = await Promise.all([networks.list(signal), host.gateway()]);
    const tasks = attachments.filter((one) => one.namespacePath !== '' && one.address !== '');
    const own = tasks.some(hasDefaultRoute) ? undefined : await this.#makeNamespace(signal);
    try {
      const paths = taskPaths(view, own === undefined ? tasks : [...tasks, own], {
        nodeId,
        gateway,
        networkIds: new Set(request.networkIds),
        absent: new Set(request.absent),
      });
      return await this.#send(view, paths, vxlanPort, signal);
    } finally {
      // Even if the request was cancelled.
      if (own !== undefined) await networks.detach(own.taskId, new AbortController().signal);
    }
  }

  /**
   * Creates a namespace like that of a task without networks. If the agent is killed, the next one deletes it, as it does
   * with all namespaces that belong to no task.
   */
  #makeNamespace(signal: AbortSignal): Promise<NetworkAttachment> {
    const { networks, random } = this.#options;
    const request = { taskId: newId(random), hostname: 'doctor', networks: [], ports: [] };
    return networks.attach({ ...request, mode: 'bridge' }, signal);
  }

  async #send(
    view: NetworkView,
    paths: readonly TaskPath[],
    vxlanPort: number,
    signal: AbortSignal,
  ): Promise<ExaminedPaths> {
    const { host } = this.#options;
    const first = await this.#silent(paths, signal);
    const silent = await this.#silent(first, signal);
    const drops = await this.findRules(silent, vxlanPort, signal);
    const found = await Promise.all(
      silent.map(async ({ path }, i): Promise<PacketPath | undefined> => {
        const droppedBy = drops[i];
        if (!isCurrent(view, path)) return undefined;
        const isOutside = path.kind === PacketPathKind.OUTSIDE;
        // Gateways do not have to answer pings.
        const isTraced = droppedBy?.isTraced === true;
        if (isOutside && !isTraced && !(await host.isAnswering(path.to, signal))) return undefined;
        return { ...path, droppedBy };
      }),
    );
    const failed = found.filter((path) => path !== undefined);
    return {
      paths: failed,
      check: NetworkCheck.create({
        name: 'tasks',
        lookedAt: paths.length - (found.length - failed.length),
        wrong: failed.length,
        leftOut: found.length - failed.length,
      }),
    };
  }

  /**
   * Sends the packets again and returns, for each path, the rule of this host that drops them or their replies, if it can be
   * determined; undefined when this host does not drop them.
   */
  async findRules(
    paths: readonly TaskPath[],
    vxlanPort: number,
    signal: AbortSignal,
  ): Promise<readonly (FirewallRule | undefined)[]> {
    const { host } = this.#options;
    const traced = paths.slice(0, tracedMax);
    if (traced.length === 0) return [];
    const flows = traced.map(({ path }) => flowOf(path));
    const tracing = this.#lastTrace.then(() =>
      host.trace(flows, vxlanPort, async () => {
        for (let i = 0; i < tracedTries; i++) await host.send(traced, signal);
      }),
    );
    this.#lastTrace = tracing.catch(() => undefined);
    const drops = await tracing;
    if (drops !== undefined) return traced.map((_, i) => drops.get(i));
    const [suspect] = await host.suspects(hooks);
    return traced.map(() => suspect);
  }

  async #silent(paths: readonly TaskPath[], signal: AbortSignal): Promise<readonly TaskPath[]> {
    if (paths.length === 0) return [];
    const outcomes = await this.#options.host.send(paths, signal);
    return paths.filter((_, i) => outcomes[i] === 'silent');
  }
}

const hasDefaultRoute = ({ links }: NetworkAttachment): boolean =>
  links.length === 0 || links.some(({ isDefault }) => isDefault);
