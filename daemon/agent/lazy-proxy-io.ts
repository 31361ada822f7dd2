/** Loads the code of the proxy with the first route, or to stop a proxy that an earlier agent has left. */
import { existsSync } from 'node:fs';
import type { IngressProxy, ProxyState } from '#agent';
import { messageOf } from '#lib';
import type { Basics } from '../interfaces.ts';

export function lazyProxy(basics: Basics, directory: string, hasIpv6: boolean): IngressProxy {
  const log = basics.log.child({ module: 'proxy' });
  let loading: Promise<IngressProxy | undefined> | undefined;
  let loaded: IngressProxy | undefined;
  let hasLeftovers = existsSync(directory);
  const load = async (): Promise<IngressProxy | undefined> => {
    try {
      const { Haproxy, haproxyHost } = await import('#agent/ingress/index');
      loaded = new Haproxy({
        ...basics,
        log,
        host: haproxyHost({ ...basics, directory, hasIpv6 }),
      });
      loaded.onProblems = () => proxy.onProblems?.();
      loaded.onDemand = (sample) => proxy.onDemand?.(sample);
      hasLeftovers = false;
    } catch (error) {
      // An upgrade has replaced the files, and restarts the daemon next.
      log.error('the proxy cannot be loaded', { err: messageOf(error) });
      loading = undefined;
    }
    return loaded;
  };
  const loadIf = (isNeeded: boolean): typeof loading =>
    isNeeded || hasLeftovers ? (loading ??= load()) : loading;
  const proxy: IngressProxy = {
    onProblems: undefined,
    onDemand: undefined,
    apply: async (state: ProxyState) =>
      await (await loadIf(state.settings?.isEnabled === true))?.apply(state),
    drained: async (taskId, signal) => await (await loading)?.drained(taskId, signal),
    problems: () => loaded?.problems() ?? [],
    stats: async () => (await loaded?.stats()) ?? { services: new Map(), tasks: new Map() },
    leave: async () => await (await loadIf(false))?.leave(),
    close: async () => await (await loading)?.close(),
  };
  return proxy;
}
