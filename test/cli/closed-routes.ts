/** A deployment whose route names a port on which its running tasks do not listen. */
import test from 'ava';
import { ControlService, ListStackRevisionsResponse, PortState, ProbeRoutesResponse } from '#proto';
import { RouteProbe, StackRevisionInfo, StackState, StackStatus } from '#proto';
import { tsctl } from '#test/_support/fake-cli';
import { aCheckout, aManager } from '#test/_support/stack-cli';

const { OPEN, REFUSED, UNREACHABLE } = PortState;
const file = 'services: {web: {image: web, x-tessera: {route: "http://a.test=81"}}}';

/** What each round of probes finds in the tasks; the last one repeats. */
const cases: readonly (readonly [string, readonly (readonly PortState[])[], number])[] = [
  ['fails if all tasks refuse the port', [[REFUSED, REFUSED]], 1],
  ['waits until the port can be reached', [[UNREACHABLE], [REFUSED]], 1],
  ['succeeds if a task accepts the port', [[REFUSED, OPEN]], 0],
  ['succeeds if nothing is known about the port', [[UNREACHABLE]], 0],
];
for (const [title, rounds, code] of cases)
  test(`a deployment ${title}`, async (t) => {
    const status = StackStatus.create({ state: StackState.DEPLOYED, finishedAtMs: 1 });
    const revisions = [StackRevisionInfo.create({ number: 1, status })];
    let round = 0;
    const daemon = (await aManager(6))
      .on(ControlService.watch, () => [])
      .on(ControlService.listStackRevisions, () => ListStackRevisionsResponse.create({ revisions }))
      .on(ControlService.probeRoutes, ({ serviceIds: [serviceId = ''] }) => {
        const states = rounds[Math.min(round++, rounds.length - 1)] ?? [];
        const probes = states.map((state) => RouteProbe.create({ serviceId, port: 81, state }));
        return ProbeRoutesResponse.create({ probes });
      });
    const checkout = await aCheckout(t, { 'compose.yaml': file });
    const run = await tsctl(daemon, ['stack', 'deploy', '--resolve-image', 'never', ...checkout]);
    t.is(run.code, code, run.err);
    t.is(run.err.includes('nothing listens on port 81 in shop_web'), code === 1);
  });
