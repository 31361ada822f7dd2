/** Descriptions of a host whose disk or runtime is slow. */
import test from 'ava';
import { NodeDescription, VolumeReport } from '#proto';
import { AgentWorld } from '#test/_support/agent-world';

/** After its first session, the listings of this agent end when the test says so. */
async function withHeldListings() {
  const world = new AgentWorld();
  await world.begin();
  const listings: PromiseWithResolvers<VolumeReport>[] = [];
  world.files.clusterVolumes.report = () => {
    const listing = Promise.withResolvers<VolumeReport>();
    listings.push(listing);
    return listing.promise;
  };
  const change = async (hostname: string, waitMs = 10): Promise<void> => {
    world.node = NodeDescription.create({ hostname });
    world.agent.describeNow();
    await world.clock.advance(waitMs);
  };
  const end = async (at: number, freeBytes: number): Promise<void> => {
    listings[at]?.resolve(VolumeReport.create({ freeBytes }));
    await world.clock.advance(10);
  };
  return { world, listings, change, end, last: () => world.manager.descriptions.at(-1) };
}

test('changes during a description start one more after it', async (t) => {
  const { listings, change, end, last } = await withHeldListings();
  for (const hostname of ['a', 'b', 'c']) await change(hostname);
  t.is(listings.length, 1);
  await end(0, 1);
  t.is(listings.length, 2);
  await end(1, 2);
  t.is(listings.length, 2);
  t.like(last(), { hostname: 'c', volumeReport: { freeBytes: 2 } });
});

test('a slow listing keeps the last report, delays no later change, and is sent when it ends', async (t) => {
  const { listings, change, end, last } = await withHeldListings();
  await change('a');
  await end(0, 1);
  await change('b', 11_000);
  t.like(last(), { hostname: 'b', volumeReport: { freeBytes: 1 } });
  await change('c');
  t.like(last(), { hostname: 'c', volumeReport: { freeBytes: 1 } });
  t.is(listings.length, 2);
  await end(1, 2);
  t.is(last()?.volumeReport?.freeBytes, 2);
  t.is(listings.length, 3, 'the late listing may have missed the last change');
});

test('the report is withdrawn while a listing hangs, and after one has failed', async (t) => {
  const { world, listings, change, end, last } = await withHeldListings();
  await change('a', 90_000);
  t.like(last(), { hostname: 'a', volumeReport: undefined });
  t.is(listings.length, 1);
  await end(0, 1);
  t.is(last()?.volumeReport?.freeBytes, 1);
  listings[1]?.reject(new Error('I/O error'));
  await world.clock.advance(10);
  t.is(last()?.volumeReport, undefined);
});

test('an agent starts on a host where every description is late', async (t) => {
  const world = new AgentWorld();
  world.describe = () => world.clock.wait(15_000).then(() => world.node);
  await world.begin();
  t.true(world.agent.isConnected);
});
