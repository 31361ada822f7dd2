/** Loads the code for copies when this host gets its first one. */
import { existsSync } from 'node:fs';
import type { Basics } from '#lib';
import type { ShareHostOptions } from '../share/share-host-io.ts';
import type { ShareKeeperOptions } from '../share/share-keeper.ts';
import type { MirrorHostOptions } from './mirror-host-io.ts';
import type { MirrorKeeper, MirrorKeeperOptions } from './mirror-keeper.ts';

export type Mirrors = Pick<MirrorKeeper, 'start' | 'follow' | 'forget' | 'leave' | 'stop'>;

export type MakeMirrors = (
  options: Pick<MirrorKeeperOptions, 'isUsed' | 'hasSession'> &
    Pick<MirrorHostOptions, 'onChange'> &
    Pick<ShareKeeperOptions, 'usersOf'> &
    Pick<ShareHostOptions, 'volumes'>,
) => Mirrors;

export const lazyMirrors =
  (host: Basics & Omit<MirrorHostOptions, 'onChange'>): MakeMirrors =>
  (agent) => {
    const options = { ...host, ...agent, log: host.log.child({ module: 'copies' }) };
    let loaded: Promise<MirrorKeeper> | undefined;
    const keeper = (): Promise<MirrorKeeper> =>
      (loaded ??= Promise.all([
        import('./mirror-keeper.ts'),
        import('./mirror-host-io.ts'),
        import('../share/share-keeper.ts'),
        import('../share/share-host-io.ts'),
      ]).then(
        ([{ MirrorKeeper }, { mirrorHost }, { ShareKeeper }, { shareHost }]) =>
          new MirrorKeeper({
            ...options,
            ...mirrorHost(options),
            makeShares: (onReport) =>
              new ShareKeeper({ ...options, host: shareHost(options), onReport }),
          }),
      ));
    const ifUsed = async (call: (one: MirrorKeeper) => Promise<void>): Promise<void> => {
      if (loaded !== undefined || existsSync(host.runDirectory)) await call(await keeper());
    };
    return {
      start: () => ifUsed((one) => one.start()),
      async *follow(work, signal) {
        yield* (await keeper()).follow(work, signal);
      },
      forget: (volumeId) => ifUsed((one) => one.forget(volumeId)),
      leave: () => ifUsed((one) => one.leave()),
      stop: async () => (await loaded)?.stop(),
    };
  };
