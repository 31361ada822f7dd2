/**
 * The gateway inside `tsctl`, for one browser on this machine. Its calls take the connection of the command, so they reach
 * any cluster that `tsctl` reaches, and the managers see the same caller.
 */
import { timingSafeEqual } from 'node:crypto';
import type { Connection } from '#client/connection';
import { Gateway } from '#gateway';
import type { DashboardOptions } from '#gateway';
import { ClusterError, UsageError, deferred, newId, silentLogger, silentMetrics } from '#lib';
import type { Clock, Ms } from '#lib';
import { systemRandom } from '#lib/random-io';
import { ControlService, DeviceCredential, formatLoginCode, tokenOfLoginCode } from '#proto';
import type { CallContext, Method } from '#proto';

export const linkLifeMs: Ms = 10 * 60_000;
/** Shorter than the gateway's limit, so that the connection's own error is shown. */
const callDeadlineMs: Ms = 110_000;

export interface LocalDashboard {
  /** Logs one browser in. */
  readonly url: string;
  readonly port: number;
  /** Resolves when nobody can use the dashboard any more. */
  readonly ended: Promise<'logged out' | 'link expired'>;
  close(): Promise<void>;
}

function handlersOver(connection: Connection): DashboardOptions['control'] {
  const entries = Object.entries(ControlService).map(([name, method]) => {
    const any = method as Method<never, unknown, never, never>;
    const handler = (input: never, { signal }: CallContext): unknown => {
      if (method.requestStream) return connection.exchange(any, input, signal);
      if (method.responseStream) return connection.stream(any, input, signal);
      return connection.call(any, input, { signal, deadlineMs: callDeadlineMs });
    };
    return [name, handler];
  });
  return Object.fromEntries(entries) as DashboardOptions['control'];
}

function requireSame(given: string, held: string | undefined): void {
  const [a, b] = [Buffer.from(given), Buffer.from(held ?? '')];
  if (held !== undefined && a.length === b.length && timingSafeEqual(a, b)) return;
  throw new ClusterError(
    'UNAUTHENTICATED',
    "this link has expired or was already used: run 'tsctl dashboard' for a new one",
  );
}

/** `port`: 0 for any free one. */
export async function serveDashboard(
  connection: Connection,
  clock: Clock,
  port: number,
): Promise<LocalDashboard> {
  const random = systemRandom();
  const newCode = (): string =>
    formatLoginCode({ id: newId(random), secret: Buffer.from(random.bytes(32)).toString('hex') });
  const code = newCode();
  const tokens: { link: string | undefined; session: string | undefined } = {
    link: tokenOfLoginCode(code),
    session: undefined,
  };
  const ended = deferred<Awaited<LocalDashboard['ended']>>();
  const noProviders = (): Promise<never> =>
    Promise.reject(new ClusterError('UNIMPLEMENTED', "single sign-on needs the cluster's gateway"));
  const gateway = new Gateway({
    clock,
    random,
    log: silentLogger,
    metrics: silentMetrics,
    providers: () => [],
    authenticate: async (token) => {
      requireSame(token, tokens.session);
      return { kind: 'local' };
    },
    control: {
      ...handlersOver(connection),
      removeSessions: async () => {
        tokens.session = undefined;
        ended.resolve('logged out');
        return { count: 1 };
      },
    },
    logins: {
      acceptLoginLink: async ({ token }) => {
        requireSame(token, tokens.link);
        tokens.link = undefined;
        tokens.session = tokenOfLoginCode(newCode());
        return DeviceCredential.create({ token: tokens.session });
      },
      renewCredential: async () => DeviceCredential.create(),
      startBrowserLogin: noProviders,
      finishBrowserLogin: noProviders,
    },
  });
  await gateway.loadPage();
  const bound = await gateway.listen('127.0.0.1', port).catch((error: NodeJS.ErrnoException) => {
    const problem = error.code === 'EADDRINUSE' ? 'is in use' : `cannot be opened (${error.code})`;
    throw new UsageError(`port ${port} ${problem}: choose another one with --port`);
  });
  const expiry = clock.after(linkLifeMs, () => {
    if (tokens.link !== undefined) ended.resolve('link expired');
    tokens.link = undefined;
  });
  return {
    url: `http://127.0.0.1:${bound}/#login=${code}`,
    port: bound,
    ended: ended.promise,
    close() {
      expiry.cancel();
      // Time for the answer to a logout.
      return gateway.close(tokens.session === undefined ? 500 : 0);
    },
  };
}
