import { hasCode, mapBounded, messageOf } from '#lib';
import type { Clock, Ms } from '#lib';
import { firstAnswer } from '../../base/agent-requests/first-answer.ts';
import type {
  AgentAnswer,
  AgentRequestKind,
  AgentRequestRouter,
} from '../../base/agent-requests/index.ts';

export interface NodeAccess {
  readonly work: AgentRequestRouter;
  readonly clock: Clock;
}

export interface NodeQuestion {
  readonly nodeId: string;
  /** Called when the request is sent. */
  request(): AgentRequestKind;
  /** False if it is not the expected answer. */
  take(answer: AgentAnswer): boolean;
}

/** An answer may begin with a TLS handshake, and those that arrive together stall the leader together. */
const concurrentNodesMax = 16;
const nodeTimeoutMs: Ms = 3_000;
/** However many nodes are silent, no further request is sent after this time. */
const totalTimeoutMs: Ms = 9_000;

/** Resolves to the reasons why some nodes gave no answer, by node id. Rejects only with NOT_LEADER, or on an abort. */
export async function askNodes(
  access: NodeAccess,
  questions: readonly NodeQuestion[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const { clock } = access;
  const errors = new Map<string, string>();
  const limits = { what: 'reading the usage', timeoutMs: nodeTimeoutMs, signal };
  const giveUpAtMs = clock.monotonic() + totalTimeoutMs;
  const ask = async (question: NodeQuestion): Promise<string> => {
    if (clock.monotonic() >= giveUpAtMs) return 'not asked, because other nodes took too long';
    try {
      const answer = await firstAnswer(access, question.nodeId, question.request(), limits);
      return answer !== undefined && question.take(answer) ? '' : 'the node returned no usage';
    } catch (error) {
      if (signal.aborted || hasCode(error, 'NOT_LEADER')) throw error;
      return messageOf(error);
    }
  };
  await mapBounded(questions, concurrentNodesMax, async (question) => {
    const error = await ask(question);
    if (error !== '') errors.set(question.nodeId, error);
  });
  return errors;
}
