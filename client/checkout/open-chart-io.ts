/** Opens a chart by reference: a folder, an archive, or one in a registry or repository. */
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { ClusterError } from '#lib';
import { readDataFile } from '#lib/text-file-io';
import { chartBytesMax, readChartFolder } from './chart-folder-io.ts';
import { readChart } from '#spec/chart/chart';
import type { Chart, ChartDependency, ChartFiles } from '#spec/chart/chart';
import { fits } from '#spec/chart/resolve-values';

export interface ChartSource {
  /** A path, an address, `REPOSITORY/NAME`, or a name in `repository`. */
  readonly reference: string;
  /** For a chart that is downloaded: may be a constraint, or empty for the newest. */
  readonly version: string;
  /** The address of a classic repository. */
  readonly repository?: string | undefined;
  readonly isDependency?: boolean;
}

/** Downloads an archive. */
type Pull = (source: ChartSource) => Promise<Uint8Array>;

export const isInRepository = (reference: string): boolean =>
  /^\w[\w.-]*\/\w[\w.-]*$/.test(reference) && !reference.endsWith('.tgz');

/** Loaded only for archives, to keep the start short. */
const unpackChart = async (place: string, archive: Uint8Array): Promise<ChartFiles> =>
  (await import('./chart-archive-io.ts')).unpackChart(place, archive);

/** Maximum length of a dependency chain. */
const depthMax = 10;

export async function openChart(source: ChartSource, pull: Pull, depth = 0): Promise<Chart> {
  const { reference } = source;
  if (depth > depthMax)
    throw new ClusterError('INVALID_ARGUMENT', `${reference}: dependencies nested too deeply`);
  const { chart, folder } = await readReference(source, pull);
  const missing = chart.metadata.dependencies.filter(
    (dependency) => !chart.charts.some((one) => fits(one, dependency)),
  );
  const added: Chart[] = [];
  for (const dependency of missing) {
    const at = locationOf(dependency, chart.metadata.name, folder);
    const wanted = { ...at, version: dependency.version, isDependency: true };
    const found = await openChart(wanted, pull, depth + 1);
    if (!fits(found, dependency))
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `chart ${chart.metadata.name} depends on ${dependency.name} ${dependency.version}, but ${at.repository ?? at.reference} has ${found.metadata.name} ${found.metadata.version}`,
      );
    added.push(found);
  }
  return { ...chart, charts: [...chart.charts, ...added] };
}

async function readReference(
  source: ChartSource,
  pull: Pull,
): Promise<{ readonly chart: Chart; readonly folder?: string }> {
  const { reference, repository } = source;
  const isAddress = repository !== undefined || /^[a-z]+:\/\//.test(reference);
  const stats = isAddress ? undefined : await stat(reference).catch(() => undefined);
  // As in Helm, a path that exists takes precedence.
  const isRemote = isAddress || (stats === undefined && isInRepository(reference));
  if (!isRemote && stats?.isDirectory() !== false) {
    const files = await readChartFolder(reference);
    return { chart: await readChart(reference, files, unpackChart), folder: reference };
  }
  const bytes = isRemote
    ? await pull(source)
    : await readDataFile(reference, { bytesMax: chartBytesMax });
  const place = reference.replace(/\?.*/, '');
  return { chart: await readChart(place, await unpackChart(place, bytes), unpackChart) };
}

/** Where to find a dependency that is not in the `charts` folder. */
function locationOf(
  { name, repository }: ChartDependency,
  parent: string,
  folder: string | undefined,
): Pick<ChartSource, 'reference' | 'repository'> {
  // Archives must contain their dependencies: content from a registry must not decide where else we connect.
  const source = folder === undefined ? '' : repository;
  if (source.startsWith('oci://')) return { reference: `${source.replace(/\/$/, '')}/${name}` };
  if (source.startsWith('file://'))
    return { reference: resolve(folder ?? '', source.slice('file://'.length)) };
  if (/^https?:\/\//.test(source)) return { reference: name, repository: source };
  if (/^(?:@|alias:)/.test(source))
    return { reference: `${source.replace(/^(?:@|alias:)/, '')}/${name}` };
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `chart ${parent} depends on ${name}, which is missing in its charts/ directory: add it there, or use a repository with file://, oci:// or https://`,
  );
}
