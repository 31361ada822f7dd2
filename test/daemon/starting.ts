/** How a node responds before it knows whether it is in a cluster. */
import test from 'ava';
import { deferred, silentLogger } from '#lib';
import { Daemon } from '#daemon/daemon';
import type { DaemonOptions } from '#daemon/daemon';
import { ListNodesRequest } from '#proto';

type Load = () => Promise<undefined>;

function daemonWith(loadNode: Load): Daemon {
  const files = { loadNode, loadJoin: () => Promise.resolve(undefined) };
  const options = { files, log: silentLogger, hostAddresses: () => [] };
  return new Daemon(options as unknown as DaemonOptions);
}

const listNodes = async (daemon: Daemon): Promise<unknown> =>
  daemon.control().listNodes(ListNodesRequest.create(), undefined as never);

test('before its state is loaded, a node does not claim to be outside a cluster', async (t) => {
  const loaded = deferred<undefined>();
  const daemon = daemonWith(() => loaded.promise);
  const starting = { code: 'UNAVAILABLE', message: /^this node is starting/ };
  await t.throwsAsync(listNodes(daemon), starting, 'a call may arrive before `start`');
  const started = daemon.start();
  await t.throwsAsync(listNodes(daemon), starting);
  loaded.resolve(undefined);
  await started;
  await t.throwsAsync(listNodes(daemon), { code: 'NOT_IN_CLUSTER' });
});

test('a node that is stopped while loading its state does not claim to be outside a cluster', async (t) => {
  const loaded = deferred<undefined>();
  const daemon = daemonWith(() => loaded.promise);
  const started = daemon.start();
  await daemon.stop();
  loaded.reject(new Error('closed'));
  await started;
  await t.throwsAsync(listNodes(daemon), { code: 'UNAVAILABLE' });
});

test('a node whose state cannot be read does not claim to be outside a cluster', async (t) => {
  const daemon = daemonWith(() => Promise.reject(new Error('input/output error')));
  await daemon.start();
  await t.throwsAsync(listNodes(daemon), {
    code: 'UNAVAILABLE',
    message: 'The state of this node cannot be read: input/output error',
  });
});
