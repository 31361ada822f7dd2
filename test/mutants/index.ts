/** All mutants of `make mutants`, by area. */
import type { Mutant } from './mutant.ts';
import { allocatorMutants } from './allocator.ts';
import { containerMutants } from './containers.ts';
import { diskMutants } from './disk.ts';
import { dispatcherMutants } from './dispatcher.ts';
import { electionMutants } from './election.ts';
import { encryptionMutants } from './encryption.ts';
import { etcdMutants } from './etcd.ts';
import { jobMutants } from './jobs.ts';
import { membershipMutants } from './membership.ts';
import { mirrorMutants } from './mirrors.ts';
import { networkMutants } from './networks.ts';
import { orchestratorMutants } from './orchestrator.ts';
import { replicationMutants } from './replication.ts';
import { routeMutants } from './routes.ts';
import { schedulingMutants } from './scheduling.ts';
import { storeMutants } from './store.ts';
import { volumeMutants } from './volumes.ts';

export const mutants: readonly Mutant[] = [
  ...electionMutants,
  ...replicationMutants,
  ...membershipMutants,
  ...diskMutants,
  ...storeMutants,
  ...etcdMutants,
  ...orchestratorMutants,
  ...jobMutants,
  ...allocatorMutants,
  ...containerMutants,
  ...networkMutants,
  ...routeMutants,
  ...encryptionMutants,
  ...schedulingMutants,
  ...dispatcherMutants,
  ...volumeMutants,
  ...mirrorMutants,
];
