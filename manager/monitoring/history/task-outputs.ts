/** The last output of failed tasks that one manager has: a file for each task. */
import { ClusterError } from '#lib';
import type { Clock } from '#lib';
import { LogChunk, TaskOutput } from '#proto';
import type { HistoryFiles } from './history-files.ts';
import {
  historyAgeMaxMs,
  outputBytesMax,
  outputsMax,
  outputsMin,
  outputsPerServiceMax,
} from './limits.ts';

/** Lines with their times and the names of their containers. */
const encodedBytesMax = 4 * outputBytesMax;
const namePattern = /^output\.(\d+)\.(\d+)\.([\w-]{1,64})\.([\w-]{1,64})\.([\w-]{1,64})$/;

/** The name is the index: a start reads no file. */
const nameOf = ({ atMs, slot, serviceId, nodeId, taskId }: TaskOutput): string =>
  ['output', atMs, slot, serviceId, nodeId, taskId].join('.');

const newestFirst = (a: TaskOutput, b: TaskOutput): number =>
  b.atMs - a.atMs || (a.taskId < b.taskId ? -1 : 1);

export class TaskOutputs {
  readonly #files: HistoryFiles;
  readonly #clock: Clock;
  /** By task id, without their chunks. */
  readonly #known = new Map<string, TaskOutput>();
  #countMax = outputsMax;

  constructor(files: HistoryFiles, clock: Clock) {
    this.#files = files;
    this.#clock = clock;
  }

  /** Once, before anything else. */
  load(names: readonly string[]): void {
    for (const name of names) {
      const [, atMs, slot, serviceId = '', nodeId = '', taskId] = namePattern.exec(name) ?? [];
      if (taskId === undefined) continue;
      const numbers = { atMs: Number(atMs), slot: Number(slot) };
      this.#known.set(taskId, TaskOutput.create({ ...numbers, serviceId, nodeId, taskId }));
    }
  }

  /** Without their chunks. */
  all(): readonly TaskOutput[] {
    return [...this.#known.values()];
  }

  /** Those of a service, oldest first, without their chunks. Their tasks and nodes may no longer exist. */
  of(serviceId: string): readonly TaskOutput[] {
    const own = this.all().filter((output) => output.serviceId === serviceId);
    return own.toSorted(newestFirst).toReversed();
  }

  /** Those of `offered` that are missing here, and that the limits would keep. */
  wanted(offered: readonly TaskOutput[]): readonly TaskOutput[] {
    const missing = offered.filter(({ taskId }) => !this.#known.has(taskId));
    if (missing.length === 0) return [];
    const kept = this.#kept([...this.#known.values(), ...missing]);
    return missing.filter((output) => kept.has(output));
  }

  /** undefined if there is none. A damaged one is forgotten, so that another manager can replace it. */
  async get(taskId: string): Promise<TaskOutput | undefined> {
    const known = this.#known.get(taskId);
    if (known === undefined) return undefined;
    const bytes = await this.#files.read(nameOf(known));
    if (bytes === undefined) await this.#remove(known);
    return bytes && TaskOutput.decode(bytes);
  }

  /** Oldest first; empty if there is none, or if `mayRead` refuses the stack of the task. */
  async lines(
    taskId: string,
    mayRead: (stack: string) => boolean = () => true,
  ): Promise<readonly LogChunk[]> {
    const { chunks = [], nodeId = '', stack = '' } = (await this.get(taskId)) ?? {};
    if (!mayRead(stack)) return [];
    return chunks.map((bytes) => ({ ...LogChunk.decode(bytes), taskId, nodeId }));
  }

  /** Durable when it resolves; does nothing if the task has one. */
  async put(output: TaskOutput): Promise<void> {
    const [name, bytes] = [nameOf(output), TaskOutput.encode(output)];
    if (!namePattern.test(name) || bytes.length > encodedBytesMax)
      throw new ClusterError('INVALID_ARGUMENT', 'the output has an invalid id, or is too large');
    if (this.#known.has(output.taskId)) return;
    await this.#files.write(name, bytes);
    this.#known.set(output.taskId, { ...output, chunks: [] });
    await this.prune();
  }

  async prune(): Promise<void> {
    this.#countMax = (await this.#files.room()) < 0 ? outputsMin : outputsMax;
    const all = this.all();
    const kept = this.#kept(all);
    for (const output of all) if (!kept.has(output)) await this.#remove(output);
  }

  async #remove(output: TaskOutput): Promise<void> {
    await this.#files.remove(nameOf(output));
    this.#known.delete(output.taskId);
  }

  /** The same on every manager, so that none fetches again what it has deleted. */
  #kept(outputs: readonly TaskOutput[]): ReadonlySet<TaskOutput> {
    const oldestMs = this.#clock.now() - historyAgeMaxMs;
    const recent = outputs.filter(({ atMs }) => atMs >= oldestMs).toSorted(newestFirst);
    const perService = [...Map.groupBy(recent, ({ serviceId }) => serviceId).values()];
    const kept = perService.flatMap((own) => own.slice(0, outputsPerServiceMax));
    return new Set(kept.toSorted(newestFirst).slice(0, this.#countMax));
  }
}
