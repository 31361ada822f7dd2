/** Tasks that need a node permission or a recent agent are only placed on nodes that have it. */
import test from 'ava';
import {
  ContainerSpec,
  DeviceMapping,
  FileReference,
  HealthCheck,
  Mount,
  MountKind,
  NodeDescription,
  TaskSpec,
} from '#proto';
import type { Node, Task } from '#proto';
import { acceptsTask } from '#scheduler/filters/filter';
import { refusal } from '#scheduler/filters/refusal';
import { remediesFor } from '#scheduler/explanation/remedies';
import { nodeOf, taskOf } from '#test/_support/placement';

const node = (allowed: Partial<NodeDescription>): Node => {
  const plain = nodeOf('n');
  return {
    ...plain,
    description: { ...(plain.description ?? NodeDescription.create()), ...allowed },
  };
};
const task = (container: Partial<ContainerSpec>): Task => ({
  ...taskOf('t'),
  spec: TaskSpec.create({ containers: [ContainerSpec.create(container)] }),
});
const device = (source: string): Task => task({ devices: [DeviceMapping.create({ source })] });

test('privileged containers are only placed on nodes that allow them', (t) => {
  t.false(acceptsTask(node({}), task({ isPrivileged: true })));
  t.false(acceptsTask(node({ allowedDevices: ['/dev'] }), task({ isPrivileged: true })));
  t.true(acceptsTask(node({ allowsPrivileged: true }), task({ isPrivileged: true })));
  t.true(acceptsTask(node({}), task({})));
});

test('a device is allowed by its path or its directory', (t) => {
  const { description } = node({ allowedDevices: ['/dev/snd', '/dev/fuse'] });
  const allowing = node(description ?? {});
  t.true(acceptsTask(allowing, device('/dev/fuse')));
  t.true(acceptsTask(allowing, device('/dev/snd/timer')));
  t.false(acceptsTask(allowing, device('/dev/fuse2')));
  t.false(acceptsTask(allowing, device('/dev/sda')));
  t.true(acceptsTask(node({ allowsPrivileged: true }), device('/dev/sda')));
});

test('the remedy names the tesserad flag', (t) => {
  const patient = { node: node({}), task: task({ isPrivileged: true }) };
  const [remedy] = remediesFor(refusal('privileges', ''), patient);
  t.regex(
    remedy?.text ?? '',
    /^allow it on node n: restart its tesserad with --allow-privileged true/,
  );
});

test('a task with secrets or a health check is not placed on nodes whose agent does not support them', (t) => {
  const secrets = [FileReference.create({ source: 's1', name: 'db' })];
  for (const container of [{ secrets }, { health: HealthCheck.create() }, { isSidecar: true }]) {
    t.false(acceptsTask(node({ storeVersion: 0 }), task(container)));
    t.true(acceptsTask(node({ storeVersion: 1 }), task(container)));
  }
  t.true(acceptsTask(node({ storeVersion: 0 }), task({})));
});

test('an agent that would ignore a subpath, a scratch volume or a setting of the task does not get it', (t) => {
  const mounting = (mount: Partial<Mount>): Task => task({ mounts: [Mount.create(mount)] });
  const plain = task({});
  for (const one of [
    mounting({ kind: MountKind.VOLUME, source: 'a', subpath: 'b' }),
    mounting({ kind: MountKind.SCRATCH, source: 'a' }),
    { ...plain, spec: TaskSpec.create({ ...plain.spec, fsGroup: 0 }) },
    { ...plain, spec: TaskSpec.create({ ...plain.spec, isPidShared: true }) },
  ]) {
    t.false(acceptsTask(node({ storeVersion: 4 }), one));
    t.true(acceptsTask(node({ storeVersion: 5 }), one));
  }
});

test('variables from secrets, new checks and new template fields need an agent of version 5', (t) => {
  for (const container of [
    { secrets: [FileReference.create({ source: 's1', env: 'A' })] },
    { expandsVariables: true },
    { startup: HealthCheck.create() },
    { readiness: HealthCheck.create({ successes: 2 }) },
    { env: ['A={{.Task.Address}}'] },
  ]) {
    t.false(acceptsTask(node({ storeVersion: 4 }), task(container)));
    t.true(acceptsTask(node({ storeVersion: 5 }), task(container)));
  }
});
