/** The manager's end of the connections that nodes relay from their tasks' sockets: see `taskSocketProtocol`. */
import type { Socket } from 'node:net';
import type { Clock, Logger, Ms } from '#lib';
import type { Authenticator } from '#manager';
import type { Caller } from '#proto';

/** Leaves most of the port's connections to agents and users. */
const connectionCountMax = 4_000;
const helloDeadlineMs: Ms = 5_000;
const keepAliveMs: Ms = 15_000;

/** Resolves to the function that serves Docker's API on a connection. `identify` is called for each request. */
export type LoadTaskApi = () => Promise<
  (
    socket: Socket,
    identify: () => Promise<{ caller: Extract<Caller, { kind: 'task' }>; address: string }>,
  ) => void
>;

export interface TaskConnectionsOptions {
  readonly authenticator: Pick<Authenticator, 'authenticateTask'>;
  readonly loadTaskApi?: LoadTaskApi | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

/** The result takes a connection of the node `nodeId`, which its certificate has proven. */
export function taskConnections({
  authenticator,
  loadTaskApi,
  clock,
  log,
}: TaskConnectionsOptions) {
  let count = 0;
  return (socket: Socket, nodeId: string): void => {
    if (loadTaskApi === undefined || count >= connectionCountMax) return void socket.destroy();
    count++;
    const late = clock.after(helloDeadlineMs, () => socket.destroy());
    socket.once('close', () => {
      count--;
      late.cancel();
    });
    socket.allowHalfOpen = true;
    socket.setNoDelay(true).setKeepAlive(true, keepAliveMs);
    const address = `${socket.remoteAddress}:${socket.remotePort}`;
    const begin = async (taskId: string): Promise<void> => {
      if (!/^[0-9a-z]{25}$/.test(taskId)) return void socket.destroy();
      const serve = await loadTaskApi();
      if (socket.destroyed) return;
      late.cancel();
      const caller = { kind: 'task', taskId, nodeId } as const;
      socket.write('\n');
      serve(socket, async () => ({
        caller: await authenticator.authenticateTask(caller),
        address,
      }));
    };
    socket.once('data', (hello: Buffer) => {
      socket.pause();
      begin(hello.toString('latin1')).catch((error: unknown) => {
        log.error("cannot serve Docker's API", { err: error });
        socket.destroy();
      });
    });
  };
}
