/**
 * The events that one manager has, as segments of consecutive commits. Every manager derives the same events from the
 * same commits, so a segment of one fills a gap of another, and versions identify commits on all of them.
 */
import type { Clock, Ms } from '#lib';
import { EventGap, EventGapReason, EventSegment, RecordedEvent } from '#proto';
import type { HistoryFiles } from './history-files.ts';
import { eventBytesMax, eventBytesMin, historyAgeMaxMs } from './limits.ts';

/** The newest segment is rewritten until it has this size or age. */
const segmentBytesMax = 128 << 10;
const segmentAgeMaxMs: Ms = 3_600_000;
const segmentsMax = 4_096;
/** Segments that wait in memory while they cannot be written; the oldest become a gap. */
const unsavedMax = 32;

/** The commits after `afterVersion`, up to `lastVersion`, and when they happened. */
export type Span = Pick<EventSegment, 'afterVersion' | 'lastVersion' | 'firstMs' | 'lastMs'>;

interface Entry {
  readonly afterVersion: number;
  lastVersion: number;
  firstMs: Ms;
  lastMs: Ms;
  bytes: number;
  /** Its file, which is outdated if `nameOf` gives another name; '' = none yet. */
  name: string;
  /** Set while it grows or is not saved. */
  content: { readonly events: Uint8Array[]; readonly gaps: EventGap[] } | undefined;
}

/** The name is the index: a start reads no file. */
const nameOf = ({ afterVersion, lastVersion, firstMs, lastMs, bytes }: Entry): string =>
  ['events', afterVersion, lastVersion, firstMs, lastMs, bytes].join('-');

function entryOf(name: string): Entry[] {
  if (!/^events(?:-\d+){5}$/.test(name)) return [];
  const [, afterVersion = 0, lastVersion = 0, firstMs = 0, lastMs = 0, bytes = 0] = name
    .split('-')
    .map(Number);
  return [{ afterVersion, lastVersion, firstMs, lastMs, bytes, name, content: undefined }];
}

function segmentOf({ afterVersion, lastVersion, firstMs, lastMs, content }: Entry): EventSegment {
  const [events, gaps] = [[...(content?.events ?? [])], [...(content?.gaps ?? [])]];
  return EventSegment.create({ afterVersion, lastVersion, firstMs, lastMs, events, gaps });
}

export interface RecordedCommit {
  /** The version of the state before it. */
  readonly afterVersion: number;
  readonly version: number;
  readonly atMs: Ms;
  readonly events: readonly RecordedEvent[];
  /** Some of its events were left out. */
  readonly isCut: boolean;
}

export class EventJournal {
  readonly #files: HistoryFiles;
  readonly #clock: Clock;
  /** In order of version, without overlaps. */
  #entries: Entry[] = [];
  /** The entry that grows; always the last. */
  #open: Entry | undefined;
  /** Files to delete. */
  readonly #obsolete = new Set<string>();
  #bytesMax = eventBytesMax;

  constructor(files: HistoryFiles, clock: Clock) {
    this.#files = files;
    this.#clock = clock;
  }

  /** Oldest first. */
  get spans(): readonly Span[] {
    return this.#entries;
  }

