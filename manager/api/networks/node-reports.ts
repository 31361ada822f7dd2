/** Requests a node's network report and packet traces, and sanitizes them for display. */
import { messageOf } from '#lib';
import type { Ms } from '#lib';
import { NetworkCheck, NetworkReport, NodeState } from '#proto';
import type { FirewallRule, NetworkProblem, Node, PacketPath } from '#proto';
import type { WorkDiagnoseNetworks, WorkTracePackets } from '#proto';
import type { NodeAnswer } from '../../monitoring/insight/diagnose/index.ts';
import { printable } from '../../base/agent-requests/index.ts';
import { firstAnswer } from '../../base/agent-requests/first-answer.ts';
import type { ControlOptions } from '../options.ts';

/** Maximum problems accepted from one node. */
const problemsPerNodeMax = 100;
/** Maximum packet paths accepted from one node. */
const pathsPerNodeMax = 256;

type Options = Pick<ControlOptions, 'work' | 'clock'>;

const what = 'the network check';

/** Never rejects: the answer says why there is no report. */
export async function requestReport(
  options: Options,
  node: Node,
  diagnoseNetworks: WorkDiagnoseNetworks,
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<NodeAnswer> {
  const failed = (error: string): NodeAnswer => ({ nodeId: node.id, report: undefined, error });
  if (node.status?.state === NodeState.DOWN) return failed('the node is down');
  try {
    const kind = { kind: 'diagnoseNetworks', diagnoseNetworks } as const;
    const answer = await firstAnswer(options, node.id, kind, { what, timeoutMs, signal });
    if (answer?.kind !== 'networkReport') return failed('the node returned no report');
    return { nodeId: node.id, report: sanitized(answer.networkReport), error: '' };
  } catch (error) {
    return failed(messageOf(error));
  }
}

/** The paths of the packets that the node expects; empty when it cannot trace packets. */
export async function requestTraces(
  options: Options,
  node: Node,
  packets: Pick<WorkTracePackets, 'sent' | 'awaited'>,
  timeoutMs: Ms,
  signal: AbortSignal,
): Promise<readonly PacketPath[]> {
  try {
    // A slow node starts to trace when the others have long begun to send.
    const tracePackets = { ...packets, waitMs: Math.round(timeoutMs / 8) };
    const kind = { kind: 'tracePackets', tracePackets } as const;
    const answer = await firstAnswer(options, node.id, kind, { what, timeoutMs, signal });
    if (answer?.kind !== 'packetTraces') return [];
    return answer.packetTraces.paths.slice(0, pathsPerNodeMax).map(sanitizedPath);
  } catch {
    // An older version, or a host that cannot trace packets: use only its report.
    return [];
  }
}

/** The report with the traced packets added to its open-ports check. */
export function withTraces(answer: NodeAnswer, traced: readonly PacketPath[]): NodeAnswer {
  const { report } = answer;
  if (report === undefined || traced.length === 0) return answer;
  const closed = traced.filter(({ isAnswered }) => !isAnswered);
  const own = report.checks.find(({ name }) => name === 'open-ports');
  const check = NetworkCheck.create({
    name: 'open-ports',
    lookedAt: traced.length + (own?.lookedAt ?? 0),
    wrong: closed.length + (own?.wrong ?? 0),
  });
  const others = report.checks.filter((one) => one !== own);
  return {
    ...answer,
    report: { ...report, paths: [...report.paths, ...closed], checks: [...others, check] },
  };
}

/** Shown on terminals: without control characters, and of limited length. */
function sanitized(report: NetworkReport): NetworkReport {
  const clean = (problem: NetworkProblem): NetworkProblem => ({
    ...problem,
    check: printable(problem.check),
    what: printable(problem.what),
    evidence: printable(problem.evidence),
    remedy: printable(problem.remedy),
  });
  return NetworkReport.create({
    ...report,
    uplink: printable(report.uplink),
    dataPathAddress: printable(report.dataPathAddress),
    problems: report.problems.slice(0, problemsPerNodeMax).map(clean),
    paths: report.paths.slice(0, pathsPerNodeMax).map(sanitizedPath),
    probes: report.probes.map((probe) => ({
      ...probe,
      bridge: printable(probe.bridge),
      vxlan: printable(probe.vxlan),
      failures: probe.failures.map((failure) => ({
        ...failure,
        address: printable(failure.address),
        dataPathAddress: printable(failure.dataPathAddress),
        droppedBy: sanitizedRule(failure.droppedBy),
      })),
    })),
  });
}

function sanitizedPath(path: PacketPath): PacketPath {
  return {
    ...path,
    from: printable(path.from),
    to: printable(path.to),
    protocol: printable(path.protocol),
    purpose: printable(path.purpose),
    droppedAt: printable(path.droppedAt),
    droppedBy: sanitizedRule(path.droppedBy),
  };
}

function sanitizedRule(rule: FirewallRule | undefined): FirewallRule | undefined {
  if (rule === undefined) return undefined;
  const { table, chain, rule: text } = rule;
  return {
    ...rule,
    table: printable(table),
    chain: printable(chain),
    rule: printable(text),
    inDevice: printable(rule.inDevice),
    outDevice: printable(rule.outDevice),
  };
}
