import test from 'ava';
import { nextStep } from '#agent/volumes/mirror/next-step';
import type { LocalCopy } from '#agent/volumes/mirror/next-step';
import { HeldMirror, MirrorOrder, MirrorPhase, MirrorRole, VolumeMirror } from '#proto';

const nothing: LocalCopy = {
  ...{ nodeId: 'n1', held: undefined, drbd: undefined, dataEpoch: undefined, reservedBytes: 0 },
  ...{ isLinked: false, isOpen: false, isMounted: false, isUsed: false },
  ...{ isCutOff: false, isSealed: false, isCompared: false, resting: new Set() },
};

const order = (role: MirrorRole, fields: Partial<VolumeMirror>): MirrorOrder =>
  MirrorOrder.create({
    role,
    dataEpoch: 2,
    mirror: VolumeMirror.create({ sinceEpoch: 2, epoch: 1, ...fields }),
  });

test('a late order to create the volume does not replace the data that it has by now', (t) => {
  const first = order(MirrorRole.PRIMARY, { isBlank: true });
  t.is(nextStep(first, nothing).kind, 'create');
  t.is(nextStep(first, { ...nothing, dataEpoch: 1 }).kind, 'create');
  t.is(nextStep(first, { ...nothing, dataEpoch: 2 }).kind, 'idle');
});

test('a secondary that was catching up does not count as complete when the copies must meet', (t) => {
  const meeting = order(MirrorRole.SECONDARY, { epoch: 2, phase: MirrorPhase.MEETING });
  const held = HeldMirror.create({ sinceEpoch: 2, epoch: 1 });
  t.like(nextStep(meeting, { ...nothing, held }), { kind: 'store', held: { isComplete: false } });
});
