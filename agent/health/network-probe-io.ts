/** Checks ports from a task's network namespace. */
import type { Duplex } from 'node:stream';
import { ClusterError, hasCode } from '#lib';
import { checkGrpc } from './grpc-probe-io.ts';
import { checkHttp, statusLength } from './http-probe-io.ts';
import type { HttpResult } from './http-probe-io.ts';
import type { NetworkTest, OpenNetworkProbe } from './probes.ts';
import { Relay } from './relay-io.ts';

const requestsMax = 10;

export const openNetworkProbe: OpenNetworkProbe = (namespacePath, address) => {
  let relay: Relay | undefined;
  /** Ends the check in progress. */
  let interrupt: ((reason: ClusterError) => void) | undefined;
  const stop = (reason: ClusterError): void => {
    relay?.kill();
    relay = undefined;
    interrupt?.(reason);
  };
  const start = (): Relay => {
    const started: Relay = new Relay(namespacePath, address, (reason) => {
      if (relay === started) stop(reason);
    });
    return started;
  };
  return {
    async check(first, timeoutMs, usesTaskAddress = false) {
      const isOwnOnly = usesTaskAddress && address !== '';
      const { promise: interrupted, reject } = Promise.withResolvers<never>();
      interrupt = reject;
      const current = (relay ??= start());
      // The relay is replaced, because it may be stuck in connecting.
      const timer = setTimeout(
        () => stop(new ClusterError('DEADLINE_EXCEEDED', `no result after ${timeoutMs / 1_000} s`)),
        timeoutMs,
      );
      let connection: Duplex | undefined;
      try {
        let test = first;
        for (let count = 0; count < requestsMax; count++) {
          const peekLength = test.kind === 'http' && !test.isHttps ? statusLength : 0;
          connection?.destroy();
          const connecting = current.connect(test.port, peekLength, isOwnOnly);
          connection = await Promise.race([connecting, interrupted]);
          if (connection === undefined)
            return `nothing accepts connections on port ${test.port}${isOwnOnly ? ` of ${address}` : ''}`;
          const asking = ask(connection, test, isOwnOnly ? address : undefined);
          const answer = await Promise.race([asking, interrupted]);
          if (typeof answer !== 'object') return answer;
          test = answer;
        }
        return `stopped after ${requestsMax} redirects`;
      } catch (error) {
        // With a missing tool, the user must see why the task never becomes healthy.
        if (hasCode(error, 'DEADLINE_EXCEEDED') || hasCode(error, 'FAILED_PRECONDITION'))
          return error.message;
        throw error;
      } finally {
        clearTimeout(timer);
        interrupt = undefined;
        connection?.destroy();
      }
    },
    close: () => stop(new ClusterError('CANCELLED', 'the check was cancelled')),
  };
};

async function ask(
  connection: Duplex,
  test: NetworkTest,
  host: string | undefined,
): Promise<HttpResult> {
  if (test.kind === 'tcp') return undefined;
  return await (test.kind === 'http'
    ? checkHttp(connection, test, host)
    : checkGrpc(connection, test));
}
