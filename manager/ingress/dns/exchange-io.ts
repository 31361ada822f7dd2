/** One message to a DNS server over TCP, and its answer. */
import { connect } from 'node:net';
import { messageOf } from '#lib';
import { parseDnsServer } from './wire.ts';

const exchangeDeadlineMs = 10_000;

export async function exchange(
  server: string,
  message: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const deadline = AbortSignal.timeout(exchangeDeadlineMs);
  try {
    const address = parseDnsServer(server);
    if (address === undefined) throw new Error('invalid address');
    const socket = connect({ ...address, signal: AbortSignal.any([signal, deadline]) });
    socket.write(
      Buffer.concat([Uint8Array.of(message.length >> 8, message.length & 255), message]),
    );
    let answer = Buffer.alloc(0);
    for await (const part of socket) {
      answer = Buffer.concat([answer, part as Buffer]);
      if (answer.length >= 2 && answer.length >= 2 + answer.readUInt16BE())
        return answer.subarray(2);
    }
    throw new Error('it has closed the connection');
  } catch (cause) {
    const reason = deadline.aborted
      ? `no answer within ${exchangeDeadlineMs / 1000} s`
      : messageOf(cause);
    throw new Error(`cannot reach DNS server ${server}: ${reason}`, { cause });
  }
}
