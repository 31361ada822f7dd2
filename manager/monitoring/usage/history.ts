/** Collects the history of services, tasks and nodes from the nodes. */
import {
  GetUsageHistoryResponse,
  NodeState,
  UsageKind,
  UsageSeries,
  WorkReadUsage,
  noSample,
} from '#proto';
import type { GetUsageHistoryRequest, Node, NodeUsage } from '#proto';
import { untilConnected } from '../../base/agent-requests/index.ts';
import type { Store } from '../../store/types.ts';
import { askNodes } from './ask-nodes.ts';
import type { NodeAccess, NodeQuestion } from './ask-nodes.ts';
import { planHistory } from './plan.ts';
import type { HistoryPlan, NodePart, PlannedService } from './plan.ts';
import { ServiceTotal } from './service-total.ts';

/** The most series that `includesTasks` adds. */
const serviceTasksMax = 100;

const hostnameOf = (node: Node | undefined): string =>
  node?.description?.hostname || (node?.id ?? '');
const isDown = ({ status }: Node): boolean => status?.state === NodeState.DOWN;

/** Takes each answer as it arrives, so that the memory does not grow with the number of nodes. */
class Collector {
  readonly #plan: HistoryPlan;
  readonly #includesTasks: boolean;
  readonly #isSampled: boolean[];
  readonly #totals = new Map<string, ServiceTotal>();
  /** The requested tasks and nodes, by id. */
  readonly #named = new Map<string, UsageSeries>();
  /** Those that ran last come first. One more than is returned shows that there are more. */
  #serviceTasks: readonly { readonly series: UsageSeries; readonly lastAt: number }[] = [];

  constructor(plan: HistoryPlan, includesTasks: boolean) {
    this.#plan = plan;
    this.#includesTasks = includesTasks;
    this.#isSampled = Array.from({ length: plan.window.steps }, () => false);
  }

