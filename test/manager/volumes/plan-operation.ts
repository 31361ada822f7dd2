import test from 'ava';
import { Node, NodeDescription } from '#proto';
import { diskObstacle } from '#manager/volumes/plan-operation';

const obstacleOn = (storeVersion: number): string | undefined => {
  const description = NodeDescription.create({ hostname: 'host2', storeVersion });
  return diskObstacle(Node.create({ description }), { filesystem: 'ext4' }, 1);
};

test('a node whose report is missing is refused only if its version has no disks', (t) => {
  t.is(obstacleOn(7), undefined);
  t.regex(obstacleOn(6) ?? '', /update its tesserad/);
});
