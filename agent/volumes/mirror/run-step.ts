/** Does one step of `next-step.ts`. */
import { assertNever, newId } from '#lib';
import type { Random } from '#lib';
import { HeldMirror } from '#proto';
import type { MirrorOrder } from '#proto';
import type { LocalCopy, Step } from './next-step.ts';
import type { MirrorHost } from './ports.ts';

export async function runStep(
  step: Step,
  order: MirrorOrder,
  copy: LocalCopy,
  { drbd, files, random }: Omit<MirrorHost, 'tunnel'> & { readonly random: Random },
): Promise<void> {
  const { volumeId: id, mirror } = order;
  switch (step.kind) {
    case 'idle':
      return undefined;
    case 'store':
      return files.store(id, step.held);
    case 'create':
    case 'wrap':
    case 'reset':
      if (step.kind === 'create') await files.create(id, mirror?.sizeBytes ?? 0);
      if (step.kind === 'wrap') await files.wrap(id);
      await drbd.createMetadata(id, step.origin);
      return files.store(id, step.held);
    case 'connect':
      return drbd.connect(id, order.peerId, step.discards);
    case 'fence':
      return drbd.setFencing(id, step.isOn);
    case 'attach':
      return drbd.setAttachment(id, newId(random));
    case 'seal':
      return drbd.disconnect(id);
    case 'up':
    case 'down':
    case 'disconnect':
    case 'promote':
    case 'resume':
    case 'compare':
      return drbd[step.kind](id);
    case 'format':
      await files.format(id, order.filesystem);
      return files.store(id, HeldMirror.create({ ...copy.held, isUnformatted: false }));
    case 'link':
      return files.link(id, order.dataEpoch);
    case 'unlink':
    case 'open':
    case 'unwrap':
      return files[step.kind](id);
    case 'release':
      await files.close(id);
      return drbd.demote(id);
    case 'depose':
      await drbd.disconnect(id);
      // In this order: a program that is still alive would take its frozen writes for done.
      await files.killUsers(id);
      await drbd.resume(id);
      return drbd.demote(id);
    case 'kill':
      return files.killUsers(id);
    case 'reserve':
      return files.reserve(id, mirror?.sizeBytes ?? 0);
    case 'remove':
      return files.remove(id, step.isKept);
    default:
      return assertNever(step);
  }
}
