/** The output of `service logs`: `web.1.x8q2@host2    | line`, one colour per task. Lines are bytes and are not decoded. */
import { styleText } from 'node:util';
import { shortId } from '#lib';
import { LogStream } from '#proto';
import type { LogChunk, Node, Task } from '#proto';
import { printable } from '../../output/safe-terminal.ts';

export interface LogFormat {
  readonly isRaw: boolean;
  readonly hasTimes: boolean;
  readonly hasNames: boolean;
  readonly hasTaskIds: boolean;
  readonly isTruncated: boolean;
  readonly hasColour: boolean;
}

const colours = ['cyan', 'yellow', 'green', 'magenta', 'blue', 'red'] as const;
/** Longer lines are split, which bounds the memory for a program that prints no newlines. */
const lineBytesMax = 16 << 20;

interface LongLine {
  readonly parts: Uint8Array[];
  lengthBytes: number;
}

/** Both are empty if the line continues in a later chunk. */
export interface PrintedLine {
  readonly out: Uint8Array;
  readonly err: Uint8Array;
}

const nothing = new Uint8Array(0);

export class LogPrinter {
  readonly #format: LogFormat;
  readonly #nodes = new Map<string, string>();
  readonly #tasks = new Map<string, Task>();
  readonly #colourOf = new Map<string, (typeof colours)[number]>();
  /** By task, container and stream, because chunks of different tasks are interleaved. */
  readonly #longLines = new Map<string, LongLine>();
  #prefixWidth = 0;

  constructor(format: LogFormat) {
    this.#format = format;
  }

  setNodes(nodes: readonly Node[]): void {
    for (const node of nodes) this.#nodes.set(node.id, node.description?.hostname || node.id);
  }

  setTasks(tasks: readonly Task[]): void {
    for (const task of tasks) this.#tasks.set(task.id, task);
  }

  /** False if the task was created after the last `setTasks`. */
  knows({ taskId, origin }: LogChunk): boolean {
    return taskId === '' || origin !== undefined || this.#tasks.has(taskId);
  }

  /** The output for a chunk, including the newline. */
  print(chunk: LogChunk): PrintedLine {
    if (chunk.error !== '') {
      const node = this.#nodes.get(chunk.nodeId) ?? chunk.nodeId;
      return { out: nothing, err: Buffer.from(printable(`tsctl: ${node}: ${chunk.error}\n`)) };
    }
    const bytes = this.#wholeLine(chunk);
    if (bytes === undefined) return { out: nothing, err: nothing };
    const time = this.#format.hasTimes ? `${new Date(chunk.atMs).toISOString()} ` : '';
    const end = this.#format.isRaw && chunk.hasNoNewline ? '' : '\n';
    const line = Buffer.concat([
      Buffer.from(`${time}${this.#prefix(chunk)}`),
      bytes,
      Buffer.from(end),
    ]);
    return chunk.stream === LogStream.STDERR
      ? { out: nothing, err: line }
      : { out: line, err: nothing };
  }

  /** The line that ends with this chunk; undefined if it continues. */
  #wholeLine({
    taskId,
    containerName,
    stream,
    line,
    isContinued,
  }: LogChunk): Uint8Array | undefined {
    const key = `${taskId}/${containerName}/${stream}`;
    const long = this.#longLines.get(key) ?? { parts: [], lengthBytes: 0 };
    if (!isContinued && long.lengthBytes === 0) return line;
    long.parts.push(line);
    long.lengthBytes += line.length;
    if (isContinued && long.lengthBytes < lineBytesMax) {
      this.#longLines.set(key, long);
      return undefined;
    }
    this.#longLines.delete(key);
    return Buffer.concat(long.parts);
  }

  #prefix(chunk: LogChunk): string {
    if (this.#format.isRaw) return '';
    const name = this.#taskName(chunk);
    this.#prefixWidth = Math.max(this.#prefixWidth, name.length);
    const padded = name.padEnd(this.#prefixWidth);
    return `${this.#coloured(chunk.taskId, padded)} | `;
  }

  #taskName(chunk: LogChunk): string {
    const { hasNames, hasTaskIds, isTruncated } = this.#format;
    const id = isTruncated ? shortId(chunk.taskId) : chunk.taskId;
    const task = this.#tasks.get(chunk.taskId);
    const node = hasNames ? (this.#nodes.get(chunk.nodeId) ?? chunk.nodeId) : chunk.nodeId;
    const known = task ?? chunk.origin;
    if (!hasNames || known === undefined) return `${id}@${node}`;
    const place = known.slot > 0 ? String(known.slot) : shortId(task?.nodeId ?? chunk.nodeId);
    const isOneOfSeveral =
      chunk.origin?.hasSeveralContainers ?? (task?.spec?.containers.length ?? 1) > 1;
    const several = isOneOfSeveral ? `/${chunk.containerName}` : '';
    return `${known.serviceName}.${place}${hasTaskIds ? `.${id}` : ''}${several}@${node}`;
  }

  #coloured(taskId: string, text: string): string {
    if (!this.#format.hasColour) return text;
    let colour = this.#colourOf.get(taskId);
    if (colour === undefined) {
      colour = colours[this.#colourOf.size % colours.length] ?? 'cyan';
      this.#colourOf.set(taskId, colour);
    }
    return styleText(colour, text, { validateStream: false });
  }
}
