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
];
