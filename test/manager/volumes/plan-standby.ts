import test from 'ava';
import { chooseTarget } from '#manager/volumes/plan-standby';
import { NodeSpec, NodeState, NodeStatus } from '#proto';
import type { VolumeReport } from '#proto';
import { aNode } from '#test/_support/objects';
import { aSizedVolume, gibibyte, reporting } from '#test/_support/sized-objects';

function errorWith(report: Partial<VolumeReport>): string {
  const ready = { spec: NodeSpec.create(), status: NodeStatus.create({ state: NodeState.READY }) };
  const nodes = [aNode('n1', ready), reporting(aNode('n2', ready), [], report)];
  return chooseTarget([aSizedVolume()], { nowMs: 0, nodes, tasks: [], pendingBytes: () => 0 })
    .error;
}

test('why no node can take a standby copy does not change with the free space', (t) => {
  t.regex(
    errorWith({ freeBytes: gibibyte }),
    /^no node can take it: node \w* has too little free space$/,
  );
  t.is(errorWith({ freeBytes: 2 * gibibyte }), errorWith({ freeBytes: gibibyte }));
  t.regex(errorWith({ freeBytes: 0, filesystems: [] }), /cannot have volumes with a size/);
  t.is(errorWith({}), '');
});
