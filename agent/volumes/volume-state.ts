/**
 * What a node knows about a cluster volume: whether tasks may use the data here. It is on disk, so that two nodes never
 * write to the same volume, whatever the managers have missed or repeated.
 */
import { ClusterError } from '#lib';
import { CopyPhase } from '#proto';
import type { TaskVolume, WorkRemoveVolume } from '#proto';

export interface VolumeState {
  /** Incremented by the managers whenever the data moves to another node or is replaced. */
  readonly epoch: number;
  /**
   * `open`: tasks use it. `closed`: another node gets the data, and tasks up to this epoch are rejected. `receiving`:
   * the data is incomplete. `received`: complete, and not used yet.
   */
  readonly phase: 'open' | 'closed' | 'receiving' | 'received';
  /** Names the last complete copy from another node; empty = none. The sender tracks what has changed since. */
  readonly copy: string;
  /** It is closed for a restore or a conversion on this node, and no other node gets the data. */
  readonly isStaying?: boolean;
}

const copyPhases: Readonly<Record<VolumeState['phase'], CopyPhase>> = {
  open: CopyPhase.OPEN,
  closed: CopyPhase.CLOSED,
  receiving: CopyPhase.RECEIVING,
  received: CopyPhase.RECEIVED,
};

/** For the managers, a closed copy is one that another node may have continued. */
export const reportedPhase = ({ phase, isStaying }: VolumeState): CopyPhase =>
  phase === 'closed' && isStaying === true ? CopyPhase.OPEN : copyPhases[phase];

/** Tasks wait after this error, since the data may come back. `folder`: where it should be. */
export const missingData = (folder: string): ClusterError =>
  new ClusterError('DATA_LOSS', `its data is missing on this node (${folder})`);

/** DATA_LOSS unless the copy is the volume's data. Another one shows when the wrong disk is mounted, or none. */
export function requireCurrent(state: VolumeState | undefined, sinceEpoch: number): void {
  if (state?.phase === 'receiving')
    throw new ClusterError('DATA_LOSS', 'its data is not complete on this node');
  if (state !== undefined && state.epoch > 0 && state.epoch < sinceEpoch)
    throw new ClusterError('DATA_LOSS', 'this node has only an outdated copy of its data');
}

function refused(message: string): ClusterError {
  return new ClusterError('FAILED_PRECONDITION', message);
}

type Opening = Pick<TaskVolume, 'epoch' | 'isNew' | 'sinceEpoch'>;

/** Whether the host has data that does not belong to the new volume. */
export function isReplacing(state: VolumeState | undefined, { epoch, isNew }: Opening): boolean {
  return isNew && state !== undefined && state.epoch < epoch;
}

/** Whether a task gets an empty folder. All others need the data. */
export function isCreating(state: VolumeState | undefined, volume: Opening): boolean {
  return volume.isNew && (state === undefined || isReplacing(state, volume));
}

/** The state after a task begins to use the volume. FAILED_PRECONDITION if it must not, DATA_LOSS if it must wait. */
export function opened(state: VolumeState | undefined, volume: Opening): VolumeState {
  const { epoch } = volume;
  if (state === undefined || isReplacing(state, volume)) return { epoch, phase: 'open', copy: '' };
  requireCurrent(state, volume.sinceEpoch);
  if (epoch < state.epoch || (state.phase === 'closed' && epoch === state.epoch))
    throw refused('its data has moved to another node, or was replaced');
  return { epoch, phase: 'open', copy: '' };
}

/** After this, only tasks with a later epoch may use the data here. */
export function closed(
  state: VolumeState | undefined,
  epoch: number,
  sinceEpoch: number,
  isStaying = false,
): VolumeState {
  if (state === undefined) return { epoch, phase: 'closed', copy: '' };
  requireCurrent(state, sinceEpoch);
  if (epoch < state.epoch) throw refused('the request is outdated');
  const isLeaving = state.epoch === epoch && reportedPhase(state) === CopyPhase.CLOSED;
  return {
    epoch,
    phase: 'closed',
    copy: state.copy,
    ...(isStaying && !isLeaving && { isStaying }),
  };
}

/** `epoch`: the volume's epoch once it is here. */
export function receiving(state: VolumeState | undefined, epoch: number): VolumeState {
  if (state === undefined) return { epoch, phase: 'receiving', copy: '' };
  if (
    epoch < state.epoch ||
    (epoch === state.epoch && (state.phase === 'open' || state.phase === 'closed'))
  )
    throw refused('the request is outdated');
  return { epoch, phase: 'receiving', copy: isInTheWay(state, epoch) ? '' : state.copy };
}

/**
 * Whether the host has complete data that a copy with this epoch would overwrite. It is set aside: it may be the only
 * copy, and the managers of a restored cluster may not know of it.
 */
export function isInTheWay(state: VolumeState | undefined, epoch: number): boolean {
  if (state === undefined || state.phase === 'receiving') return false;
  return state.phase !== 'received' || state.epoch !== epoch;
}

/**
 * After all files of a copy are durable. The final copy leaves `copy` unchanged: a retry again contains all that
 * has changed since then.
 */
export function received(state: VolumeState, copy: string, isFinal: boolean): VolumeState {
  return isFinal ? { ...state, phase: 'received' } : { ...state, copy };
}

/** Whether the request may delete the data. A move leaves only its closed source, or its target. */
export function isRemovable(
  state: VolumeState | undefined,
  { epoch, isLeftover }: WorkRemoveVolume,
): boolean {
  if (state === undefined) return true;
  if (!isLeftover || state.phase === 'receiving') return state.epoch <= epoch;
  return state.phase !== 'open' && state.epoch === epoch;
}

/** The locks and the state of the volumes' folders. UNAVAILABLE while a volume is locked. */
export interface VolumeLocks {
  /** INVALID_ARGUMENT for a text that is no id. */
  pathOf(volumeId: string): string;
  /** Tasks may still use the volume. */
  read(volumeId: string): { readonly path: string } & Disposable;
  write<T>(volumeId: string, work: (path: string) => Promise<T>): Promise<T>;
  change(path: string, next: (state: VolumeState | undefined) => VolumeState): Promise<void>;
  /** The node's report may have changed. */
  changed(): void;
}
