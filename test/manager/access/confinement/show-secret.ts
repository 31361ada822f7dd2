import test from 'ava';
import { SecretSpec } from '#proto';
import { TwoStacks, labelsOf, root } from '../../../_support/two-stacks.ts';

test("a deployer is shown the secrets of its own stack, but not another's, even if it is shared", async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.ann);
  const labels = { ...labelsOf('b'), 'tessera.io/shared-with': 'a' };
  const spec = SecretSpec.create({ name: 'b_shared', labels });
  await world.must(root, 'createSecret', { spec, data: Buffer.from('x') });
  const show = (ref: string): Promise<string> => world.ask(world.ann, 'showSecret', { ref });
  t.is(await show('a_key'), 'accepted');
  t.regex(await show('b_key'), /^NOT_FOUND: /);
  t.regex(await show('b_shared'), /^PERMISSION_DENIED: .*deployer/);
});
