/** The port through which messages leave the cluster. */
import type { Ms } from '#lib';
import type { AlertChannel } from '#proto';
import type { Message } from './outbox.ts';

export interface SendFailure {
  /** Has no part of the channel's address, and nothing that the receiver has written. */
  readonly error: string;
  /** The message has reached other recipients, so it is not sent again. */
  readonly isPartial?: boolean;
  /** The pause that the receiver has asked for. */
  readonly retryAfterMs?: Ms;
}

/** One attempt, with a deadline. Resolves with undefined if it has succeeded, and never rejects. A heartbeat ignores `message`. */
export type AlertSender = (
  channel: AlertChannel,
  message: Message,
  signal: AbortSignal,
) => Promise<SendFailure | undefined>;
