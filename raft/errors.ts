import type { MemberId } from './types.ts';

/**
 * - `NOT_LEADER`: only the leader can answer; see `leaderId` (0 = unknown).
 * - `QUEUE_FULL`: too many pending calls; retry later.
 * - `STOPPED`: this member was stopped or stopped itself.
 * - `BUSY`: another snapshot is being received.
 * - `STALE`: the sender's term or snapshot is outdated.
 * - `DATA_LOSS`: durable data is damaged; the member must not continue.
 * - `WRONG_KEY`: the log is encrypted with an unknown key, or not encrypted although a cipher was given.
 * - `UNKNOWN_FORMAT`: the log was written by another version of this library.
 * - `DISK_FAILED`: a read, write or sync failed.
 * - `BAD_INPUT`: an argument or option is out of range.
 */
export type RaftErrorCode =
  | 'NOT_LEADER'
  | 'QUEUE_FULL'
  | 'STOPPED'
  | 'BUSY'
  | 'STALE'
  | 'DATA_LOSS'
  | 'WRONG_KEY'
  | 'UNKNOWN_FORMAT'
  | 'DISK_FAILED'
  | 'BAD_INPUT';

/** An expected error. Match on `code`, never on the message. */
export class RaftError extends Error {
  override readonly name = 'RaftError';
  readonly code: RaftErrorCode;
  /** Set for `NOT_LEADER`; 0 = unknown. */
  readonly leaderId: MemberId;
  /** The message without its advice, for a caller that has its own. */
  readonly problem: string;

  constructor(
    code: RaftErrorCode,
    message: string,
    options: {
      readonly leaderId?: MemberId;
      readonly advice?: string;
      readonly cause?: unknown;
    } = {},
  ) {
    const { advice } = options;
    super(
      advice === undefined ? message : `${message}; ${advice}`,
      'cause' in options ? { cause: options.cause } : undefined,
    );
    this.code = code;
    this.problem = message;
    this.leaderId = options.leaderId ?? 0;
  }
}

/** Type guard for caught errors. */
export function isRaftError(error: unknown, code?: RaftErrorCode): error is RaftError {
  return error instanceof RaftError && (code === undefined || error.code === code);
}

export function stoppedError(): RaftError {
  return new RaftError('STOPPED', 'this member is stopped');
}

export function notLeaderError(leaderId: MemberId): RaftError {
  const hint =
    leaderId === 0 ? 'the leader is unknown; try again' : `the leader is member ${leaderId}`;
  return new RaftError('NOT_LEADER', `this member is not the leader: ${hint}`, { leaderId });
}

/** Creates the error for damaged data. */
export function dataLossError(detail: string): RaftError {
  return new RaftError('DATA_LOSS', `the log is damaged: ${detail}`, {
    advice: 'remove this member and add it again with an empty directory',
  });
}
