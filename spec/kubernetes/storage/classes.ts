/** The storage classes that give a claim's volume a size. With any other class it is a folder. */
import { UsageError } from '#lib';
import type { VolumeStorage } from '#proto';
import { requireValidStorage, sizeBytesMin } from '../../validation/validate-volume.ts';
import { storageInFile } from '../../volume-storage.ts';
import { quantityOf } from '../quantity.ts';
import type { Field } from '../read/field.ts';

/** Its volumes can be mounted on any node. */
export const sharedClass = 'tessera-shared';
const mirroredClass = 'tessera-two-copies';
const filesystems = new Map([
  ['tessera-btrfs', 'btrfs'],
  ['tessera-ext4', 'ext4'],
  [mirroredClass, 'btrfs'],
  [sharedClass, 'btrfs'],
]);

const prefix = 'tessera.io/';
const annotated = [
  'snapshot-every',
  'snapshot-keep',
  'deployment-snapshots',
  'standby-every',
  'copies',
  'compare-every',
];

/** Undefined for other classes. The field stays unread, so that those get their note. */
export function filesystemOf(spec: Field): string | undefined {
  const { node } = spec.get('storageClassName');
  return node?.kind === 'scalar' ? filesystems.get(node.text) : undefined;
}

/** `claim`: a PersistentVolumeClaim, or a template of one. Undefined = a folder. */
export function storageOf(claim: Field): VolumeStorage | undefined {
  const spec = claim.get('spec');
  const annotations = claim.get('metadata', 'annotations');
  const filesystem = filesystemOf(spec);
  const given = new Map<string, string | undefined>();
  for (const [key, field] of annotations.entries()) {
    const text = field.text();
    if (!key.startsWith(prefix)) continue;
    const name = key.slice(prefix.length);
    if (!annotated.includes(name))
      throw field.problem(
        `unknown annotation: use ${annotated.map((one) => prefix + one).join(', ')}`,
      );
    if (filesystem === undefined) throw field.problem('needs storageClassName: tessera-btrfs');
    given.set(name, text);
  }
  if (filesystem === undefined) return undefined;
  const request = spec.get('resources', 'requests', 'storage');
  const sizeBytes = quantityOf(request);
  if (sizeBytes === undefined) throw request.problem('is required with this storage class');
  if (spec.get('storageClassName').text() === mirroredClass && !given.has('copies'))
    given.set('copies', '2');
  if (spec.get('storageClassName').text() === sharedClass) given.set('access', 'many');
  for (const key of ['storageClassName', 'resources']) spec.get(key).ignore();
  given.set('size', String(Math.max(sizeBytes, sizeBytesMin))).set('filesystem', filesystem);
  const nameOf = (name: string): string =>
    name === 'size' ? 'resources.requests.storage' : prefix + name;
  try {
    const storage = storageInFile((name) => given.get(name), nameOf);
    if (storage !== undefined) requireValidStorage(storage, nameOf);
    return storage;
  } catch (error) {
    throw error instanceof UsageError ? claim.problem(error.message) : error;
  }
}
