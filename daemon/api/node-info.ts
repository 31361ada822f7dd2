/** Builds the responses for `tsctl info` and the health check. */
import { HostProblemImpact, LocalState } from '#proto';
import type { HostProblem, InfoResponse } from '#proto';
import type { MemberPart } from '../interfaces.ts';

export function memberInfo({
  record,
  leader,
  isLeader,
  error,
}: Pick<MemberPart, 'record' | 'leader' | 'isLeader' | 'error'>): Partial<InfoResponse> {
  return {
    state: error === '' ? LocalState.ACTIVE : LocalState.ERROR,
    nodeId: record.nodeId,
    clusterId: record.clusterId,
    role: record.role,
    address: record.advertiseAddress,
    isLeader,
    leaderId: leader?.nodeId ?? '',
    managerAddresses: [...record.managerAddresses],
  };
}

/** Host problems, plus lost contact with the managers. */
export function problemsOf(
  hostProblems: readonly HostProblem[],
  state: { readonly kind: string; readonly member?: Pick<MemberPart, 'cutOff' | 'problem'> },
): HostProblem[] {
  const { cutOff = '', problem = '' } = state.member ?? {};
  if (cutOff === '' || problem !== '') return [...hostProblems];
  const code = 'managers';
  const what = `this node has no contact with the leader: ${cutOff}`;
  const remedy =
    "see 'tsctl cluster status' on a manager; port 7377/tcp must be open, and the clocks of all hosts must agree";
  return [...hostProblems, { code, what, remedy, impact: HostProblemImpact.WARNING }];
}

const problemText = ({ what, remedy }: HostProblem): string =>
  remedy === '' ? what : `${what}; ${remedy}`;

/** Problems that do not keep tasks from running, one per line. */
export function warningText(problems: readonly HostProblem[]): string {
  return problems
    .filter(({ impact }) => impact === HostProblemImpact.WARNING)
    .map((problem) => `warning: ${problemText(problem)}`)
    .join('\n');
}

/** The daemon's error and host problems that keep tasks from running, one per line; empty when healthy. */
export function healthText(error: string, problems: readonly HostProblem[]): string {
  const stopping = problems
    .filter(({ impact }) => impact !== HostProblemImpact.WARNING)
    .map(problemText);
  return [error, ...stopping].filter((line) => line !== '').join('\n');
}
