import test from 'ava';
import { ContainerSpec, Protocol, TaskSpec, TaskState } from '#proto';
import type { PortConfig } from '#proto';
import { explain } from '#scheduler';
import { hostPort, nodeOf, taskOf, viewOf } from '#test/_support/placement';
import type { TaskShape } from '#test/_support/placement';

const { TCP, UDP } = Protocol;
const noPorts =
  "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports.";
const port = (number: number, ip = '', protocol: Protocol = TCP): PortConfig =>
  hostPort(number, protocol, ip);

const ports: readonly (readonly [string, readonly PortConfig[], readonly PortConfig[], boolean])[] =
  [
    ['no host ports', [port(8080)], [], true],
    [
      'UDP 8080 beside TCP 8080 of one address',
      [port(8080, '127.0.0.1', UDP)],
      [port(8080, '127.0.0.1')],
      true,
    ],
    ['the same port of two addresses', [port(8080, '127.0.0.1')], [port(8080, '127.0.0.2')], true],
    ['the same port of one address', [port(8080, '127.0.0.1')], [port(8080, '127.0.0.1')], false],
    ['0.0.0.0 before 127.0.0.1', [port(8001, '0.0.0.0')], [port(8001, '127.0.0.1')], false],
    ['127.0.0.1 before 0.0.0.0', [port(8001, '127.0.0.1')], [port(8001, '0.0.0.0')], false],
    ['0.0.0.0 and no address are the same', [port(8001, '0.0.0.0')], [port(8001)], false],
    [':: and 127.0.0.1', [port(8001, '::')], [port(8001, '127.0.0.1')], false],
    ['0.0.0.0 of UDP and of TCP', [port(8001, '0.0.0.0', UDP)], [port(8001, '0.0.0.0')], true],
    ['one conflict among several ports', [port(1), port(2)], [port(3), port(2)], false],
    ['several free ports', [port(1), port(2)], [port(3), port(4)], true],
  ];
for (const [name, held, wanted, isFree] of ports) {
  test(`${name}: ${isFree ? 'fits' : 'does not fit'}`, (t) => {
    const old = taskOf('old', { service: 'o', nodeId: 'n', state: TaskState.RUNNING, ports: held });
    const view = viewOf([nodeOf('n')], [old]);
    const { fitting, summary } = explain(view, taskOf('t', { ports: wanted }));
    t.is(fitting.length === 1, isFree);
    if (!isFree) t.is(summary, noPorts);
    // Once its task is removed, all ports are free again.
    view.removeTask('old');
    t.is(explain(view, taskOf('t', { ports: wanted })).fitting.length, 1);
  });
}

const gib = 2 ** 30;
const node = nodeOf('n', { cpus: 2, memoryBytes: 4 * gib, generic: { gpu: 3 } });
const fits: readonly (readonly [string, TaskShape, TaskShape, string | undefined])[] = [
  [
    'a task without reservations fits on an overcommitted node',
    { cpus: 9, memoryBytes: 9 * gib },
    {},
    undefined,
  ],
  ['exactly what is left fits', { cpus: 1 }, { cpus: 1, memoryBytes: 4 * gib }, undefined],
  ['more than is left does not', { cpus: 1 }, { cpus: 1.001 }, '1 Insufficient cpu'],
  ['resources that are not requested are ignored', { cpus: 9 }, { memoryBytes: gib }, undefined],
  [
    'every shortage is reported',
    { cpus: 1, memoryBytes: gib, generic: { gpu: 1 } },
    { cpus: 2, memoryBytes: 4 * gib, generic: { gpu: 3 } },
    '1 Insufficient cpu, 1 Insufficient gpu, 1 Insufficient memory',
  ],
  ['devices that the node lacks', {}, { generic: { fpga: 1 } }, '1 Insufficient fpga'],
  ['limits are ignored', {}, { cpus: 2 }, undefined],
];
test('the reserve for the system is not available to tasks', (t) => {
  const plain = nodeOf('n', { memoryBytes: 2000 });
  const { description } = plain;
  const allocatable = description?.resources && { ...description.resources, memoryBytes: 1600 };
  const view = viewOf([{ ...plain, description: description && { ...description, allocatable } }]);
  t.deepEqual(explain(view, taskOf('t', { memoryBytes: 1600 })).fitting, ['n']);
  t.regex(explain(view, taskOf('t', { memoryBytes: 1601 })).summary, /Insufficient memory/);
});

test('reservations belong to the task, init containers have none', (t) => {
  const initContainers = [1, 2, 3].map((at) => ContainerSpec.create({ name: `init-${at}` }));
  const asked = taskOf('t', { cpus: 0.001, generic: { gpu: 3 } });
  const task = { ...asked, spec: { ...TaskSpec.create(), ...asked.spec, initContainers } };
  const old = taskOf('old', { service: 'o', nodeId: 'n', cpus: 1.999, state: TaskState.RUNNING });
  t.deepEqual(explain(viewOf([node], [old]), task).fitting, ['n']);
});

for (const [name, held, asked, why] of fits) {
  test(name, (t) => {
    const old = taskOf('old', { ...held, service: 'o', nodeId: 'n', state: TaskState.RUNNING });
    const { summary, fitting } = explain(viewOf([node], [old]), taskOf('t', asked));
    if (why === undefined) t.deepEqual(fitting, ['n']);
    else t.is(summary, `0/1 nodes are available: ${why}.`);
  });
}
