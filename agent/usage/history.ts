/** All time series of a node, bounded in age and number. */
import type { Ms } from '#lib';
import { SavedSeries, coarseUsage, fineUsage } from '#proto';
import { Ring } from './ring.ts';
import type { Fold } from './ring.ts';

const used = { cpus: 'sum', memoryBytes: 'sum', peakCpus: 'max', peakMemoryBytes: 'max' } as const;

/** The columns of each kind of series. A saved series with other columns is not restored. */
export const columns = {
  task: used,
  node: { ...used, tasks: 'sum' },
  /** The service's tasks on this node. It outlasts their own series, however often they are replaced. */
  service: { ...used, tasks: 'sum', oomKills: 'sum', oomLimitBytes: 'max' },
  /** The requests for a service through this node's proxy, as rates. */
  route: { requests: 'sum', errors: 'sum', timedRequests: 'sum', durationMs: 'sum' },
} as const satisfies Readonly<Record<string, Readonly<Record<string, Fold>>>>;

export type SeriesKind = keyof typeof columns;
export type Column<Kind extends SeriesKind> = keyof (typeof columns)[Kind] & string;
export type Sample<Kind extends SeriesKind> = Readonly<Record<Column<Kind>, number>>;

/** What a series is about. */
export interface Subject {
  readonly id: string;
  /** Of a task. */
  readonly serviceId?: string;
  readonly slot?: number;
}

export interface Series extends Required<Subject> {
  readonly fine: Ring;
  readonly coarse: Ring;
}

/** How many series of each kind are kept besides those that still get samples. */
export const endedMax: Readonly<Record<SeriesKind, number>> = {
  task: 200,
  node: 1,
  service: 200,
  route: 1_000,
};

const kinds = Object.keys(columns) as readonly SeriesKind[];
const lastUseOf = ({ fine, coarse }: Series): Ms => fine.endMs || coarse.endMs;

export class History {
  readonly #series: Readonly<Record<SeriesKind, Map<string, Series>>> = {
    task: new Map(),
    node: new Map(),
    service: new Map(),
    route: new Map(),
  };

  get byteLength(): number {
    return kinds
      .flatMap((kind) => this.all(kind))
      .reduce((sum, { fine, coarse }) => sum + fine.byteLength + coarse.byteLength, 0);
  }

  get(kind: SeriesKind, id: string): Series | undefined {
    return this.#series[kind].get(id);
  }

  /** The series that had a sample last come first. */
  all(kind: SeriesKind): readonly Series[] {
    return [...this.#series[kind].values()].toSorted((a, b) => lastUseOf(b) - lastUseOf(a));
  }

  add<Kind extends SeriesKind>(kind: Kind, subject: Subject, atMs: Ms, sample: Sample<Kind>): void {
    const { fine, coarse } = this.get(kind, subject.id) ?? this.#create(kind, subject);
    const values = (Object.keys(columns[kind]) as Column<Kind>[]).map((name) => sample[name]);
    fine.add(atMs, values);
    coarse.add(atMs, values);
  }

  /** Call after the samples of `atMs` are added: drops what is too old, and ended series beyond `endedMax`. */
  trim(atMs: Ms): void {
    for (const kind of kinds) {
      const all = this.#series[kind];
      for (const { id, fine, coarse } of all.values()) {
        fine.expire(atMs);
        coarse.expire(atMs);
        if (coarse.endMs === 0) all.delete(id);
      }
      if (all.size <= endedMax[kind]) continue;
      const ended = this.all(kind).filter(({ fine }) => fine.endMs <= atMs);
      for (const { id } of surplusOf(ended, endedMax[kind])) all.delete(id);
    }
  }

  save(): readonly SavedSeries[] {
    return kinds.flatMap((kind) =>
      this.all(kind).map(({ fine, coarse, ...subject }) =>
        SavedSeries.create({
          kind,
          ...subject,
          columns: Object.keys(columns[kind]),
          rings: [fine.save(), coarse.save()],
        }),
      ),
    );
  }

  restore(saved: readonly SavedSeries[]): void {
    for (const one of saved) {
      const kind = kinds.find((known) => known === one.kind);
      if (kind === undefined || one.columns.join() !== Object.keys(columns[kind]).join()) continue;
      const { fine, coarse } = this.#create(kind, one);
      for (const ring of one.rings)
        [fine, coarse].find(({ stepMs }) => stepMs === ring.stepMs)?.restore(ring);
    }
  }

  #create(kind: SeriesKind, { id, serviceId = '', slot = 0 }: Subject): Series {
    const folds = Object.values(columns[kind]);
    const rings = { fine: new Ring(fineUsage, folds), coarse: new Ring(coarseUsage, folds) };
    const series = { id, serviceId, slot, ...rings };
    this.#series[kind].set(id, series);
    return series;
  }
}

/**
 * `ended`: newest first. Keeps the newest of each service, then the second newest of each, and so on, so that a crash
 * loop displaces only the tasks of its own service.
 */
function surplusOf(ended: readonly Series[], keptMax: number): readonly Series[] {
  if (ended.length <= keptMax) return [];
  const counts = new Map<string, number>();
  const ranked = ended.map((series) => {
    const rank = counts.get(series.serviceId) ?? 0;
    counts.set(series.serviceId, rank + 1);
    return { series, rank };
  });
  return ranked
    .toSorted((a, b) => a.rank - b.rank)
    .slice(keptMax)
    .map(({ series }) => series);
}
