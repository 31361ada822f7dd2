/** For `tsctl stack` against a real control API, without nodes. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { ControlService } from '#proto';
import type { Method } from '#proto';
import { aCall, makeTestControl } from './control.ts';
import { FakeDaemon } from './fake-cli.ts';

export async function aManager(storeVersion = 0): Promise<FakeDaemon> {
  const { control, store } = await makeTestControl();
  await store.update((tx) => {
    for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, storeVersion });
  });
  const daemon = new FakeDaemon();
  for (const [name, handler] of Object.entries(control))
    daemon.on(ControlService[name as keyof typeof control] as Method<unknown, unknown>, (request) =>
      (handler as (request: unknown, call: unknown) => unknown)(request, aCall()),
    );
  return daemon;
}

/** The flags that select a new folder with these files. */
export async function aCheckout(t: ExecutionContext, files: Readonly<Record<string, string>>) {
  const folder = await mkdtemp(join(tmpdir(), 'stack-'));
  t.teardown(() => rm(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), text);
  }
  return ['-c', join(folder, 'compose.yaml'), 'shop'];
}

export const detached = ['stack', 'deploy', '--detach', '--resolve-image', 'never'];
