/** Port for checks that run from a task's network namespace, without a process in its containers. */
import type { Ms } from '#lib';
import type { HealthTest } from './health-plan.ts';

export type NetworkTest = Exclude<HealthTest, { readonly kind: 'command' }>;

export interface NetworkProbe {
  /** Why the check failed; undefined if it passed. One at a time. Rejects if the host cannot run it. */
  check(test: NetworkTest, timeoutMs: Ms, usesTaskAddress?: boolean): Promise<string | undefined>;
  /** Cancels a check in progress. */
  close(): void;
}

/** `namespacePath`: as in NetworkAttachment; `address`: the task's own, empty if it has none. */
export type OpenNetworkProbe = (namespacePath: string, address: string) => NetworkProbe;
