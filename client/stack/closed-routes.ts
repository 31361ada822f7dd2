/** A route can get another port without new tasks, and only new tasks have to listen before a deployment succeeds. */
import { sleep } from '#lib';
import { ControlService, PortState } from '#proto';
import type { RouteProbe, ServiceSpec } from '#proto';
import type { Connection } from '../connection.ts';
import type { WaitContext } from '../reconnect.ts';

/** A new port is unreachable until the node of the task has changed its rules. */
const attemptsMax = 5;
const pauseMs = 1_000;

async function probesOf(
  { clock, signal }: WaitContext,
  connection: Connection,
  ref: string,
): Promise<readonly RouteProbe[]> {
  const { service } = await connection.call(ControlService.getService, { ref }, { signal });
  const id = service?.id ?? '';
  const request = { serviceIds: [id] };
  for (let attempt = 1; ; attempt++) {
    const { probes } = await connection.call(ControlService.probeRoutes, request, { signal });
    const own = probes.filter(({ serviceId }) => serviceId === id);
    if (attempt === attemptsMax || own.every(({ state }) => state !== PortState.UNREACHABLE))
      return own;
    await sleep(clock, pauseMs, signal);
  }
}

export interface ClosedRoute {
  readonly service: string;
  /** E.g. "a.test does not answer, because nothing listens on port 81 in web". */
  readonly text: string;
}

/** The first route whose port tasks refuse, while none accepts it. A probe that fails proves nothing. */
export async function findClosedRoute(
  context: WaitContext,
  connection: Connection,
  services: readonly Pick<ServiceSpec, 'name' | 'routes'>[],
): Promise<ClosedRoute | undefined> {
  for (const { name, routes } of services) {
    const served = routes.filter(({ redirect }) => redirect === undefined);
    if (served.length === 0) continue;
    const probes = await probesOf(context, connection, name).catch(() => []);
    for (const { host, path, targetPort } of served) {
      const states = probes.filter(({ port }) => port === targetPort).map(({ state }) => state);
      const text = `${host}${path} does not answer, because nothing listens on port ${targetPort} in ${name}`;
      if (states.includes(PortState.REFUSED) && !states.includes(PortState.OPEN))
        return { service: name, text };
    }
  }
  return undefined;
}
