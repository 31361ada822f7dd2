import type { Socket } from 'node:net';
import type { RaftNode } from '../node/raft-node.ts';
import { remoteDefaults } from './limits.ts';
import type { RemoteOptions } from './limits.ts';
import { writeTogether } from './socket-io.ts';
import { encodeOutcome, frame, FrameCutter } from './wire.ts';

/**
 * Proposes the entries that a `ProposalClient` sends over `socket` (TCP, TLS or Unix), and answers with the outcomes, until the
 * socket closes. Authenticate the client first: it can write anything. Stops reading while `unansweredMax` or
 * `unansweredBytesMax` is reached or the client does not read the answers. Destroys the socket with `BAD_INPUT` after invalid
 * data or a proposal larger than `entryBytesMax`.
 */
export function serveProposals(
  node: Pick<RaftNode, 'propose'>,
  socket: Socket,
  options: Omit<RemoteOptions, 'timeoutMs'> = {},
): void {
  const limits = { ...remoteDefaults, ...options };
  const cutter = new FrameCutter(limits.entryBytesMax);
  let unanswered = 0;
  let unansweredBytes = 0;
  const applyBackpressure = (): void => {
    const isFull =
      unanswered >= limits.unansweredMax ||
      unansweredBytes >= limits.unansweredBytesMax ||
      socket.writableNeedDrain;
    if (isFull) socket.pause();
    else if (socket.isPaused()) socket.resume();
  };
  const propose = async (number: number, data: Uint8Array): Promise<void> => {
    unanswered++;
    unansweredBytes += data.length;
    const outcome = await node.propose(data);
    unanswered--;
    unansweredBytes -= data.length;
    if (socket.destroyed) return;
    writeTogether(socket, frame(number, encodeOutcome(outcome)));
    applyBackpressure();
  };
  socket.on('error', () => socket.destroy());
  socket.on('drain', applyBackpressure);
  socket.on('data', (piece: Uint8Array) => {
    try {
      for (const { number, body } of cutter.cut(piece)) void propose(number, body);
    } catch (error) {
      socket.destroy(error as Error);
      return;
    }
    applyBackpressure();
  });
}
