/** Reads and writes chart archives: NAME-VERSION.tgz containing a single folder NAME. */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createGunzip, gzipSync } from 'node:zlib';
import tar from 'tar-stream';
import { ClusterError, messageOf } from '#lib';
import type { Chart, ChartFiles } from '#spec/chart/chart';
import { chartBytesMax, chartFilesMax, tooLarge } from './chart-folder-io.ts';

type TarEntry = Readable & { readonly header: tar.Header };

/** Returns the files with the top-level folder stripped. `place` names the archive in errors. */
export async function unpackChart(place: string, archive: Uint8Array): Promise<ChartFiles> {
  const files = new Map<string, Uint8Array>();
  let bytes = 0;
  const extract = tar.extract();
  const unzip = createGunzip();
  unzip.on('error', (error) => extract.destroy(error));
  Readable.from([archive]).pipe(unzip).pipe(extract);
  try {
    for await (const entry of extract as AsyncIterable<TarEntry>) {
      const { name, type, size } = entry.header;
      bytes += size;
      if (bytes > chartBytesMax || files.size >= chartFilesMax) throw tooLarge(place);
      const path = pathInChart(name);
      const isFile = type === 'file' || type === 'contiguous-file';
      if (isFile && path !== undefined) files.set(path, await buffer(entry));
      entry.resume();
    }
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${place} is not a chart archive: ${messageOf(error)}`,
      { cause: error },
    );
  } finally {
    unzip.destroy();
    extract.destroy();
  }
  return files;
}

/** Undefined for the top-level folder itself. INVALID_ARGUMENT for a name that escapes it. */
function pathInChart(name: string): string | undefined {
  const parts = name.split('/').filter((part) => part !== '' && part !== '.');
  if (parts.includes('..') || name.includes('\\'))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `the archive contains an illegal file name: ${name}`,
    );
  return parts.length < 2 ? undefined : parts.slice(1).join('/');
}

function entriesOf(
  { files, charts }: Chart,
  path: string,
): readonly (readonly [string, Uint8Array])[] {
  return [
    ...[...files].map(([name, bytes]) => [`${path}/${name}`, bytes] as const),
    ...charts.flatMap((one) => entriesOf(one, `${path}/charts/${one.metadata.name}`)),
  ];
}

/** Deterministic: the same chart always produces the same bytes. */
export async function packChart(chart: Chart): Promise<Uint8Array> {
  const { name } = chart.metadata;
  const pack = tar.pack();
  const mtime = new Date(0);
  // Helm reads the first file as Chart.yaml.
  const isFirst = ([path]: readonly [string, unknown]): number =>
    path === `${name}/Chart.yaml` ? 0 : 1;
  const entries = entriesOf(chart, name).toSorted((a, b) => isFirst(a) - isFirst(b));
  for (const [path, bytes] of entries)
    pack.entry({ name: path, mtime, mode: 0o644 }, Buffer.from(bytes));
  pack.finalize();
  return gzipSync(await buffer(pack), { level: 9 });
}
