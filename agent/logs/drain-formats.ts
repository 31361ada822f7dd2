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

/** The facility `daemon` with the severities `err` and `info`, as in docker's syslog driver. */
const priorityOf = (stream: LogStream): number => 3 * 8 + (stream === LogStream.STDERR ? 3 : 6);

/** Header fields are printable ASCII without spaces. */
const field = (text: string | undefined, lengthMax: number): string =>
  text?.slice(0, lengthMax).replace(/[^!-~]/g, '_') || '-';

/**
 * A message of RFC 5424. Control characters become spaces, so that a receiver that splits at them cannot take the rest of
 * a line for a message of its own.
 */
export function syslogMessage(line: ShippedLine): string {
  return [
    `<${priorityOf(line.stream)}>1`,
    timeText(line.atMs),
    field(line.node, 255),
    field(line.origin?.serviceName, 48),
    field(line.taskId, 128),
    field(line.containerName, 32),
    '-',
    decoder.decode(line.line).replace(/(?!\t)\p{Cc}/gu, ' '),
  ].join(' ');
}