  /** Ignores what the node was not asked for. */
  take({ node, serviceIds, taskIds, includesNode }: NodePart, usage: NodeUsage): void {
    for (const at of this.#isSampled.keys()) this.#isSampled[at] ||= usage.isSampled[at] === true;
    const tasks = [...this.#serviceTasks];
    for (const one of usage.series) {
      const { kind, id } = one;
      if (kind === UsageKind.SERVICE && serviceIds.has(id)) this.#totalOf(id).add(one);
      if (kind === UsageKind.NODE && includesNode) this.#named.set(node.id, one);
      if (kind !== UsageKind.TASK) continue;
      if (taskIds.includes(id)) this.#named.set(id, one);
      else if (this.#includesTasks && serviceIds.has(one.serviceId)) {
        const { serviceId, slot } = one;
        const place = { serviceId, slot, nodeId: node.id, nodeHostname: hostnameOf(node) };
        const series = UsageSeries.create({ kind, id, ...place, ...this.#usageOf(one) });
        tasks.push({ series, lastAt: series.cpus.findLastIndex((value) => value >= 0) });
      }
    }
    this.#serviceTasks = tasks
      .toSorted((a, b) => b.lastAt - a.lastAt || (a.series.id < b.series.id ? -1 : 1))
      .slice(0, serviceTasksMax + 1);
  }

  /** `errors`: by node id. */
  response(errors: ReadonlyMap<string, string>): GetUsageHistoryResponse {
    const { window, subjects, parts, isPartial } = this.#plan;
    const nodes = new Map(parts.map(({ node }) => [node.id, node]));
    const series = subjects.map((subject) => {
      if ('service' in subject) return this.#service(subject, errors);
      if ('node' in subject) {
        const { id } = subject.node;
        const found = this.#named.get(id);
        const usage = { ...this.#usageOf(found), tasks: this.#column(found?.tasks) };
        return UsageSeries.create({
          kind: UsageKind.NODE,
          id,
          name: hostnameOf(subject.node),
          ...usage,
        });
      }
      const { id, serviceName: name, serviceId, slot, nodeId } = subject.task;
      const place = { serviceId, slot, nodeId, nodeHostname: hostnameOf(nodes.get(nodeId)) };
      const usage = this.#usageOf(this.#named.get(id));
      return UsageSeries.create({ kind: UsageKind.TASK, id, name, ...place, ...usage });
    });
    const names = new Map(series.map(({ id, name }) => [id, name]));
    for (const { series: task } of this.#serviceTasks.slice(0, serviceTasksMax))
      series.push({ ...task, name: names.get(task.serviceId) ?? '' });
    return GetUsageHistoryResponse.create({
      ...window,
      series,
      errors: Object.fromEntries(
        [...errors].map(([id, text]) => [hostnameOf(nodes.get(id)), text]),
      ),
      isPartial,
      hasMoreTasks: this.#serviceTasks.length > serviceTasksMax,
    });
  }

  #service(
    { service, hasRoutes, nodeIds }: PlannedService,
    errors: ReadonlyMap<string, string>,
  ): UsageSeries {
    const { startMs, stepMs } = this.#plan.window;
    const first = Math.floor(((service.meta?.createdAtMs ?? 0) - startMs) / stepMs);
    const isSampled = (at: number): boolean => at >= first && this.#isSampled[at] === true;
    const isComplete = nodeIds.isDisjointFrom(errors);
    return UsageSeries.create({
      kind: UsageKind.SERVICE,
      id: service.id,
      name: service.spec?.name ?? '',
      ...this.#totalOf(service.id).columns(isSampled, isComplete, hasRoutes),
    });
  }

  #totalOf(serviceId: string): ServiceTotal {
    const total = this.#totals.get(serviceId) ?? new ServiceTotal(this.#plan.window.steps);
    this.#totals.set(serviceId, total);
    return total;
  }

  #usageOf(series: UsageSeries | undefined): Partial<UsageSeries> {
    return {
      cpus: this.#column(series?.cpus),
      memoryBytes: this.#column(series?.memoryBytes),
      peakCpus: this.#column(series?.peakCpus),
      peakMemoryBytes: this.#column(series?.peakMemoryBytes),
    };
  }

  #column(values: readonly number[] | undefined): readonly number[] {
    const { steps } = this.#plan.window;
    return values?.length === steps ? values : Array.from({ length: steps }, () => noSample);
  }
}

/** Fails like `planHistory`, or with NOT_LEADER. Nodes that do not answer are listed in the response. */
export async function usageHistory(
  access: NodeAccess & { readonly store: Pick<Store, 'view'> },
  request: GetUsageHistoryRequest,
  signal: AbortSignal,
): Promise<GetUsageHistoryResponse> {
  const { store, work, clock } = access;
  const plan = store.view((tx) => planHistory(tx, request, clock.now()));
  const collector = new Collector(plan, request.includesTasks);
  const questionFor = (part: NodePart): NodeQuestion => ({
    nodeId: part.node.id,
    request: () => ({
      kind: 'readUsage',
      readUsage: WorkReadUsage.create({
        ...plan.window,
        nowMs: Math.round(clock.now()),
        serviceIds: [...part.serviceIds],
        taskIds: part.taskIds,
        includesNode: part.includesNode,
        serviceTasksMax: request.includesTasks ? serviceTasksMax + 1 : 0,
      }),
    }),
    take(answer) {
      if (answer.kind === 'nodeUsage') collector.take(part, answer.nodeUsage);
      return answer.kind === 'nodeUsage';
    },
  });
  const nodes = plan.parts.map(({ node }) => node);
  await untilConnected(work, clock, nodes);
  const questions = plan.parts.filter(({ node }) => !isDown(node)).map(questionFor);
  const errors = new Map(await askNodes(access, questions, signal));
  for (const { id } of nodes.filter(isDown)) errors.set(id, 'the node is down');
  return collector.response(errors);
}
