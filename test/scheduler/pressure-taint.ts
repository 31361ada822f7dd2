/** A node whose memory is nearly exhausted gets no new tasks, and keeps those that it has. */
import test from 'ava';
import { Node, NodeDescription, NodePressure, PressureKind, TaskSpec, Toleration } from '#proto';
import { Placement, TolerationOperator } from '#proto';
import { acceptsTask, evictionDeadline, hints } from '#scheduler';
import { nodeOf, taskOf, viewOf } from '#test/_support/placement';

const pressures = [NodePressure.create({ kind: PressureKind.MEMORY, what: '0.1 GB available' })];
const pressed = (node: Node): Node =>
  Node.create({
    ...node,
    description: NodeDescription.create({ ...node.description, pressures }),
  });
const tolerant = Toleration.create({
  key: 'node.tessera.io/memory-pressure',
  operator: TolerationOperator.EXISTS,
});

test('only tasks that tolerate the pressure are placed, and none is evicted', (t) => {
  const node = pressed(nodeOf('n1'));
  const task = taskOf('t1');
  t.true(acceptsTask(nodeOf('n1'), task));
  t.false(acceptsTask(node, task));
  const placement = Placement.create({ tolerations: [tolerant] });
  t.true(acceptsTask(node, { ...task, spec: TaskSpec.create({ ...task.spec, placement }) }));
  t.is(evictionDeadline(node, [], 0).deadlineMs, Infinity);
});

test('the reason of a waiting task names the pressure, and how to relieve it', (t) => {
  const view = viewOf([pressed(nodeOf('n1'))]);
  const texts = hints(view, [taskOf('t1')], { nowMs: 0 }).flatMap(({ changes }) => changes);
  t.true(
    texts.some(({ text }) => /^relieve the pressure on node n1: 0\.1 GB available$/.test(text)),
  );
  t.true(texts.some(({ command }) => command.includes('node.tessera.io/memory-pressure')));
});
