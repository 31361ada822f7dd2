/** Mutants that break the rules in docs/internals/decisions/0011-fencing.md, one for each, in their order. */
import { sim } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const nextStep = 'agent/volumes/mirror/next-step.ts';
const planMirror = 'manager/volumes/mirror/plan-mirror.ts';
const suite = sim('mirrors', 1_000);

export const mirrorMutants: readonly Mutant[] = [
  {
    name: 'paired-primary-not-fencing',
    breaks: 'a primary turns fencing off only while it is alone',
    edits: [
      {
        file: nextStep,
        find: 'MirrorRole.SECONDARY || phase !== ALONE;',
        replace: 'MirrorRole.SECONDARY || (phase !== ALONE && phase !== PAIRED);',
      },
    ],
    suite,
  },
  {
    name: 'any-attachment-accepted',
    breaks: 'a copy goes on alone only if it shows its recorded attachment',
    edits: [
      {
        file: planMirror,
        find: "report === undefined || report.attachment === recorded ? recorded : '';",
        replace: 'report?.attachment || recorded;',
      },
    ],
    suite,
  },
  {
    name: 'secondary-waits-for-primary-that-is-back',
    breaks: 'the secondary takes over when the primary has lost its attachment',
    edits: [
      {
        file: planMirror,
        find: "  if (mirror.primaryAttachment === '') return mirror.secondaryId;\n",
        replace: '',
      },
    ],
    suite,
  },
  {
    name: 'paired-without-last-look',
    breaks: 'two copies are current only if the primary still sees them equal once it is fencing',
    edits: [
      {
        file: planMirror,
        find: 'return isInSync(primary) && primary.isPrimary',
        replace: 'return primary.isPrimary',
      },
    ],
    suite,
  },
  {
    name: 'resumed-before-kill',
    breaks: 'a former primary kills its tasks before it ends its freeze',
    edits: [
      {
        file: 'agent/volumes/mirror/run-step.ts',
        find: '      await files.killUsers(id);\n      await drbd.resume(id);',
        replace: '      await drbd.resume(id);\n      await files.killUsers(id);',
      },
    ],
    suite,
  },
  {
    name: 'cut-off-primary-goes-on',
    breaks: 'a primary without managers stays frozen',
    edits: [
      {
        file: nextStep,
        find: "copy.isCutOff && copy.isOpen) return { kind: 'kill' };",
        replace: "copy.isCutOff && copy.isOpen) return { kind: 'resume' };",
      },
    ],
    suite,
  },
  {
    name: 'primary-chosen-without-meeting',
    breaks: 'copies that have both lost their attachment must meet',
    edits: [
      {
        file: planMirror,
        find: '{ ...unproven, phase: MEETING }',
        replace: '{ ...unproven, phase: ALONE }',
      },
    ],
    suite,
  },
  {
    name: 'replaced-secondary-keeps-its-copy',
    breaks: 'a secondary that another node has replaced is copied again in full',
    edits: [
      {
        file: nextStep,
        find: 'held.pairing !== mirror.pairing',
        replace: 'held.pairing > mirror.pairing',
      },
    ],
    suite,
  },
];
