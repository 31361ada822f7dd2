/**
 * The subset of the DNS wire format needed by a server that answers from a table and forwards the
 * rest: it reads questions and writes answers (RFC 1035, 2308, 6891). Pure; never throws. The package `dns-packet` throws on
 * malformed packets and does not compress names, so that fewer addresses fit into an answer.
 */

export const RecordType = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  AAAA: 28,
  SRV: 33,
  OPT: 41,
  ANY: 255,
} as const;
export const ResponseCode = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  BADVERS: 16,
} as const;
export type ResponseCode = (typeof ResponseCode)[keyof typeof ResponseCode];

const headerLength = 12;
const classInternet = 1;
const classAny = 255;
/** Maximum length of an encoded name, bytes. */
const nameLengthMax = 255;
/** Maximum size of a UDP answer without EDNS (RFC 1035 2.3.4). */
const defaultSizeMax = 512;
/** Maximum size of a UDP answer: avoids fragmentation on any network. */
export const udpSizeMax = 1232;
export const tcpSizeMax = 65_535;

export interface Query {
  readonly id: number;
  /** E.g. "web" or "tasks.web": lower-case, without the trailing dot; '' = the root. */
  readonly name: string;
  readonly type: number;
  /** Maximum size of a UDP answer for this client, bytes: 512..1232. */
  readonly udpSize: number;
  readonly hasEdns: boolean;
  readonly isRecursionDesired: boolean;
  /** The original question with its case preserved; it is echoed in the answer. */
  readonly question: Uint8Array;
}

/** A valid query, an invalid one to be answered with an error, or a message to be ignored. */
export type Received =
  | { readonly kind: 'query'; readonly query: Query }
  | { readonly kind: 'refuse'; readonly query: Query; readonly code: ResponseCode }
  | { readonly kind: 'drop' };

const drop: Received = { kind: 'drop' };
const u16 = (bytes: Uint8Array, at: number): number =>
  ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);

/** Other characters do not occur in our names: they are replaced. */
const visible = (code: number): string =>
  code > 0x20 && code < 0x7f && code !== 0x2e ? String.fromCharCode(code) : '\ufffd';

interface Name {
  readonly name: string;
  /** Offset after the name. */
  readonly end: number;
}

/** Reads an uncompressed name, as in questions; undefined when it is malformed. */
function readName(bytes: Uint8Array, start: number): Name | undefined {
  const labels: string[] = [];
  let at = start;
  for (;;) {
    const length = bytes[at];
    if (length === undefined || length > 63) return undefined;
    at++;
    if (length === 0) break;
    if (at + length > bytes.length || at + length - start >= nameLengthMax) return undefined;
    let label = '';
    for (let i = at; i < at + length; i++) label += visible(bytes[i] ?? 0);
    labels.push(label.toLowerCase());
    at += length;
  }
  return { name: labels.join('.'), end: at };
}

/** Parses a message. Never throws. */
export function readQuery(bytes: Uint8Array): Received {
  if (bytes.length < headerLength) return drop;
  const flags = u16(bytes, 2);
  // This is a response; answering it could cause a loop.
  if ((flags & 0x8000) !== 0) return drop;
  const nothing: Query = {
    id: u16(bytes, 0),
    name: '',
    type: 0,
    udpSize: defaultSizeMax,
    hasEdns: false,
    isRecursionDesired: (flags & 0x0100) !== 0,
    question: new Uint8Array(0),
  };
  const refuse = (code: ResponseCode, query = nothing): Received => ({
    kind: 'refuse',
    query,
    code,
  });
  if ((flags & 0x7800) !== 0) return refuse(ResponseCode.NOTIMP);
  if (u16(bytes, 4) !== 1 || u16(bytes, 6) !== 0) return refuse(ResponseCode.FORMERR);
  const name = readName(bytes, headerLength);
  if (name === undefined || name.end + 4 > bytes.length) return refuse(ResponseCode.FORMERR);
  const end = name.end + 4;
  const question: Query = {
    ...nothing,
    name: name.name,
    type: u16(bytes, name.end),
    question: bytes.slice(headerLength, end),
  };
  const edns = readEdns(bytes, end, u16(bytes, 8) + u16(bytes, 10));
  if (edns === undefined) return refuse(ResponseCode.FORMERR, question);
  const query: Query = { ...question, ...edns };
  if (edns.version > 0) return refuse(ResponseCode.BADVERS, query);
  const askedClass = u16(bytes, name.end + 2);
  if (askedClass !== classInternet && askedClass !== classAny)
    return refuse(ResponseCode.REFUSED, query);
  return { kind: 'query', query };
}

