/** Port for the agent's connection to the managers. Real: `manager-connections-io.ts`; simulations can cut theirs. */
import type { AgentMessage, ManagerMessage, WorkDown, WorkUp } from '#proto';
import type { FindBlobRequest, FindBlobResponse } from '#proto';

/** Details of an `openSession` error, meaning that another manager can be tried without a delay. */
export const tryNext = { next: 'another manager' } as const;

export interface SessionStream {
  /** Never blocks. After the connection is lost messages are dropped; `onClose` reports the loss. */
  send(message: AgentMessage): void;
  close(): void;
}

export interface SessionHandlers {
  onMessage(message: ManagerMessage): void;
  /** Called once, whichever side closed it; no message follows. */
  onClose(error: unknown): void;
}

/** The stream of a manager's work request: logs, an image archive, a report. */
export interface WorkStream {
  /** Resolves when the stream can take more. */
  send(message: WorkUp): Promise<void>;
  /** What the manager sends, in order. */
  readonly incoming: AsyncIterable<WorkDown>;
  close(): void;
}

export interface ManagerClient {
  /** Opens a session with the leader, if one of the known managers is the leader or redirects to it. */
  openSession(handlers: SessionHandlers): SessionStream;
  /** To the same manager as the open session. */
  openWork(signal: AbortSignal): WorkStream;
  /** Asks the same manager. Omitted if nodes do not exchange images. */
  findBlob?(request: FindBlobRequest, signal: AbortSignal): Promise<FindBlobResponse>;
}
