/** The records of a volume `db` with two copies, on n1 and n2, and what nodes report about it. */
import { CopyPhase, HeldMirror, MirrorPhase, VolumeMirror } from '#proto';
import type { HeldCopy, Volume } from '#proto';
import { aSizedVolume, dataCopy, disk } from './sized-objects.ts';

export const aMirror = (init: Partial<VolumeMirror> = {}): VolumeMirror =>
  VolumeMirror.create({
    sinceEpoch: 1,
    epoch: 3,
    phase: MirrorPhase.PAIRED,
    secondaryId: 'n2',
    primaryAttachment: 'a',
    secondaryAttachment: 'b',
    sizeBytes: disk.sizeBytes,
    ...init,
  });

export const unproven = { primaryAttachment: '', secondaryAttachment: '' } as const;
export const alone = { ...unproven, phase: MirrorPhase.ALONE } as const;

export const aMirroredVolume = (mirror: Partial<VolumeMirror> = {}): Volume =>
  aSizedVolume({ mirror: aMirror(mirror) }, { copies: 2 });

export const aMirrorCopy = (isComplete = true): HeldCopy =>
  dataCopy(0, {
    phase: CopyPhase.MIRROR,
    folder: '_copy',
    mirror: HeldMirror.create({ sinceEpoch: 1, epoch: 3, isComplete }),
  });
