/** A route can get another port without new tasks, and only new tasks have to listen before a deployment succeeds. */
import { ClusterError, sleep } from '#lib';
import { ControlService, PortState } from '#proto';
import type { RouteProbe, StackSpec } from '#proto';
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

/** FAILED_PRECONDITION if tasks refuse the port of a route and none accepts it. A probe that fails proves nothing. */
export async function requireOpenRoutes(
  context: WaitContext,
  connection: Connection,
  stack: StackSpec,
): Promise<void> {
  for (const { name, routes } of stack.services) {
    const served = routes.filter(({ redirect }) => redirect === undefined);
    if (served.length === 0) continue;
    const probes = await probesOf(context, connection, name).catch(() => []);
    for (const { host, path, targetPort } of served) {
      const states = probes.filter(({ port }) => port === targetPort).map(({ state }) => state);
      if (states.includes(PortState.REFUSED) && !states.includes(PortState.OPEN))
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `stack ${stack.name} is deployed, but ${host}${path} does not answer, because nothing listens on port ${targetPort} in ${name}: ` +
            "correct the route's port and deploy again",
        );
    }
  }
}
