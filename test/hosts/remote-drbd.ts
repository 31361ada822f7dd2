/** The agent's code for DRBD and its tunnel, run against machines that have no tesserad. */
import { MirrorOrder, TunnelPeer, WorkMirrors } from '#proto';
import { kernelDrbd } from '../../agent/volumes/mirror/drbd-io.ts';
import type { RunProgram } from '../../agent/volumes/mirror/drbd-io.ts';
import type { Drbd } from '../../agent/volumes/mirror/ports.ts';
import { kernelTunnel } from '../../agent/volumes/mirror/tunnel-io.ts';
import { quoted } from './machines.ts';
import type { Machine } from './machines.ts';

export const directory = '/var/lib/copies';
export const runDirectory = '/run/copies';

const runOn =
  (host: Machine): RunProgram =>
  (_, argv) =>
    host.run(argv.map(quoted).join(' '));

/** The machine's name is its node id. */
export const drbdOf = (host: Machine): Drbd =>
  kernelDrbd({
    nodeId: host.name,
    directory,
    runDirectory,
    run: runOn(host),
    read: async (paths) => {
      const script = `for path in ${paths.join(' ')}; do cat $path 2>/dev/null || :; echo @; done`;
      return (await host.run(script)).split('@');
    },
  });

/** Each learns its key first, and then that of the other. Without volumes, the tunnels are removed. */
export async function connectTunnels(
  hosts: readonly Machine[],
  volumeIds: readonly string[],
): Promise<void> {
  const orders = volumeIds.map((volumeId) => MirrorOrder.create({ volumeId }));
  const apply = (keys: readonly string[]): Promise<string[]> => {
    const peers = hosts.map(({ name: nodeId, address }, at) =>
      TunnelPeer.create({ nodeId, address, publicKey: keys[at] ?? '' }),
    );
    const work = WorkMirrors.create(orders.length > 0 ? { orders, peers } : {});
    return Promise.all(
      hosts.map((host) => kernelTunnel(host.name, runOn(host), () => undefined).apply(work)),
    );
  };
  await apply(await apply([]));
}
