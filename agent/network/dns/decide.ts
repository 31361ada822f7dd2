import {
  RecordType,
  ResponseCode,
  addressesIn,
  failure,
  readQuery,
  tcpSizeMax,
  writeAnswer,
  writeQuery,
} from './message.ts';
import type { Answer, Query } from './message.ts';
import type { DnsClient, NameTable } from './name-table.ts';

/** What to do with a message. */
export type Decision =
  | { readonly kind: 'drop' }
  | { readonly kind: 'answer'; readonly message: Uint8Array; readonly code: ResponseCode }
  | {
      readonly kind: 'forward';
      readonly query: Query;
      readonly client: DnsClient;
      /** For an external name: the query to send instead, and how its answer completes ours. */
      readonly alias?: {
        readonly query: Uint8Array;
        readonly reply: (answer: Uint8Array) => Decision;
      };
    };

const sizeMax = (query: Query, isUdp: boolean): number => (isUdp ? query.udpSize : tcpSizeMax);

export function reply(query: Query, answer: Answer, isUdp: boolean): Decision {
  const message = writeAnswer(query, answer, sizeMax(query, isUdp), isUdp);
  return { kind: 'answer', message, code: answer.code };
}

/**
 * Answers names of the client's networks from the table and forwards everything else, except for tasks that are on internal
 * networks only. Refuses clients that are not on our networks. Never throws, whatever the input.
 */
export function decide(
  bytes: Uint8Array,
  source: string,
  isUdp: boolean,
  table: NameTable,
): Decision {
  const received = readQuery(bytes);
  if (received.kind === 'drop') return received;
  const { query } = received;
  if (received.kind === 'refuse') return reply(query, failure(received.code), isUdp);
  const client = table.clientAt(source);
  if (client === undefined) return reply(query, failure(ResponseCode.REFUSED), isUdp);
  const answer = table.answer(client, query.name, query.type);
  const { type } = query;
  const isAddress = type === RecordType.A || type === RecordType.AAAA;
  if (answer?.next !== undefined && isAddress && !client.isInternal) {
    const complete = (rest: Uint8Array): Decision => {
      const code = (rest[3] ?? 0) & 15;
      if (code !== ResponseCode.NOERROR && code !== ResponseCode.NXDOMAIN)
        return reply(query, failure(ResponseCode.SERVFAIL), isUdp);
      const records = [...answer.records, ...addressesIn(rest, type)];
      return reply(query, { ...answer, code, records }, isUdp);
    };
    const alias = { query: writeQuery(answer.next, type), reply: complete };
    return { kind: 'forward', query, client, alias };
  }
  if (answer !== undefined) return reply(query, answer, isUdp);
  if (client.isInternal) return reply(query, failure(ResponseCode.REFUSED), isUdp);
  return { kind: 'forward', query, client };
}
