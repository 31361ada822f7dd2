/** `bin/tsctl` as started by a shell: Node.js must not interpret arguments for the user's program. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { callerArguments, callerEnvironment } from '#cli/caller';
import { ControlService, GetServiceRequest, InitRequest, LocalService } from '#proto';
import { succeeded, attempt } from '#test/_support/command';
import { LeanManagers } from '#test/_support/lean-manager';
import { TestDaemon } from '#test/_support/test-daemon';

const tsctl = join(import.meta.dirname, '../../bin/tsctl');

test("Node.js flags in a service's command reach the container unchanged", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'tessera-launcher-'));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  // Node.js would exit with an error for each of these.
  await writeFile(join(folder, '.env'), 'NODE_OPTIONS=--no-such-flag\n');
  const daemon = await TestDaemon.start(t, 'one', new LeanManagers().make);
  const { address } = daemon;
  await daemon.call(
    LocalService.init,
    InitRequest.create({ advertiseAddress: address, listenAddress: address }),
  );
  const command = [
    'node',
    '--env-file=.env',
    '--env-file=missing',
    '--experimental-config-file=missing.json',
    '--experimental-default-config-file',
    '\\--experimental-config-file=x',
    'two\nlines',
    '',
    'server.js',
  ];
  const env = {
    TESSERA_HOST: `unix://${daemon.socket}`,
    NODE_OPTIONS: '--no-such-flag',
    NODE_TLS_REJECT_UNAUTHORIZED: '0',
  };
  const flags = ['--env', 'NODE_OPTIONS', '--env', 'NODE_TLS_REJECT_UNAUTHORIZED', '--detach'];
  const line = [tsctl, 'service', 'create', '--name', 'web', ...flags, 'node:26', ...command];
  succeeded(line, await attempt(line, { cwd: folder, env }));
  const request = GetServiceRequest.create({ ref: 'web' });
  const { service } = await daemon.call(ControlService.getService, request);
  const [container] = service?.spec?.task?.containers ?? [];
  t.deepEqual(container?.args, command);
  t.deepEqual(container?.env, ['NODE_OPTIONS=--no-such-flag', 'NODE_TLS_REJECT_UNAUTHORIZED=0']);
});

test('tesserad rejects Node.js flags', async (t) => {
  const tesserad = join(import.meta.dirname, '../../bin/tesserad');
  const { code, stderr } = await attempt([tesserad, '--env-file=missing']);
  t.is(code, 2);
  t.regex(stderr, /tesserad: .*--env-file/);
});

test('only arguments that the launcher escaped are restored', (t) => {
  const given = ['\\--experimental-config-file=a', '\\n', 'a\\--experimental-config-file'];
  const typed = ['--experimental-config-file=a', '\\n', 'a\\--experimental-config-file'];
  t.deepEqual(callerArguments(given), typed);
  t.deepEqual(callerEnvironment({ TESSERA_CALLER_NODE_OPTIONS: '', A: '1', TESSERA_HOST: 'x' }), {
    NODE_OPTIONS: '',
    A: '1',
    TESSERA_HOST: 'x',
  });
});
