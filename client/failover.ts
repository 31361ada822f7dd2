/** Decides whether a failed call is made again on another manager. */
import type { ClusterError } from '#lib';

/** Enough for an election, and for each of three managers to be tried. */
const attemptsMax = 4;

/** A call that has failed. */
export interface Attempt {
  /** The path of its method. */
  readonly path: string;
  /** 1 for the first attempt. */
  readonly count: number;
  /** False if it was cancelled, or if a stream has been read in part. */
  readonly canRepeat: boolean;
}

/** Methods that change nothing. A test compares them with the managers' table. */
export const isRead = (path: string): boolean =>
  /\/(?:(?:Get|List|Read|Find|Resolve|Check|Explain|Diagnose|Probe)[A-Z]\w*|Watch\w*|ServiceLogs|PlanChanges|Simulate|BackupCluster|ShowSecret|WhoAmI|CanI)$/.test(
    path,
  );

/** The manager has said that it did nothing. */
export const isRefusal = ({ code, details }: ClusterError): boolean =>
  code === 'NO_LEADER' ||
  code === 'NOT_LEADER' ||
  code === 'NOT_MANAGER' ||
  details['outcome'] === 'nothing was done';

/**
 * `stay`: the error is about the request. `move`: later calls should use another manager. `repeat`: so should this one.
 * A write is repeated only if it certainly had no effect. `isAnswer`: the manager sent the error.
 */
export function nextStep(
  error: ClusterError,
  isAnswer: boolean,
  { path, count, canRepeat }: Attempt,
): 'stay' | 'move' | 'repeat' {
  const isRefused = isAnswer && isRefusal(error);
  const isLost = !isAnswer && error.code === 'UNAVAILABLE';
  // The caller's time is up, but the manager may be gone.
  if (!isAnswer && error.code === 'DEADLINE_EXCEEDED') return 'move';
  if (!isRefused && !isLost) return 'stay';
  return canRepeat && count < attemptsMax && (isRefused || isRead(path)) ? 'repeat' : 'move';
}
