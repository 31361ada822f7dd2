/** The rule for the routes of one service. Pure. */
import type { Ms } from '#lib';
import { PortState } from '#proto';
import type { ListRoutesResponse, RouteProbe, RouteStatus } from '#proto';
import { minuteMs } from '../kinds.ts';
import { namesText, well } from './verdict.ts';
import type { Condition, Verdict } from './verdict.ts';

/** This many requests without a good answer mean that the tasks do not work. */
const errorsMin = 5;
/** Without further requests, errors count for this long. */
const errorsLastMs: Ms = 15 * minuteMs;

/** The requests since the last good answer. */
export interface ErrorStreak {
  readonly count: number;
  /** Of the last one; before the first, when the counting began. */
  readonly atMs: Ms;
  /** There may have been more before the counting began. */
  readonly isInDoubt: boolean;
}

export interface Answers {
  readonly requests: number;
  /** Those with a status below 500. */
  readonly good: number;
}

export function withAnswers(
  streak: ErrorStreak,
  { requests, good }: Answers,
  nowMs: Ms,
): ErrorStreak {
  if (good > 0) return { count: 0, atMs: nowMs, isInDoubt: false };
  if (requests === 0) return streak;
  const earlier = nowMs - streak.atMs < errorsLastMs ? streak.count : 0;
  return { ...streak, count: earlier + requests, atMs: nowMs };
}

export interface RouteFacts extends Pick<ListRoutesResponse, 'nodes' | 'nodeLabel'> {
  /** Those of the service; at least one. */
  readonly routes: readonly RouteStatus[];
  readonly probes: readonly RouteProbe[];
  readonly streak: ErrorStreak;
  readonly nowMs: Ms;
}

type Fault = Omit<Condition, 'summary'>;

function ofNodes({ nodes, nodeLabel }: RouteFacts): Fault | undefined {
  const ingress = nodes.filter(({ isIngress }) => isIngress);
  if (ingress.some(({ isReady }) => isReady)) return undefined;
  const hosts = namesText(ingress.map(({ hostname }) => hostname));
  const cause =
    nodeLabel === '' ? 'no node serves routes' : `no node has the ingress label ${nodeLabel}`;
  return {
    isCritical: true,
    cause: hosts ? `no ingress node is ready (${hosts})` : cause,
    remedy: nodeLabel
      ? `give a node the label with 'tsctl node update --label-add ${nodeLabel} NODE'`
      : "see 'tsctl node ls'",
  };
}

function ofReports({ routes }: RouteFacts): Fault | undefined {
  const problem = routes.flatMap(({ problems }) => problems)[0]?.problem;
  return problem && { isCritical: true, cause: problem.what, remedy: problem.remedy };
}

function ofProbes({ probes, nodes, routes }: RouteFacts): Fault | undefined {
  const isCritical = probes.every(({ state }) => state !== PortState.OPEN);
  const [refused = [], silent = []] = [PortState.REFUSED, PortState.UNREACHABLE].map((state) =>
    probes.filter((one) => one.state === state),
  );
  const tasks = namesText((refused.length > 0 ? refused : silent).map(({ taskName }) => taskName));
  if (refused[0] !== undefined)
    return {
      isCritical,
      cause: `nothing listens on port ${refused[0].port} in ${tasks}`,
      remedy: `see 'tsctl service logs ${routes[0]?.serviceName}'; the application must listen on the route's port, and on 0.0.0.0`,
    };
  if (silent[0] === undefined) return undefined;
  const from = nodes.filter(({ nodeId }) => silent.some((one) => one.nodeId === nodeId));
  return {
    isCritical,
    cause: `${namesText(from.map(({ hostname }) => hostname))} cannot reach port ${silent[0].port} of ${tasks}`,
    remedy: "run 'tsctl doctor network --network ingress'",
  };
}

function ofAnswers({ streak, routes, nowMs }: RouteFacts): Fault | undefined {
  if (streak.count < errorsMin || nowMs - streak.atMs >= errorsLastMs) return undefined;
  return {
    isCritical: true,
    cause: `the last ${streak.count} requests got no answer, or a status from 500 to 599`,
    remedy: `see 'tsctl service logs ${routes[0]?.serviceName}'`,
  };
}

/** Missing tasks are the concern of too-few-replicas. */
export function routeFailing(facts: RouteFacts): Verdict {
  const { routes, probes, streak, nowMs } = facts;
  const served = routes.filter(({ route }) => route?.redirect === undefined);
  const hasTasks = served.some(({ readyTasks }) => readyTasks > 0);
  const fault =
    ofNodes(facts) ??
    ofReports(facts) ??
    (hasTasks ? (ofProbes(facts) ?? ofAnswers(facts)) : undefined);
  if (fault !== undefined) {
    const hosts = namesText(routes.map(({ route }) => route?.host ?? ''));
    const summary = `requests to service ${routes[0]?.serviceName} at ${hosts} fail`;
    return { condition: { ...fault, summary } };
  }
  if (served.every(({ desiredTasks }) => desiredTasks === 0)) return well;
  const isOpen = probes.some(({ state }) => state === PortState.OPEN);
  // An open port does not disprove errors: a good answer does, or a long time without requests.
  return { isUndecided: !isOpen || (streak.isInDoubt && nowMs - streak.atMs < errorsLastMs) };
}
