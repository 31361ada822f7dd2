import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

/** Below the ephemeral port range (32768 and up), so that no connection takes the port in the meantime. */
const first = 12_000;
const last = 29_999;
const given = new Set<number>();

/** A currently free port of 127.0.0.1; never returned twice in this process. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(first, last + 1);
    if (given.has(port)) continue;
    given.add(port);
    if (await isFree(port)) return port;
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(false) : reject(error),
    );
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
