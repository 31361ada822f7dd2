/** Compose services that share another service's network: they run as containers in that service's tasks. */
import { composeServiceOf, mainContainer } from '#proto';
import type { Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';

/**
 * The name of the container that the task's service is named after, if it runs as a sidecar (it does when containers
 * that share its network wait for it to be healthy). Otherwise '', which stands for the first container.
 */
export function ownSidecar({ serviceName, spec }: Task): string {
  const main = mainContainer(serviceName, spec);
  return main?.isSidecar === true ? main.name : '';
}

export interface Guest {
  /** The service whose tasks have the container. */
  readonly service: string;
  readonly container: string;
}

/** The container that `ref` would name if it were a separate service, e.g. `shop_proxy` or `shop_proxy.1`. */
export function findGuest(tx: ReadTransaction, ref: string): Guest | undefined {
  const [name = ''] = ref.toLowerCase().split('.');
  // Stack names can contain underscores, too.
  for (let end = name.indexOf('_'); end > 0; end = name.indexOf('_', end + 1))
    for (const { spec } of tx.byIndex('service', 'stack', name.slice(0, end)))
      for (const container of spec?.task?.containers ?? [])
        if (composeServiceOf(container) === name)
          return { service: spec?.name ?? '', container: container.name };
  return undefined;
}
