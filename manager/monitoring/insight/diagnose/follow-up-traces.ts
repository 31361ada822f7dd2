/** Selects lost connections to other nodes, to trace them again on the receiving node. Pure. */
import type { Node, PacketPath, WorkTracePackets } from '#proto';
import { dataPathAddress } from '../../../leader/dispatcher/network-content.ts';
import type { NodeAnswer } from './network-snapshot.ts';

/** Maximum connections that one node retries. */
const repeatedMax = 16;

/** The packets that each node sends and expects, by node; empty when every loss is explained. */
export function followUpTraces(
  answers: readonly NodeAnswer[],
  nodes: readonly Node[],
): ReadonlyMap<string, Pick<WorkTracePackets, 'sent' | 'awaited'>> {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const work = new Map<string, { readonly sent: PacketPath[]; readonly awaited: PacketPath[] }>();
  const of = (id: string) => {
    const own = work.get(id) ?? { sent: [], awaited: [] };
    work.set(id, own);
    return own;
  };
  for (const { nodeId, report } of answers) {
    const from = dataPathAddress(byId.get(nodeId));
    if (from === '') continue;
    const lost = (report?.paths ?? []).filter(isUnexplained).slice(0, repeatedMax);
    for (const path of lost) {
      of(nodeId).sent.push(path);
      of(path.nodeId).awaited.push({ ...path, from, nodeId });
    }
  }
  return work;
}

/** The answers with the rules found by other nodes. `traced`: by receiving node. */
export function withTracedRules(
  answers: readonly NodeAnswer[],
  traced: ReadonlyMap<string, readonly PacketPath[]>,
): readonly NodeAnswer[] {
  return answers.map((answer) => {
    const { nodeId, report } = answer;
    if (report === undefined) return answer;
    const paths = report.paths.map((path): PacketPath => {
      const droppedBy = traced
        .get(path.nodeId)
        ?.find(
          (one) => one.nodeId === nodeId && one.port === path.port && one.to === path.to,
        )?.droppedBy;
      if (droppedBy === undefined || !isUnexplained(path)) return path;
      return { ...path, droppedBy, droppedAt: path.nodeId };
    });
    return { ...answer, report: { ...report, paths } };
  });
}

const isUnexplained = ({ protocol, isAnswered, droppedBy, nodeId, to }: PacketPath): boolean =>
  protocol === 'tcp' &&
  !isAnswered &&
  droppedBy === undefined &&
  nodeId !== '' &&
  !to.includes(':');
