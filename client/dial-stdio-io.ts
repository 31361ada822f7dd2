/** The far end of an ssh:// connection: passes bytes between standard input and output and the daemon's socket. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { ClusterError, messageOf } from '#lib';
import { adviceOn } from './client-io.ts';
import { dialGreeting } from './ssh-command.ts';

/**
 * Resolves when either side has closed. UNAVAILABLE if the socket cannot be opened. Docker's clients get no greeting, and
 * go on reading after the end of their input.
 */
export async function dialStdio(
  path: string,
  signal: AbortSignal,
  isDocker = false,
): Promise<void> {
  const socket = connect({ path });
  try {
    await once(socket, 'connect', { signal });
  } catch (error) {
    socket.destroy();
    const advice = adviceOn({ host: `unix://${path}` }, messageOf(error));
    throw new ClusterError('UNAVAILABLE', `cannot reach tesserad at ${path}: ${advice}`, {
      cause: error,
    });
  }
  const closed = new Promise((resolve) => void socket.once('close', resolve));
  const close = (): void => void socket.destroy();
  socket.on('error', close);
  signal.addEventListener('abort', close, { once: true });
  if (!isDocker) process.stdout.write(dialGreeting);
  socket.pipe(process.stdout, { end: false });
  // HTTP/2 has no half-closed connections: the end of the input means that the client is gone.
  if (!isDocker) process.stdin.on('end', close);
  process.stdin.on('error', close).pipe(socket, { end: isDocker });
  await closed;
  process.stdin.destroy();
}
