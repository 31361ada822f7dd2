/** A database-like image: runs as a normal user, with a file in its `VOLUME`. */
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage, ociArchive } from '../../scripts/image-archive.ts';

const owner = { uid: 1000, gid: 1000 };

/** An archive with the image `store:1`. */
export async function storeArchive(): Promise<Uint8Array> {
  const { layers, config } = busyboxImage([], { User: 'app', Volumes: { '/var/lib/store': {} } });
  const store = [
    { kind: 'directory', path: 'var/lib' },
    { kind: 'directory', path: 'var/lib/store', mode: 0o700, ...owner },
    { kind: 'file', path: 'var/lib/store/seed', content: 'from the image\n', ...owner },
  ] as const;
  const built = await buildImage({ names: ['store:1'], config, layers: [...layers, store] });
  return await ociArchive([built]);
}
