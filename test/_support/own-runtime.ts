/** A private containerd with the adapter and the busybox image. */
import { existsSync, readdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { TestFn } from 'ava';
import { silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { systemRandom } from '#lib/random-io';
import type { ContainerPlan, ContainerState } from '#agent';
import { createContainerdRuntime } from '#agent/runtime/containerd/index';
import type { CreateRuntimeOptions, RunningRuntime } from '#agent/runtime/containerd/index';
import { LogOptions, LogStream } from '#proto';
import { emptyPlan } from '#test/_support/container-plan';
import { poll } from '#test/_support/poll';
import { variant } from '#test/_support/own-namespaces';
import { startContainerd } from '#test/_support/private-containerd';
import type { PrivateContainerd } from '#test/_support/private-containerd';
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage, ociArchive } from '../../scripts/image-archive.ts';

let instanceNumber = 0;
export const noAbort = new AbortController().signal;

export class OwnRuntime {
  readonly containerd: PrivateContainerd;
  readonly cgroupParent = `/tessera-test-${process.pid}-${++instanceNumber}`;
  readonly #running: RunningRuntime[] = [];

  constructor(containerd: PrivateContainerd) {
    this.containerd = containerd;
  }

  static async open(): Promise<OwnRuntime> {
    const own = new OwnRuntime(await startContainerd());
    const { runtime } = await own.agent();
    const archive = await ociArchive([await buildImage(busyboxImage(['busybox:latest']))]);
    await runtime.images.load(Readable.from([archive]), '', noAbort);
    return own;
  }

  get dataDir(): string {
    return join(this.containerd.folder, 'data');
  }

  /**
   * The adapter of a newly started agent. It removes snapshots without a container, so no other agent may be in the middle
   * of a `create`.
   */
  async agent(options: Partial<CreateRuntimeOptions> = {}): Promise<RunningRuntime> {
    const running = await createContainerdRuntime(
      {
        socketPath: this.containerd.socketPath,
        dataDir: this.dataDir,
        cgroupParent: this.cgroupParent,
        ociRuntime: variant(),
        clock: systemClock(),
        random: systemRandom(),
        log: silentLogger,
        metrics: silentMetrics,
        ...options,
      },
      noAbort,
    );
    this.#running.push(running);
    return running;
  }

  async close(): Promise<void> {
    for (const running of this.#running) await running.stop();
    await this.containerd.stop();
    removeCgroups(this.cgroupParent);
  }
}

/** One containerd with one agent for all tests of a file, closed after them. If it cannot be opened, all tests that use it fail. */
export function commonAgent(test: TestFn): {
  readonly opened: Promise<OwnRuntime>;
  readonly agentOpened: Promise<RunningRuntime>;
} {
  const opened = OwnRuntime.open();
  const agentOpened = opened.then((own) => own.agent());
  // Not awaited before the first test: avoids an unhandled rejection.
  agentOpened.catch(() => undefined);
  test.after.always(async () => {
    await (await opened).close();
  });
  return { opened, agentOpened };
}

function removeCgroups(parent: string): void {
  for (const controller of ['', ...readdirSync('/sys/fs/cgroup')]) {
    const group = join('/sys/fs/cgroup', controller, parent);
    if (!existsSync(group)) continue;
    for (const entry of readdirSync(group, { withFileTypes: true }))
      if (entry.isDirectory()) rmdirSync(join(group, entry.name));
    rmdirSync(group);
  }
}

let taskNumber = 0;

/** A plan that runs `script` with sh. */
export function shellPlan(script: string, init: Partial<ContainerPlan> = {}): ContainerPlan {
  const taskId = init.taskId ?? `task${process.pid}x${++taskNumber}`;
  const containerName = init.containerName ?? 'main';
  return {
    ...emptyPlan,
    id: `${taskId}.${containerName}`,
    taskId,
    containerName,
    image: 'busybox:latest',
    args: ['sh', '-c', script],
    env: ['PATH=/bin'],
    ...init,
  };
}

export async function stateOf(
  { runtime }: RunningRuntime,
  id: string,
): Promise<ContainerState | undefined> {
  return (await runtime.list(noAbort)).find((state) => state.id === id);
}

export async function linesOf(
  { runtime }: RunningRuntime,
  id: string,
  options: Partial<LogOptions> = {},
): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const { line, stream } of runtime.logs(id, LogOptions.create(options), noAbort))
    found.push(`${stream === LogStream.STDERR ? '!' : ''}${Buffer.from(line).toString()}`);
  return found;
}

/** Runs a container to completion and removes it; returns output and exit code. */
export async function runToEnd(
  running: RunningRuntime,
  plan: ContainerPlan,
): Promise<{
  readonly lines: readonly string[];
  readonly exitCode: number | undefined;
  readonly state: ContainerState;
}> {
  await running.runtime.create(plan, noAbort);
  await running.runtime.start(plan.id, noAbort);
  const state = await poll(`exit of ${plan.id}`, async () => {
    const seen = await stateOf(running, plan.id);
    return seen?.phase === 'exited' ? seen : undefined;
  });
  await running.runtime.remove(plan.id, noAbort);
  const lines = await linesOf(running, plan.id);
  await running.runtime.removeLogs(plan.id);
  return { lines, exitCode: state.exitCode, state };
}
