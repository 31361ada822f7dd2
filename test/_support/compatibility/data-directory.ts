/** The data directory of a manager with some objects, stored in test/compatibility/data for every format. */
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import {
  ContainerSpec,
  ControlService,
  CreateNetworkRequest,
  CreateServiceRequest,
  InitRequest,
  ListTasksRequest,
  LocalService,
  NetworkSpec,
  ReplicatedMode,
  ServiceSpec,
  TaskSpec,
  TaskState,
} from '#proto';
import { nodeManager } from '#manager/manager-io';
import { poll } from '../poll.ts';
import { TestDaemon } from '../test-daemon.ts';
import { namesIn } from './names.ts';

export interface StoredDirectory {
  readonly writtenAtMs: number;
  /** Address of the manager, which some files contain. */
  readonly address: string;
  /** Path -> content in base64. */
  readonly files: Readonly<Record<string, string>>;
}

/** Creates the data of a manager with a network and a service with two tasks. */
export async function newDirectory(t: ExecutionContext): Promise<StoredDirectory> {
  const daemon = await TestDaemon.start(t, 'host1', nodeManager);
  const { address, dataDirectory: folder } = daemon;
  const addresses = { advertiseAddress: address, listenAddress: address };
  await daemon.call(LocalService.init, InitRequest.create(addresses));
  const front = NetworkSpec.create({ name: 'front' });
  await daemon.call(ControlService.createNetwork, CreateNetworkRequest.create({ spec: front }));
  const containers = [ContainerSpec.create({ name: 'main', image: 'example/web:1' })];
  const web = ServiceSpec.create({
    name: 'web',
    task: TaskSpec.create({ containers }),
    mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 2 }) },
  });
  await daemon.call(ControlService.createService, CreateServiceRequest.create({ spec: web }));
  await poll('two tasks run', async () => {
    const { tasks } = await daemon.call(ControlService.listTasks, ListTasksRequest.create());
    return tasks.filter(({ status }) => status?.state === TaskState.RUNNING).length === 2;
  });
  await daemon.stop();
  const files = globSync('**', { cwd: folder })
    .filter((name) => statSync(join(folder, name)).isFile())
    .toSorted()
    .map((name) => [name, readFileSync(join(folder, name)).toString('base64')] as const);
  return { writtenAtMs: Date.now(), address, files: Object.fromEntries(files) };
}

/** Starts a manager from the directory, on another port and with its clock set to the directory's creation time. */
export async function startOn(t: ExecutionContext, kept: StoredDirectory): Promise<TestDaemon> {
  const daemon = await TestDaemon.start(t, 'host1', nodeManager);
  await daemon.wipe();
  for (const [name, content] of Object.entries(kept.files)) {
    const path = join(daemon.dataDirectory, name);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const bytes = Buffer.from(content, 'base64');
    const isText = name.endsWith('.json');
    writeFileSync(
      path,
      isText ? bytes.toString().replaceAll(kept.address, daemon.address) : bytes,
      { mode: 0o600 },
    );
  }
  daemon.clockShiftMs = kept.writtenAtMs - Date.now();
  await daemon.start();
  const { listTasks } = ControlService;
  await poll('it is leader again', () => daemon.call(listTasks, ListTasksRequest.create()), {
    describe: () => daemon.lines.slice(-5),
  });
  return daemon;
}

/** Length of the header with file type and format. */
const headerBytes: Readonly<Record<string, number>> = { pb: 9, wal: 4 };

/** The files with their formats and contained names. */
export function shapeOf({ files }: StoredDirectory): readonly string[] {
  return Object.entries(files).flatMap(([name, content]) => {
    const bytes = Buffer.from(content, 'base64');
    const kind = name.split('.').at(-1) ?? '';
    // These names contain times and sizes, and end with the format.
    if (name.startsWith('raft/history/')) return [name.replaceAll(/-\d+/g, '')];
    if (kind !== 'json') return [`${name} ${bytes.toString('hex', 0, headerBytes[kind] ?? 0)}`];
    const value = JSON.parse(bytes.toString()) as { readonly format?: number };
    return [`${name} format ${value.format ?? 1}`, ...namesIn(value, name)];
  });
}
