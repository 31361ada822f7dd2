/** Repeats calls through a change of leader, and while a node reconnects, whenever that is safe. */
import { ClusterError, hasCode, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { ControlService, isNodeAway, isNodeNotReady } from '#proto';
import type { Connection } from './connection.ts';
import { isRefusal } from './failover.ts';
import { isNotReached, reconnectDelayMs } from './reconnect.ts';
import { isRepeatable, resultOfEarlier } from './repeatable.ts';

/** Enough for an election and for the agents to find the new leader. */
export const repeatMs: Ms = 15_000;

const controlPaths = new Set<string>(Object.values(ControlService).map(({ path }) => path));

/** `signal` ends the pauses. */
export function repeating(connection: Connection, clock: Clock, signal: AbortSignal): Connection {
  /** A daemon that was never reached is reported at once. */
  let wasReached = false;
  /** After a wait in vain, later calls fail at once, until one succeeds. */
  let isExhausted = false;

  const isInterrupted = (error: unknown): boolean =>
    hasCode(error, 'OUTCOME_UNKNOWN') ||
    isNodeAway(error) ||
    (wasReached && hasCode(error, 'UNAVAILABLE') && isNotReached(error));

  /** The attempts of one call. */
  function attemptsOf(path: string, request: unknown, own: AbortSignal | undefined) {
    const ended = own === undefined ? signal : AbortSignal.any([signal, own]);
    let giveUpAtMs: Ms | undefined;
    const attempts = {
      /** The first error after which the call may have had its effect. */
      doubt: undefined as unknown,
      /** Pauses and resolves with true if the call should be made again. */
      async goOn(error: unknown): Promise<boolean> {
        const hadNoEffect =
          isNodeNotReady(error) || (error instanceof ClusterError && isRefusal(error));
        if (!controlPaths.has(path) || ended.aborted) return false;
        if (!hadNoEffect && !(isInterrupted(error) && isRepeatable(path, request))) return false;
        if (!hadNoEffect) attempts.doubt ??= error;
        giveUpAtMs ??= clock.monotonic() + repeatMs;
        isExhausted ||= clock.monotonic() >= giveUpAtMs;
        if (isExhausted) return false;
        await sleep(clock, reconnectDelayMs, ended).catch(() => undefined);
        return !ended.aborted;
      },
    };
    return attempts;
  }

  function succeeded(path: string): void {
    wasReached = true;
    if (controlPaths.has(path)) isExhausted = false;
  }

  return {
    ...connection,
    async call(method, request, limits) {
      const attempts = attemptsOf(method.path, request, limits?.signal);
      for (;;) {
        try {
          const response = await connection.call(method, request, limits);
          succeeded(method.path);
          return response;
        } catch (error) {
          if (await attempts.goOn(error)) continue;
          if (attempts.doubt === undefined) throw error;
          const earlier = { path: method.path, request, doubt: attempts.doubt };
          return method.response.create(await resultOfEarlier(connection, earlier, error));
        }
      }
    },
    async *stream(method, request, own) {
      const attempts = attemptsOf(method.path, request, own);
      for (let hasBegun = false; ; ) {
        try {
          for await (const response of connection.stream(method, request, own)) {
            hasBegun = true;
            succeeded(method.path);
            yield response;
          }
          return;
        } catch (error) {
          if (hasBegun || !(await attempts.goOn(error))) throw error;
        }
      }
    },
  };
}
