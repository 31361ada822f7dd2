/** Loads the code of floating addresses with the first one, or to remove what an earlier agent has left. */
import { existsSync } from 'node:fs';
import type { FloatingAddresses } from '#agent';
import { messageOf } from '#lib';
import type { Basics } from '../interfaces.ts';

export function lazyAddresses(
  { nodeId, clock, log: parent }: Basics & { readonly nodeId: string },
  directory: string,
): FloatingAddresses {
  const log = parent.child({ module: 'addresses' });
  let loading: Promise<FloatingAddresses> | undefined;
  let loaded: FloatingAddresses | undefined;
  const make = async (): Promise<FloatingAddresses> => {
    const { AddressKeeper, addressHost } = await import('#agent/addresses/index');
    loaded = new AddressKeeper({ nodeId, clock, log, host: addressHost(directory, clock) });
    loaded.onReports = () => addresses.onReports?.();
    loaded.isRemoved = () => addresses.isRemoved();
    return loaded;
  };
  const load = (): Promise<FloatingAddresses> => (loading ??= make());
  const isUsed = (): boolean => loading !== undefined || existsSync(directory);
  const addresses: FloatingAddresses = {
    onReports: undefined,
    isRemoved: () => false,
    apply(plans) {
      if (plans.length === 0 && !isUsed()) return;
      load().then(
        (keeper) => keeper.apply(plans),
        // An upgrade has replaced the files, and restarts the daemon next.
        (error: unknown) =>
          log.error('floating addresses cannot be loaded', { err: messageOf(error) }),
      );
    },
    reports: () => loaded?.reports() ?? [],
    probe: async (request) => await (await load()).probe(request),
    leave: async () => (isUsed() ? await (await load()).leave() : undefined),
    close: async () => await (await loading?.catch(() => undefined))?.close(),
  };
  return addresses;
}
