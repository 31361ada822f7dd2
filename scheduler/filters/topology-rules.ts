/**
 * All rules of a group that depend on other tasks: topology spread, affinity, anti-affinity, and
 * the anti-affinity of existing tasks. Built once per group and updated with every placement.
 */
import type { Task, TopologySpread } from '#proto';
import { SpreadAction } from '#proto';
import {
  RequiredAffinity,
  antiAffinityRules,
  excludedDomains,
  affinityScoreRules,
} from './affinity-rules.ts';
import type { TermRule, AffinityScoreRule } from './affinity-rules.ts';
import type { ClusterView } from '../view/cluster-view.ts';
import type { Domain } from './domains.ts';
import { Domains } from './domains.ts';
import { matchesNodeAffinity, nodeKey, valueUnder } from './node-affinity.ts';
import type { NodeRecord } from '../view/node-record.ts';
import { refusal } from './refusal.ts';
import type { Refusal } from './refusal.ts';
import type { Requirements } from './requirements.ts';
import { TaskKind, kindIdOf } from '../view/task-kind.ts';
import { TaskSelection } from '../view/task-selection.ts';
import { untolerated } from './toleration.ts';

type MaybeDomain = Domain | undefined;

/** A node's topology location: nodes at the same location are equivalent under all rules. */
export interface Location {
  /** In the order of the rules; undefined if the node lacks the key. */
  readonly hard: readonly MaybeDomain[];
  readonly soft: readonly MaybeDomain[];
  readonly affinity: readonly MaybeDomain[];
  readonly anti: readonly MaybeDomain[];
  readonly affinityScore: readonly MaybeDomain[];
  /** The anti-affinity of an existing task excludes this kind. */
  readonly isExcluded: boolean;
}

const nowhere: readonly MaybeDomain[] = [];

function domainsOf(
  rules: readonly { readonly domains: Domains }[],
  record: NodeRecord,
): readonly MaybeDomain[] {
  return rules.length === 0 ? nowhere : rules.map(({ domains }) => domains.of(record));
}

/** Equal for locations that no rule distinguishes. */
export function locationId({
  isExcluded,
  hard,
  soft,
  affinity,
  anti,
  affinityScore,
}: Location): string {
  let id = isExcluded ? 'excluded' : '';
  for (const domains of [hard, soft, affinity, anti, affinityScore])
    for (const domain of domains) id += `/${domain?.ordinal ?? ''}`;
  return id;
}

const spreadWords = "node(s) didn't match pod topology spread constraints";

export class TopologyRules {
  readonly soft: readonly SpreadRule[];
  readonly #hard: readonly SpreadRule[];
  readonly #affinity: RequiredAffinity;
  readonly #anti: readonly TermRule[];
  readonly #affinityScore: readonly AffinityScoreRule[];
  readonly #excluded: ReturnType<typeof excludedDomains>;