  get bytes(): number {
    return this.#entries.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Whether another segment fits without displacing one. */
  get hasRoom(): boolean {
    return this.bytes + 2 * segmentBytesMax <= this.#bytesMax && this.#entries.length < segmentsMax;
  }

  /** The ranges of versions that no segment covers, oldest first. */
  get holes(): readonly Span[] {
    return this.#entries.flatMap((next, at) => {
      const { lastVersion: afterVersion = 0, lastMs = 0 } = this.#entries[at - 1] ?? {};
      if (afterVersion === next.afterVersion) return [];
      const times = { firstMs: lastMs, lastMs: Math.max(lastMs, next.firstMs) };
      return [{ afterVersion, lastVersion: next.afterVersion, ...times }];
    });
  }

  /** Once, before anything else. A crash can leave two files of a segment: the longer one counts. */
  load(names: readonly string[]): void {
    const found = names
      .flatMap(entryOf)
      .toSorted((a, b) => a.afterVersion - b.afterVersion || b.lastVersion - a.lastVersion);
    for (const entry of found)
      if (entry.afterVersion < (this.#entries.at(-1)?.lastVersion ?? 0))
        this.#obsolete.add(entry.name);
      else this.#entries.push(entry);
  }

  /** Whether the commit is new; after a restart the log repeats those that were recorded. */
  accepts(version: number, atMs: Ms): boolean {
    const last = this.#entries.at(-1);
    if (last === undefined || version > last.lastVersion) return true;
    if (this.#entries.findLast(({ lastMs }) => atMs <= lastMs) !== undefined) return false;
    // A new commit with an old version: the state was set back, as by a restore of etcd, and versions are used again.
    this.#drop(({ lastVersion }) => lastVersion >= version);
    return true;
  }

  /** A commit that `accepts` has accepted. */
  append({ afterVersion, version, atMs, events, isCut }: RecordedCommit): void {
    const recorded = this.#entries.at(-1)?.lastVersion ?? 0;
    const entry = this.#entryAfter(Math.max(afterVersion, recorded), atMs);
    entry.lastVersion = version;
    entry.firstMs = Math.min(entry.firstMs, atMs);
    entry.lastMs = Math.max(entry.lastMs, atMs);
    for (const event of events) {
      const encoded = RecordedEvent.encode(event);
      entry.content?.events.push(encoded);
      entry.bytes += encoded.length;
    }
    if (!isCut) return;
    const gaps = entry.content?.gaps ?? [];
    const isContinued = atMs - (gaps.at(-1)?.toMs ?? -Infinity) < 60_000;
    const fromMs = (isContinued ? gaps.pop()?.fromMs : undefined) ?? atMs;
    gaps.push(EventGap.create({ reason: EventGapReason.TOO_MANY, fromMs, toMs: atMs }));
  }

  /** The state has reached `version` by commits that were not seen here. */
  skipTo(version: number): void {
    if (version > (this.#entries.at(-1)?.lastVersion ?? 0))
      this.#entryAfter(version, this.#clock.now());
  }

  /** Adds what a segment of another manager has of the holes. */
  fill(segment: EventSegment): void {
    for (const hole of this.holes) {
      const afterVersion = Math.max(hole.afterVersion, segment.afterVersion);
      const lastVersion = Math.min(hole.lastVersion, segment.lastVersion);
      if (afterVersion >= lastVersion) continue;
      const events = segment.events.filter((bytes) => {
        const { version } = RecordedEvent.decode(bytes);
        return version > afterVersion && version <= lastVersion;
      });
      const { firstMs, lastMs } = segment;
      const bytes = events.reduce((sum, { length }) => sum + length, 0);
      const content = { events, gaps: [...segment.gaps] };
      const at = this.#entries.findIndex((entry) => entry.afterVersion >= lastVersion);
      const entry = { afterVersion, lastVersion, firstMs, lastMs, bytes, name: '', content };
      this.#entries.splice(at, 0, entry);
    }
  }

  /** undefined if it has been deleted. A damaged one is deleted, so that another manager can replace it. */
  async read(span: Span): Promise<EventSegment | undefined> {
    const entry = this.#entries.find((one) => one === span);
    if (entry === undefined) return undefined;
    if (entry.content !== undefined) return segmentOf(entry);
    const bytes = await this.#files.read(entry.name);
    if (bytes !== undefined) return EventSegment.decode(bytes);
    const isNewest = entry === this.#entries.at(-1);
    this.#drop((one) => one === entry);
    if (isNewest) this.skipTo(entry.lastVersion);
    return undefined;
  }

  /** Applies the limits and writes what has changed. One call at a time; it may be repeated after an error. */
  async save(): Promise<void> {
    const room = await this.#files.room();
    const savedBytes = this.#entries.reduce((sum, one) => sum + (one.name ? one.bytes : 0), 0);
    this.#bytesMax = Math.min(eventBytesMax, Math.max(eventBytesMin, savedBytes + room));
    this.#prune();
    await this.#removeObsolete();
    for (const entry of this.#entries.filter(({ content }) => content !== undefined)) {
      const name = nameOf(entry);
      if (name !== entry.name) {
        await this.#files.write(name, EventSegment.encode(segmentOf(entry)));
        if (entry.name !== '') this.#obsolete.add(entry.name);
        entry.name = name;
        if (!this.#entries.includes(entry)) this.#obsolete.add(name);
      }
      if (entry !== this.#open && name === nameOf(entry)) entry.content = undefined;
    }
    await this.#removeObsolete();
  }

  #entryAfter(afterVersion: number, atMs: Ms): Entry {
    const open = this.#open;
    const isEmpty = open?.afterVersion === open?.lastVersion;
    if (
      open?.lastVersion === afterVersion &&
      (isEmpty || (open.bytes < segmentBytesMax && atMs - open.firstMs < segmentAgeMaxMs))
    )
      return open;
    // An empty segment only marks the end of a hole, as the new one does.
    this.#drop((one) => one.afterVersion === one.lastVersion);
    const unsaved = this.#entries.filter(({ content }) => content !== undefined);
    if (unsaved.length > unsavedMax) this.#drop((one) => one === unsaved[0]);
    this.#open = {
      ...{ afterVersion, lastVersion: afterVersion, firstMs: atMs, lastMs: atMs },
      ...{ bytes: 0, name: '', content: { events: [], gaps: [] } },
    };
    this.#entries.push(this.#open);
    return this.#open;
  }

  /** The newest segment stays: it tells which commits have been recorded. */
  #prune(): void {
    const oldestMs = this.#clock.now() - historyAgeMaxMs;
    const expired = new Set<Entry>();
    let { bytes } = this;
    for (const entry of this.#entries.slice(0, -1)) {
      const fits = bytes <= this.#bytesMax && this.#entries.length - expired.size <= segmentsMax;
      if (fits && entry.lastMs >= oldestMs) break;
      expired.add(entry);
      bytes -= entry.bytes;
    }
    this.#drop((entry) => expired.has(entry));
  }

  #drop(isDropped: (entry: Entry) => boolean): void {
    for (const { name } of this.#entries.filter(isDropped)) if (name) this.#obsolete.add(name);
    this.#entries = this.#entries.filter((entry) => !isDropped(entry));
    if (this.#open !== this.#entries.at(-1)) this.#open = undefined;
  }

  async #removeObsolete(): Promise<void> {
    for (const name of this.#obsolete) {
      await this.#files.remove(name);
      this.#obsolete.delete(name);
    }
  }
}
