/** Mutants that lose the data of volumes. */
import { sim } from './mutant.ts';
import type { Mutant } from './mutant.ts';

export const volumeMutants: readonly Mutant[] = [
  {
    name: 'missing-folder-created',
    breaks: 'a task waits if its node lacks the folder of its volume',
    edits: [
      {
        file: 'agent/volumes/volume-state.ts',
        find: 'return volume.isNew && (state === undefined || isReplacing(state, volume));',
        replace: 'return state === undefined || isReplacing(state, volume);',
      },
    ],
    suite: sim('volumes', 40),
  },
  {
    name: 'first-reported-copy-adopted',
    breaks: 'after a cluster restore, a copy is adopted only if no node can have a newer one',
    edits: [
      {
        file: 'manager/volumes/plan-volume.ts',
        find: 'return isCertain || isOver',
        replace: 'return true',
      },
    ],
    suite: sim('volumes', 40),
  },
  {
    name: 'move-overwrites-kept-copy',
    breaks: 'a move sets aside the complete data that its target has',
    edits: [
      {
        file: 'agent/volumes/volume-state.ts',
        find: "return state.phase !== 'received' || state.epoch !== epoch;",
        replace: 'return state.epoch > epoch;',
      },
    ],
    suite: sim('volumes', 40),
  },
  {
    name: 'snapshot-after-last-pass',
    breaks: 'a snapshot that was acknowledged survives a move',
    edits: [
      {
        file: 'agent/volumes/sized/snapshot-rules.ts',
        find: "state?.phase === 'closed' && state.epoch >= epoch",
        replace: "state?.phase === 'closed' && state.epoch > epoch",
      },
    ],
    suite: sim('volumes', 40),
  },
  {
    name: 'move-replaces-standby-snapshot',
    breaks: 'after a failover the volumes of a task are from one moment',
    edits: [
      {
        file: 'manager/volumes/plan-standby.ts',
        find: 'string => `move-${nodeId}`;',
        replace: 'string => nodeId;',
      },
    ],
    suite: sim('volumes', 40),
  },
  {
    name: 'failover-beside-later-volume',
    breaks: 'a volume does not fail over by itself if another one of its task has later writes',
    edits: [
      {
        file: 'manager/volumes/volume-users.ts',
        find: 'usesCopy(one) || (isLostToo(one) && hasCopy(one))',
        replace: '!isLostToo(one) || hasCopy(one)',
      },
    ],
    suite: sim('volumes', 40),
  },
];