  constructor(view: ClusterView, task: Task, requirements: Requirements) {
    const kind = new TaskKind(kindIdOf(task), task);
    const nodeOf = (id: string): NodeRecord | undefined => view.node(id);
    const spreads = task.spec?.placement?.topologySpread ?? [];
    const rules = spreads.map((spread) => new SpreadRule(spread, kind));
    this.#hard = rules.filter(({ isHard }) => isHard);
    this.soft = rules.filter(({ isHard }) => !isHard);
    countSpread(view, this.#hard, requirements);
    countSpread(view, this.soft, requirements);
    this.#affinity = new RequiredAffinity(kind, view.kinds, nodeOf);
    this.#anti = antiAffinityRules(kind, view.kinds, nodeOf);
    this.#affinityScore = affinityScoreRules(kind, view.kinds, nodeOf);
    this.#excluded = excludedDomains(kind, view.kinds, nodeOf);
  }

  /** Whether allowed locations can differ in score. */
  get hasScores(): boolean {
    return this.soft.length + this.#affinityScore.length > 0;
  }

  /** Whether affinity terms affect the score. */
  get hasAffinityScores(): boolean {
    return this.#affinityScore.length > 0;
  }

  /** The location's domains in all spreads, hard and soft, that count the group's own tasks. */
  selfSpread(location: Location): readonly MaybeDomain[] {
    const hard = location.hard.filter((_, at) => this.#hard[at]?.isSelfCounting === true);
    return [...hard, ...location.soft.filter((_, at) => this.soft[at]?.isSelfCounting === true)];
  }

  locate(record: NodeRecord): Location {
    const { node } = record;
    const isExcluded = this.#excluded.some(({ key, values }) => {
      const value = valueUnder(node, key);
      return value !== undefined && values.has(value);
    });
    const hard = domainsOf(this.#hard, record);
    const soft = domainsOf(this.soft, record);
    const affinity = domainsOf(this.#affinity.terms, record);
    const anti = domainsOf(this.#anti, record);
    const affinityScore = domainsOf(this.#affinityScore, record);
    return { hard, soft, affinity, anti, affinityScore, isExcluded };
  }

  /** Whether the location can never accept a task of the group, wherever others are placed. */
  isFull({ isExcluded, hard, affinity, anti }: Location): boolean {
    if (isExcluded || hard.includes(undefined) || affinity.includes(undefined)) return true;
    for (const domain of anti) if (domain !== undefined && domain.count > 0) return true;
    return false;
  }

  /** Whether one more task may be placed at the location. */
  allows(location: Location): boolean {
    if (location.isExcluded) return false;
    for (let at = 0; at < this.#hard.length; at++) {
      const domain = location.hard[at];
      if (domain === undefined || this.#hard[at]?.allows(domain) !== true) return false;
    }
    if (!this.#isNear(location)) return false;
    for (const domain of location.anti) if (domain !== undefined && domain.count > 0) return false;
    return true;
  }

  /** The first reason why `allows` fails, in Kubernetes' order. */
  refuse(location: Location): Refusal | undefined {
    for (let at = 0; at < this.#hard.length; at++) {
      const domain = location.hard[at];
      if (domain === undefined)
        return refusal('topology-spread', `${spreadWords} (missing required label)`);
      const rule = this.#hard[at];
      if (rule === undefined || rule.allows(domain)) continue;
      const skew = { need: rule.skewWith(domain), have: rule.maxSkew, capacity: rule.maxSkew };
      const shortages = [{ name: 'skew', ...skew }];
      return { ...refusal('topology-spread', spreadWords, true), shortages };
    }
    if (!this.#isNear(location))
      return {
        ...refusal('service-affinity', "node(s) didn't match pod affinity rules"),
        rules: 'affinity',
      };
    if (location.anti.some((domain) => domain !== undefined && domain.count > 0))
      return {
        ...refusal('service-affinity', "node(s) didn't match pod anti-affinity rules", true),
        rules: 'antiAffinity',
      };
    if (!location.isExcluded) return undefined;
    const words = "node(s) didn't satisfy existing pods anti-affinity rules";
    return refusal('service-affinity', words, true);
  }

  /** Counts a new task of the group at the location. */
  placed(location: Location): void {
    for (const [at, rule] of this.#hard.entries()) rule.placed(location.hard[at]);
    for (const [at, rule] of this.soft.entries()) rule.placed(location.soft[at]);
    this.#affinity.placed(location.affinity);
    for (const [at, { selectsOwnGroup }] of this.#anti.entries()) {
      const domain = location.anti[at];
      if (selectsOwnGroup && domain !== undefined) domain.count++;
    }
    for (const [at, { growth }] of this.#affinityScore.entries()) {
      const domain = location.affinityScore[at];
      if (domain !== undefined) domain.count += growth;
    }
  }

  /** Sum of the affinity scores of the location's domains; any number. */
  affinityScoreOf(location: Location): number {
    let sum = 0;
    for (const domain of location.affinityScore) if (domain !== undefined) sum += domain.count;
    return sum;
  }

  #isNear({ affinity }: Location): boolean {
    if (affinity.length === 0) return true;
    let isThere = true;
    for (const domain of affinity) {
      if (domain === undefined) return false;
      if (domain.count === 0) isThere = false;
    }
    return isThere || this.#affinity.canStartSeries;
  }
}

/** Nodes that lack the key of any rule are ignored by all of them. */
function countSpread(
  view: ClusterView,
  rules: readonly SpreadRule[],
  requirements: Requirements,
): void {
  if (rules.length === 0) return;
  const counts = rules.map(({ selection }) =>
    selection === undefined ? undefined : view.kinds.countsOf([selection], true),
  );
  for (const record of view.nodes()) {
    if (rules.some(({ domains }) => valueUnder(record.node, domains.key) === undefined)) continue;
    for (const [at, rule] of rules.entries()) {
      if (!rule.includes(record, requirements)) continue;
      const domain = rule.domains.of(record);
      if (domain !== undefined) rule.count(domain, counts[at]?.get(record.id) ?? 0);
    }
  }
  for (const rule of rules) rule.updateMin();
}

/** Whether the task itself has topology spreads or affinities. */
export function definesTopologyRules(task: Task): boolean {
  const placement = task.spec?.placement;
  if (placement === undefined) return false;
  const { affinity, antiAffinity, topologySpread } = placement;
  return affinity !== undefined || antiAffinity !== undefined || topologySpread.length > 0;
}

/** Whether any rule about other tasks applies to the task: its own, or an existing task's. */
export function hasTopologyRules(view: ClusterView, task: Task): boolean {
  if (definesTopologyRules(task)) return true;
  if (!view.kinds.hasTerms) return false;
  for (const _ of view.kinds.termsSelecting(new TaskKind(kindIdOf(task), task))) return true;
  return false;
}

/** One topology spread constraint of a group: the task count per domain, and the skew that one more task causes. */
class SpreadRule {
  readonly isHard: boolean;
  readonly maxSkew: number;
  readonly domains: Domains;
  /** Undefined: no task is counted. */
  readonly selection: TaskSelection | undefined;
  /** Whether the selector matches tasks of the group itself. */
  readonly isSelfCounting: boolean;
  readonly #spread: TopologySpread;
  readonly #eligible = new Set<Domain>();
  #min = 0;
  #minCount = 0;

  constructor(spread: TopologySpread, kind: TaskKind) {
    this.#spread = spread;
    this.isHard = spread.action === SpreadAction.DO_NOT_SCHEDULE;
    this.maxSkew = spread.maxSkew;
    this.domains = new Domains(nodeKey(spread.topologyKey));
    this.selection = TaskSelection.ofSpread(spread.selector, spread.matchLabelKeys, kind);
    this.isSelfCounting = this.selection?.selects(kind) === true;
  }

  /** Whether the node counts, by this constraint's node affinity and taint policies. */
  includes(record: NodeRecord, requirements: Requirements): boolean {
    if (
      !this.#spread.isNodeAffinityIgnored &&
      !matchesNodeAffinity(record.node, requirements.nodeAffinity)
    )
      return false;
    if (!this.#spread.areTaintsHonoured) return true;
    return untolerated(record.hardTaints, requirements.tolerations) === undefined;
  }

  /** Makes the domain eligible for the minimum and adds its tasks. */
  count(domain: Domain, taskCount: number): void {
    this.#eligible.add(domain);
    domain.count += taskCount;
  }

  /** Must be called after all nodes are counted. */
  updateMin(): void {
    this.#min = Infinity;
    for (const { count } of this.#eligible) this.#min = Math.min(this.#min, count);
    this.#minCount = 0;
    for (const { count } of this.#eligible) if (count === this.#min) this.#minCount++;
  }

  /**
   * Task count of the smallest eligible domain; 0 while there are fewer domains than `minDomains`.
   */
  get minTaskCount(): number {
    const isFew = this.#eligible.size < Math.max(1, this.#spread.minDomains);
    return isFew ? 0 : this.#min;
  }

  /** Skew after one more task in this domain. */
  skewWith(domain: Domain): number {
    return domain.count + (this.isSelfCounting ? 1 : 0) - this.minTaskCount;
  }

  allows(domain: Domain): boolean {
    return this.skewWith(domain) <= this.maxSkew;
  }

  /** Counts a new task of the group in the domain. */
  placed(domain: Domain | undefined): void {
    if (!this.isSelfCounting || domain === undefined) return;
    const wasLeast = domain.count === this.#min && this.#eligible.has(domain);
    domain.count++;
    if (wasLeast && --this.#minCount === 0) this.updateMin();
  }
}
