/** Waits until a service has converged, and reports its progress. */
import { ClusterError, messageOf, sleep } from '#lib';
import type { Service } from '#proto';
import type { Connection } from '../connection.ts';
import { isTransient } from '../reconnect.ts';
import { Convergence } from './convergence.ts';
import { listNodes } from '../lists.ts';
import { feedModel } from './feed.ts';
import type { Feed } from './feed.ts';
import type { ConvergenceView } from './outcome.ts';
import { withTimeout } from '../timeout.ts';
import type { WaitContext } from '../reconnect.ts';

/** A service has converged if it does not change for this long. */
const stableMs = 2_000;
/** Minimum time between two reports. */
const reportPeriodMs = 100;
const nodesPeriodMs = 1_000;

export interface FollowOptions {
  /** The requested change is a rollback, so a completed rollback is not a failure. */
  readonly isRollback?: boolean;
  /** The service after the change. */
  readonly changed?: Service;
  /** The change was a request to run a job. */
  readonly isTriggered?: boolean;
  /** Infinity = no timeout. */
  readonly timeoutMs: number;
}

/** `leftMs`: remaining time to verify that the tasks are stable; undefined while not all are running. */
export type OnProgress = (view: ConvergenceView, leftMs: number | undefined) => void;

/**
 * Returns the final view. Rejects with FAILED_PRECONDITION if the service cannot converge, because the update was paused or rolled back, or
 * failed tasks are not restarted; with NOT_FOUND if it was removed.
 */
export async function awaitConvergence(
  context: WaitContext,
  connection: Connection,
  serviceId: string,
  options: FollowOptions,
  onProgress: OnProgress,
): Promise<ConvergenceView> {
  const { isRollback = false, isTriggered = false, changed } = options;
  const model = new Convergence(serviceId, { isRollback, isTriggered, changed });
  const feed: Feed = { changes: 0, error: undefined };
  const stop = new AbortController();
  const signal = AbortSignal.any([stop.signal, context.signal]);
  const feeding = feedModel(context, connection, serviceId, model, feed, signal);
  try {
    return await withTimeout(
      context,
      options.timeoutMs,
      (late) => waitUntilStable(context, connection, model, feed, onProgress, late),
      () => unfinished(model.view()),
    );
  } finally {
    stop.abort();
    await feeding;
  }
}

async function waitUntilStable(
  context: WaitContext,
  connection: Connection,
  model: Convergence,
  feed: Feed,
  onProgress: OnProgress,
  signal: AbortSignal,
): Promise<ConvergenceView> {
  let settledAtMs: number | undefined;
  for (;;) {
    if (feed.error !== undefined) throw failed(model, feed.error);
    const view = model.view();
    if (feed.changes > 0) {
      if (!view.exists) throw new ClusterError('NOT_FOUND', 'the service was removed');
      const nowMs = context.clock.monotonic();
      const isStill = view.isSettled || view.failure !== undefined;
      settledAtMs = isStill ? (settledAtMs ?? nowMs) : undefined;
      const neededMs = view.endText === undefined ? stableMs : 0;
      const leftMs = settledAtMs === undefined ? neededMs : neededMs - (nowMs - settledAtMs);
      onProgress(view, settledAtMs === undefined || !view.isSettled ? undefined : leftMs);
      if (settledAtMs !== undefined && leftMs <= 0) {
        if (view.failure !== undefined) {
          const what = view.endText === undefined ? 'service not converged' : 'job not completed';
          throw new ClusterError('FAILED_PRECONDITION', `${what}: ${view.failure}`);
        }
        return view;
      }
    }
    await sleep(context.clock, model.awaitsNodes() ? nodesPeriodMs : reportPeriodMs, signal);
    // The watch of a service has no nodes. The feed reports errors of the connection.
    if (model.awaitsNodes())
      await listNodes(connection, { signal }).then(
        (nodes) => model.setNodes(nodes),
        () => undefined,
      );
  }
}

/** Progress at a timeout, with the first known reason. */
function unfinished({ done, desired, places, endText }: ConvergenceView): string {
  const open = places.filter((place) => !place.isDone);
  const first = open.find(({ error }) => error !== '') ?? open[0];
  const why = first === undefined ? '' : `: ${first.label} ${first.error || first.state}`;
  return `${done} out of ${desired} tasks ${endText === undefined ? 'running' : 'complete'}${why}`;
}

function failed(model: Convergence, error: unknown): unknown {
  if (error instanceof ClusterError && error.code === 'NOT_FOUND' && !model.view().exists)
    return new ClusterError('NOT_FOUND', 'the service was removed', { cause: error });
  if (isTransient(error))
    return new ClusterError(
      'UNAVAILABLE',
      `${messageOf(error)}. The operation continues in the background: see 'tsctl service ps SERVICE'`,
      { cause: error },
    );
  return error instanceof ClusterError ? error : new ClusterError('INTERNAL', messageOf(error));
}
