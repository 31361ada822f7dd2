/** A copy of the data directory without the keys must not reveal secrets. */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { decryptFile } from '#agent/host/encrypted-file';
import { DiskNodeFiles } from '#daemon/node-files/node-files-io';
import { systemRandom } from '#lib/random-io';
import { ContainerSpec, ControlService, CreateServiceRequest, ListTasksRequest } from '#proto';
import { NodeRole, ReplicatedMode, ServiceSpec, TaskSpec, TaskState } from '#proto';
import { awaitReady, cluster, nodeOf } from '#test/_support/daemon-cluster';
import { poll } from '#test/_support/poll';
import type { TestDaemon } from '#test/_support/test-daemon';

const secret = 'PASSWORD=correct-horse';

/** A file of a running daemon may disappear while it is being replaced: then all are read again. */
const filesWith = (directory: string, text: string): Promise<readonly string[]> =>
  poll('all files are read', async () => {
    const found: string[] = [];
    for (const entry of await readdir(directory, { withFileTypes: true, recursive: true })) {
      const path = join(entry.parentPath, entry.name);
      if (entry.isFile() && (await readFile(path)).includes(text)) found.push(path);
    }
    return found;
  });

const runningOn = async (manager: TestDaemon, nodeId: string): Promise<readonly string[]> => {
  const { tasks } = await manager.call(ControlService.listTasks, ListTasksRequest.create());
  return tasks
    .filter((task) => task.nodeId === nodeId && task.status?.state === TaskState.RUNNING)
    .map((task) => task.id);
};

test('task settings are encrypted on disk, and plain text of older versions is replaced', async (t) => {
  const [one, two] = await cluster(t, [NodeRole.WORKER]);
  if (two === undefined) return t.fail();
  await awaitReady(one, 2);
  const container = ContainerSpec.create({ image: 'busybox', env: [secret] });
  const spec = ServiceSpec.create({
    name: 'web',
    task: TaskSpec.create({ containers: [container] }),
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 4 }) },
  });
  await one.call(ControlService.createService, CreateServiceRequest.create({ spec }));
  const worker = (await nodeOf(one, 'host2'))?.id ?? '';
  await poll('the worker has its tasks', async () => (await runningOn(one, worker)).length === 2);
  const before = await runningOn(one, worker);
  await two.stop();
  for (const daemon of [one, two]) t.deepEqual(await filesWith(daemon.dataDirectory, secret), []);

  // As written by versions that did not encrypt them: in plain text, without a separate key.
  const file = join(two.dataDirectory, 'agent/assignments.pb');
  const disk = await DiskNodeFiles.open(two.dataDirectory, systemRandom());
  await disk.openKeys();
  const { plain } = decryptFile(
    await disk.agentCipher(),
    'assignments',
    file,
    await readFile(file),
  );
  await writeFile(file, plain ?? '');
  await rm(join(two.dataDirectory, 'agent.key'));
  t.deepEqual(await filesWith(two.dataDirectory, secret), [file]);
  await two.start();
  await awaitReady(one, 2);
  await poll('nothing is in plain', async () => {
    return (await filesWith(two.dataDirectory, secret)).length === 0;
  });
  t.deepEqual(await runningOn(one, worker), before);
});
