import { NodeState } from '#proto';
import type { Store } from '../store/types.ts';

/** The address of a READY manager other than the leader, whose bandwidth should be kept free for agents. */
export function relayAddress(store: Store, leaderId: string): string | undefined {
  return store.view((tx) => {
    for (const { id, status, managerStatus } of tx.list('node'))
      if (id !== leaderId && managerStatus !== undefined && status?.state === NodeState.READY)
        return managerStatus.address;
    return undefined;
  });
}
