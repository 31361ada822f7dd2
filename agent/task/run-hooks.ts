/** Runs lifecycle hooks (`post_start` and `pre_stop`) sequentially. */
import { hasCode, messageOf } from '#lib';
import type { Ms } from '#lib';
import type { LifecycleHook } from '#proto';
import { stopPolicy } from './container-labels.ts';
import type { HostStep } from './steps.ts';
import type { TaskHost } from './task-host.ts';
import type { TaskRecord } from './task-record.ts';
import { containerId, containersOf } from './task-spec.ts';
import type { TaskContainer } from './task-spec.ts';

/** Time limit for all `post_start` commands of a container. */
export const postStartMs: Ms = 600_000;
/** Maximum characters of a command's output to keep. */
const outputMax = 800;

/** If a command fails, the task fails; or only the container, if they are restarted one by one. */
export async function runPostStart(
  host: TaskHost,
  record: TaskRecord,
  { name }: TaskContainer,
  signal: AbortSignal,
): Promise<void> {
  const hooks = resolved(record, name)?.spec.postStart ?? [];
  const id = containerId(record.task.id, name);
  const error = await runHooks(host, { id, key: 'post-start', hooks }, postStartMs, signal);
  record.postStarted.add(name);
  if (error === undefined) return;
  if (record.task.spec?.containerRestart === undefined) record.hookError = `post_start ${error}`;
  else record.failedHooks.set(name, `post_start ${error}`);
}

/** The stop continues whether they succeed or not. They count towards the container's grace period. */
export async function runPreStop(
  host: TaskHost,
  record: TaskRecord,
  { containers, isSingle }: Extract<HostStep, { readonly kind: 'pre-stop' }>,
  signal: AbortSignal,
): Promise<void> {
  const tookMs = isSingle
    ? record.singleStops.preStopMs
    : (record.preStopMs = new Map<string, Ms>());
  const beganMs = host.clock.monotonic();
  const errors = await Promise.all(
    containers.map(async ({ name }) => {
      const spec = resolved(record, name)?.spec;
      const id = containerId(record.task.id, name);
      const { graceMs } = stopPolicy(spec, undefined);
      const hooks = spec?.preStop ?? [];
      const run = runHooks(host, { id, key: 'pre-stop', hooks }, graceMs, signal);
      const error = await run.catch(messageOf);
      tookMs.set(name, host.clock.monotonic() - beganMs);
      return error;
    }),
  );
  const error = errors.find((one) => one !== undefined);
  if (error !== undefined && !isSingle) record.hookError = `pre_stop ${error}`;
}

const resolved = ({ resolvedTask }: TaskRecord, name: string): TaskContainer | undefined =>
  containersOf(resolvedTask).find((one) => one.name === name);

interface Commands {
  /** The container id. */
  readonly id: string;
  /** Each command runs once, even if the agent restarts. */
  readonly key: string;
  readonly hooks: readonly LifecycleHook[];
}

/** The error of the first hook that failed; undefined if none did, or if the container has exited. */
async function runHooks(
  { runtime, clock }: TaskHost,
  { id, key, hooks }: Commands,
  withinMs: Ms,
  signal: AbortSignal,
): Promise<string | undefined> {
  const untilMs = clock.monotonic() + withinMs;
  for (const [at, { command: args, user, workingDirectory, env }] of hooks.entries()) {
    const timeoutMs = untilMs - clock.monotonic();
    const text = `'${args.join(' ').slice(0, outputMax)}'`;
    const late = `${text}: not done after ${Math.ceil(withinMs / 1_000)} s`;
    if (timeoutMs <= 0) return late;
    const process = { user, workingDirectory, env };
    const limits = { timeoutMs, outputBytesMax: outputMax };
    const request = { key: `${key}-${at}`, args, process, ...limits };
    try {
      const { exitCode, output } = await runtime.exec(id, request, signal);
      if (exitCode === undefined) return late;
      if (exitCode !== 0) return `${text}: exit code ${exitCode}: ${output}`;
    } catch (error) {
      if (hasCode(error, 'NOT_FOUND')) return undefined;
      if (hasCode(error, 'RUNTIME_ERROR') || hasCode(error, 'INVALID_ARGUMENT'))
        return `${text}: ${messageOf(error)}`;
      throw error;
    }
  }
  return undefined;
}
