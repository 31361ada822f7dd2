/** The last lines of a failed task's output. */
import { ControlService, LogOptions } from '#proto';
import type { Connection } from '../connection.ts';
import { taskName } from '../lists.ts';
import type { WaitContext } from '../reconnect.ts';

const linesMax = 10;
const deadlineMs = 5_000;
const lineLengthMax = 500;

/** Without colours, which would remain as "[31m", and with spaces for other control characters. */
const plainText = (line: Uint8Array): string =>
  new TextDecoder()
    .decode(line)
    .replace(/\p{Cc}\[[\d;]*m/gu, '')
    .replace(/\p{Cc}/gu, ' ');

/** Empty if there are none or they cannot be read: the task may have printed nothing, or its node may be down. */
export async function lastOutput(
  context: WaitContext,
  connection: Connection,
  taskId: string,
): Promise<readonly string[]> {
  const late = new AbortController();
  const timer = context.clock.after(deadlineMs, () => late.abort());
  const signal = AbortSignal.any([late.signal, context.signal]);
  const lines: string[] = [];
  try {
    const { task } = await connection.call(ControlService.getTask, { ref: taskId }, { signal });
    const options = LogOptions.create({ tail: linesMax });
    const request = { ref: taskId, options };
    for await (const chunk of connection.stream(ControlService.serviceLogs, request, signal))
      if (chunk.error === '') lines.push(plainText(chunk.line));
    const shown = lines.slice(-linesMax).map((line) => `  ${line.slice(0, lineLengthMax)}`);
    const name = task === undefined ? taskId : taskName(task);
    return shown.length === 0 ? [] : [`Last output of ${name}:`, ...shown];
  } catch {
    return [];
  } finally {
    timer.cancel();
  }
}
