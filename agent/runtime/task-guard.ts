/** Port for killing containers whose node has been cut off for too long, even when the agent is dead. */
import type { Ms } from '#lib';

export interface GuardedContainer {
  readonly id: string;
  /** The container is killed after this, unless the list has been replaced. */
  readonly killAfterMs: Ms;
}

export interface TaskGuard {
  /** Replaces the list. Resolves once it is in effect. `renewedAgoMs`: time since these containers' lease was renewed. */
  set(renewedAgoMs: Ms, containers: readonly GuardedContainer[]): Promise<void>;
  /** The same for the last list, which an earlier agent may have set; undefined = none since the host booted. */
  renewedAgoMs(): Promise<Ms | undefined>;
}
