import test from 'ava';
import { chooseSecondary, unfitMaxMs } from '#manager/volumes/mirror/choose-secondary';
import type { SecondaryChoice } from '#manager/volumes/mirror/choose-secondary';
import { Availability, NodeSpec, NodeState, NodeStatus, VolumeMirror } from '#proto';
import type { Node, Volume } from '#proto';
import { aNode } from '#test/_support/objects';
import { aSizedVolume, disk, gibibyte, reporting } from '#test/_support/sized-objects';

const nowMs = 10 * unfitMaxMs;

function host(
  id: string,
  freeGib: number,
  { zone = 'a', isDown = false, canMirror = true } = {},
): Node {
  const spec = NodeSpec.create({ availability: Availability.ACTIVE, labels: { zone } });
  const status = NodeStatus.create({ state: isDown ? NodeState.DOWN : NodeState.READY });
  return reporting(aNode(id, { spec, status }), [], { freeBytes: freeGib * gibibyte, canMirror });
}

const mirrored = (fields: Partial<VolumeMirror> = {}, id = 'v'): Volume =>
  aSizedVolume(
    { id, mirror: VolumeMirror.create({ sizeBytes: disk.sizeBytes, ...fields }) },
    { copies: 2 },
  );

function choose(volume: Volume, others: readonly Node[], group = [volume]): SecondaryChoice {
  const nodes = [host('n1', 500), ...others];
  return chooseSecondary(volume, group, { nowMs, nodes, tasks: [], pendingBytes: () => 0 });
}

test('another zone comes first, and then the most room', (t) => {
  const near = [host('n2', 20), host('n3', 90)];
  t.is(choose(mirrored(), near).nodeId, 'n3');
  t.is(choose(mirrored(), [...near, host('n4', 11, { zone: 'b' })]).nodeId, 'n4');
});

test('a node without room or without DRBD gets no copy, and the error says why', (t) => {
  const full = choose(mirrored(), [host('n2', 9)]);
  t.is(full.nodeId, '');
  t.regex(full.error, /too little free space/);
  t.is(choose(mirrored(), [host('n2', 90, { canMirror: false }), host('n3', 20)]).nodeId, 'n3');
});

test('a secondary that is down is replaced only after a while, and only if another node can', (t) => {
  const down = host('n2', 90, { isDown: true });
  const since = (agoMs: number): Volume =>
    mirrored({ secondaryId: 'n2', unfitSinceMs: nowMs - agoMs });
  t.like(choose(since(unfitMaxMs - 1), [down, host('n3', 20)]), {
    nodeId: 'n2',
    isPresentFit: false,
  });
  t.is(choose(since(unfitMaxMs), [down, host('n3', 20)]).nodeId, 'n3');
  t.is(choose(since(unfitMaxMs), [down]).nodeId, 'n2');
});

test('the volumes of a task have their second copies on one node, which has room for all', (t) => {
  const [volume, nodes] = [mirrored(), [host('n2', 15, { zone: 'b' }), host('n3', 90)]];
  t.is(choose(volume, nodes, [volume, mirrored({ secondaryId: 'n2' }, 'w')]).nodeId, 'n2');
  t.is(choose(volume, nodes, [volume, mirrored({}, 'w')]).nodeId, 'n3');
});