interface Edns {
  readonly udpSize: number;
  readonly hasEdns: boolean;
  readonly version: number;
}

/** Looks for an OPT record in the next `count` records; undefined when they are malformed. */
function readEdns(bytes: Uint8Array, start: number, count: number): Edns | undefined {
  let at = start;
  for (let i = 0; i < count; i++) {
    const name = skipName(bytes, at);
    if (name === undefined || name + 10 > bytes.length) return undefined;
    const end = name + 10 + u16(bytes, name + 8);
    if (end > bytes.length) return undefined;
    if (u16(bytes, name) === RecordType.OPT && name === at + 1) {
      const wanted = u16(bytes, name + 2);
      const udpSize = Math.min(udpSizeMax, Math.max(defaultSizeMax, wanted));
      return { udpSize, hasEdns: true, version: bytes[name + 5] ?? 0 };
    }
    at = end;
  }
  return { udpSize: defaultSizeMax, hasEdns: false, version: 0 };
}

/** Offset after a possibly compressed name; undefined when it is malformed. */
function skipName(bytes: Uint8Array, start: number): number | undefined {
  let at = start;
  for (;;) {
    const length = bytes[at];
    if (length === undefined || at - start > nameLengthMax) return undefined;
    if (length >= 0xc0) return at + 2;
    if (length > 63) return undefined;
    at += length + 1;
    if (length === 0) return at;
  }
}

export interface AddressRecord {
  readonly type: typeof RecordType.A | typeof RecordType.AAAA;
  /** 4 or 16 bytes. */
  readonly address: Uint8Array;
}
export interface PointerRecord {
  readonly type: typeof RecordType.PTR | typeof RecordType.CNAME;
  /** E.g. "1.web"; labels of 1..63 bytes. */
  readonly target: string;
}
interface ServiceRecord {
  readonly type: typeof RecordType.SRV;
  readonly target: string;
  readonly port: number;
}
export type AnswerRecord = AddressRecord | PointerRecord | ServiceRecord;

export interface Answer {
  readonly code: ResponseCode;
  /** Records for the name in the question; those after a CNAME record are for its target. */
  readonly records: readonly AnswerRecord[];
  /** Also applies to negative answers. */
  readonly ttlSeconds: number;
  /** The answer is authoritative, so that negative answers can be cached. */
  readonly isOwn: boolean;
  /** The target of its last CNAME record, if only other servers know it. */
  readonly next?: string;
}

export const failure = (code: ResponseCode): Answer => ({
  code,
  records: [],
  ttlSeconds: 0,
  isOwn: false,
});

const optLength = 11;

/**
 * Builds the answer to `query`, of at most `sizeMax` bytes. Records that do not fit are omitted; over UDP the answer is then
 * marked as truncated, and the client retries over TCP.
 */
export function writeAnswer(
  query: Query,
  answer: Answer,
  sizeMax: number,
  isUdp: boolean,
): Uint8Array {
  const writer = new AnswerWriter(sizeMax - (query.hasEdns ? optLength : 0));
  writer.bytes(new Uint8Array(headerLength));
  writer.bytes(query.question);
  let count = 0;
  for (const record of answer.records) {
    if (!writer.record(record, answer.ttlSeconds)) break;
    count++;
  }
  const isTruncated = count < answer.records.length && isUdp;
  const isNegative = answer.isOwn && answer.records.length === 0;
  const authorities = isNegative && writer.authority(answer.ttlSeconds) ? 1 : 0;
  if (query.hasEdns) writer.edns(answer.code);
  const message = writer.finished;
  const view = new DataView(message.buffer, message.byteOffset, message.length);
  view.setUint16(0, query.id);
  const flags =
    0x8000 |
    (answer.isOwn ? 0x0400 : 0) |
    (isTruncated ? 0x0200 : 0) |
    (query.isRecursionDesired ? 0x0100 : 0) |
    0x0080 |
    (answer.code & 15);
  view.setUint16(2, flags);
  view.setUint16(4, query.question.length > 0 ? 1 : 0);
  view.setUint16(6, count);
  view.setUint16(8, authorities);
  view.setUint16(10, query.hasEdns ? 1 : 0);
  return message;
}

