/** Which slot a volume belongs to. */
import test from 'ava';
import { Mount, MountKind, Service } from '#proto';
import { slotMounting } from '#manager/volumes/claims';
import { withContainer } from '#test/_support/control';

test('a name tells the slot, whether it counts from 1 or from 0', (t) => {
  for (const [source, name, slot] of [
    ['data', 'DATA', 1],
    ['db-{{.Task.Slot}}', 'db-12', 12],
    ['db-{{.Task.Slot}}', 'db-0', undefined],
    ['db-{{.Task.Slot}}', 'db-01', undefined],
    ['db-{{.Task.Slot}}0', 'db-120', 12],
    ['db-{{.Task.Index}}', 'db-0', 1],
    ['db-{{.Task.Index}}', 'dx-0', undefined],
    ['db-{{.Task.Index}}-{{.Task.Slot}}', 'db-9-10', 10],
  ] as const) {
    const mounts = [Mount.create({ kind: MountKind.CLUSTER, source, target: '/a' })];
    t.is(
      slotMounting(Service.create(), withContainer({ mounts }), name),
      slot,
      `${source} ${name}`,
    );
  }
});
