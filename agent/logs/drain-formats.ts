/** The messages that drains receive. Pure. */
import { LogStream } from '#proto';
import type { LogOrigin } from '#proto';
import type { LogRecord } from '../runtime/log-port.ts';

export interface ShippedLine extends LogRecord {
  /** The node's host name. */
  readonly node: string;
  readonly taskId: string;
  readonly containerName: string;
  /** Undefined if the node does not know the task. */
  readonly origin: LogOrigin | undefined;
  /** Rises from line to line within one stream of a container. */
  readonly position: number;
}

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
// oxlint-disable-next-line no-restricted-globals -- It formats a given time, and reads no clock.
const timeText = (atMs: number): string => new Date(atMs).toISOString();
const streamName = (stream: LogStream): string =>
  stream === LogStream.STDERR ? 'stderr' : 'stdout';

/** One JSON object, without a newline. Bytes that are not UTF-8 become U+FFFD. */
export function jsonLine(line: ShippedLine): string {
  const { origin } = line;
  return JSON.stringify({
    time: timeText(line.atMs),
    message: decoder.decode(line.line),
    stream: streamName(line.stream),
    service: origin?.serviceName,
    service_id: origin?.serviceId,
    stack: origin?.stack || undefined,
    slot: origin?.slot || undefined,
    task_id: line.taskId,
    container: line.containerName,
    node: line.node,
    partial: line.isContinued || undefined,
  });
}

/**
 * The body for Loki's push API. Each stream of a container is a stream of Loki, which accepts old lines only in about
 * their order. Loki also sorts by time and drops a line that repeats with the same time, so the position is in the
 * nanoseconds.
 */
export function lokiPush(lines: readonly ShippedLine[]): string {
  const byStream = Map.groupBy(lines, (one) => `${one.taskId} ${one.containerName} ${one.stream}`);
  const labelsOf = ({ origin, taskId, containerName, stream, node }: ShippedLine) => ({
    service_name: origin?.serviceName || undefined,
    stack: origin?.stack || undefined,
    task_id: taskId,
    container: containerName,
    stream: streamName(stream),
    node,
  });
  const streams = [...byStream.values()].map((own) => ({
    stream: own[0] && labelsOf(own[0]),
    values: own.map(({ atMs, position, line }) => [
      `${Math.trunc(atMs)}${String(position % 1e6).padStart(6, '0')}`,
      decoder.decode(line),
    ]),
  }));
  return JSON.stringify({ streams });
}

/** The facility `daemon` with the severities `err` and `info`, as in docker's syslog driver. */
const priorityOf = (stream: LogStream): number => 3 * 8 + (stream === LogStream.STDERR ? 3 : 6);

/** Header fields are printable ASCII without spaces. */
const field = (text: string | undefined, lengthMax: number): string =>
  text?.slice(0, lengthMax).replace(/[^!-~]/g, '_') || '-';

const encoder = new TextEncoder();
/** With its framing, a message stays below the 65,536 bytes at which syslog-ng hangs up and loses all that follows. */
const message = new Uint8Array(65_000);

/**
 * Messages of RFC 5424: one, unless the line is too long. Control characters become spaces, so that a receiver that splits at them cannot take the rest of
 * a line for a message of its own.
 */
export function syslogMessages(line: ShippedLine): readonly string[] {
  const head = [
    `<${priorityOf(line.stream)}>1`,
    timeText(line.atMs),
    field(line.node, 255),
    field(line.origin?.serviceName, 48),
    field(line.taskId, 128),
    field(line.containerName, 32),
    '- ',
  ].join(' ');
  const messages: string[] = [];
  let rest = decoder.decode(line.line).replace(/(?!\t)\p{Cc}/gu, ' ');
  do {
    const { read } = encoder.encodeInto(rest, message.subarray(head.length));
    messages.push(head + rest.slice(0, read));
    rest = rest.slice(read);
  } while (rest !== '');
  return messages;
}
