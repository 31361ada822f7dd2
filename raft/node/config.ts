import type { Clock, Disk, Observer, Random, StateMachine, Transport } from '../ports.ts';
import type { LogCipher } from '../log/cipher.ts';
import type { MemberId, Membership } from '../types.ts';
import type { RaftNodeOptions } from './options.ts';
import { normalMembership } from '../core/membership.ts';
import { RaftError } from '../errors.ts';

/** The parameters of `RaftNode.open`. */
export interface RaftNodeConfig {
  readonly id: MemberId;
  readonly clock: Clock;
  readonly random: Random;
  readonly transport: Transport;
  /** The directory of this member. */
  readonly disk: Disk;
  readonly stateMachine: StateMachine;
  readonly observer?: Observer;
  readonly options?: RaftNodeOptions;
  /** Encrypts log and snapshots. Default: not encrypted. */
  readonly cipher?: LogCipher;
  /**
   * The members of a new cluster, the same on each of them. Ignored if the disk has a log, unless that is only the
   * remains of an interrupted first start. Omit it for members that join a running cluster.
   */
  readonly bootstrap?: Membership;
}

/** The normalized bootstrap, or undefined; throws `BAD_INPUT`. */
export function checkedBootstrap(config: RaftNodeConfig): Membership | undefined {
  if (config.bootstrap === undefined) return undefined;
  try {
    return normalMembership(config.bootstrap);
  } catch (error) {
    throw new RaftError('BAD_INPUT', `bootstrap: ${(error as Error).message}`);
  }
}