class AnswerWriter {
  readonly #sizeMax: number;
  #bytes = new Uint8Array(512);
  #length = 0;
  /** Offset of the name that the next record is for: at first that of the question. */
  #ownerAt = headerLength;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get finished(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  bytes(more: Uint8Array): void {
    if (this.#length + more.length > this.#bytes.length) {
      const grown = new Uint8Array(2 * (this.#length + more.length));
      grown.set(this.#bytes);
      this.#bytes = grown;
    }
    this.#bytes.set(more, this.#length);
    this.#length += more.length;
  }

  /** False when the record does not fit. */
  record(record: AnswerRecord, ttlSeconds: number): boolean {
    const data = dataOf(record);
    if (!this.#record(record.type, ttlSeconds, data)) return false;
    if (record.type === RecordType.CNAME) this.#ownerAt = this.#length - data.length;
    return true;
  }

  /** SOA record for a negative answer (RFC 2308). */
  authority(ttlSeconds: number): boolean {
    const data = new Uint8Array(22);
    // Server and mailbox: the root, one byte each; serial, refresh, retry, expire, minimum.
    const view = new DataView(data.buffer);
    view.setUint32(2, 1);
    for (const at of [6, 10, 14, 18]) view.setUint32(at, ttlSeconds);
    return this.#record(RecordType.SOA, ttlSeconds, data);
  }

  edns(code: ResponseCode): void {
    const data = new Uint8Array(optLength);
    const view = new DataView(data.buffer);
    view.setUint16(1, RecordType.OPT);
    view.setUint16(3, udpSizeMax);
    view.setUint8(5, code >> 4);
    this.bytes(data);
  }

  #record(type: number, ttlSeconds: number, data: Uint8Array): boolean {
    if (this.#length + headerLength + data.length > this.#sizeMax) return false;
    const head = new Uint8Array(12);
    const view = new DataView(head.buffer);
    view.setUint16(0, 0xc000 | this.#ownerAt);
    view.setUint16(2, type);
    view.setUint16(4, classInternet);
    view.setUint32(6, ttlSeconds);
    view.setUint16(10, data.length);
    this.bytes(head);
    this.bytes(data);
    return true;
  }
}

function dataOf(record: AnswerRecord): Uint8Array {
  if ('address' in record) return record.address;
  if (record.type !== RecordType.SRV) return nameBytes(record.target);
  // Priority 0 and weight 1 for all.
  const head = Buffer.of(0, 0, 0, 1, record.port >> 8, record.port & 255);
  return Buffer.concat([head, nameBytes(record.target)]);
}

/** A recursive query, with the id 0. */
export function writeQuery(name: string, type: number): Uint8Array {
  const header = Buffer.of(0, 0, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0);
  return Buffer.concat([header, nameBytes(name), Buffer.of(0, type, 0, classInternet)]);
}

export const isTruncatedAnswer = (bytes: Uint8Array): boolean => (u16(bytes, 2) & 0x0200) !== 0;

/** The addresses in another server's answer, up to its first malformed record. */
export function addressesIn(bytes: Uint8Array, type: AddressRecord['type']): AddressRecord[] {
  const records: AddressRecord[] = [];
  const size = type === RecordType.A ? 4 : 16;
  let at = (skipName(bytes, headerLength) ?? bytes.length) + 4;
  for (let left = u16(bytes, 6); left > 0; left--) {
    const head = skipName(bytes, at);
    if (head === undefined) break;
    at = head + 10 + u16(bytes, head + 8);
    if (at > bytes.length) break;
    if (u16(bytes, head) === type && at === head + 10 + size)
      records.push({ type, address: bytes.slice(head + 10, at) });
  }
  return records;
}

function nameBytes(name: string): Uint8Array {
  const parts = name.split('.').map((label) => Buffer.from(label, 'latin1').subarray(0, 63));
  return Buffer.concat([...parts.flatMap((part) => [Buffer.of(part.length), part]), Buffer.of(0)]);
}
