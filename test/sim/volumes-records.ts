/**
 * What the tasks have written, and the rule: a copy of data is deleted, overwritten or replaced by an empty one only when
 * a person asked for exactly that, or when another copy is equal. It looks only at containers, disks and what the user did,
 * never at epochs, phases or the managers' list of copies.
 *
 * Every task appends a numbered record after every event. The records that follow an empty volume or a restored archive are
 * one history, and a copy is the text `HISTORY:COUNT`, which stands for the first COUNT records of it. A return to a snapshot
 * or to a standby copy begins a history too.
 */
import type { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';
import { check } from './sim-failure.ts';
import type { VolumeDisk } from './volumes-disk.ts';

export interface History {
  readonly id: number;
  /** The name and id of its volume. */
  readonly name: string;
  readonly volumeId: string;
  count: number;
  /** Tasks are expected to continue it. The others were given up, and must only be kept. */
  isCurrent: boolean;
  /** The last copy may be gone: a restore replaced it, or its disk was destroyed. */
  mayBeGone: boolean;
  /** The history from whose snapshot or standby copy it began. */
  parent?: History;
  /** A disk with all its records was destroyed. */
  wasHit: boolean;
  /** The managers still take the node of that disk for ready, and may delete a copy that was equal. */
  isHitUnnoticed?: () => boolean;
}

/** A running container that has a volume mounted. */
export interface Writer {
  readonly what: string;
  readonly name: string;
  readonly volumeId: string;
  readonly folder: SimulatedVolumes;
  /** Its service has `--on-volume-loss empty`. */
  readonly acceptsLoss: boolean;
  isRunning(): boolean;
}

/** A state to which a volume may go back. */
interface Return {
  readonly volumeId: string;
  readonly data: string;
  /** The earlier data is on another node, where a task may still write to it. */
  readonly isElsewhere: boolean;
}

/** A standby copy that has the last records that are left of a history. */
interface LastStandby {
  readonly history: History;
  readonly count: number;
  readonly folder: SimulatedVolumes;
}

const countIn = (copy: string, { id }: History): number =>
  copy.startsWith(`${id}:`) ? Number(copy.split(':')[1]) : -1;

export const textOf = ({ id, count }: History): string => `${id}:${count}`;

const countOf = (history: History, copies: readonly string[]): number =>
  copies.filter((copy) => copy === textOf(history)).length;

const isLeft = ({ history, count }: LastStandby, copies: readonly string[]): boolean =>
  copies.some((copy) => countIn(copy, history) >= count);

export class Records {
  readonly histories: History[] = [];
  /** Ids of the volumes that a command in progress may remove. */
  removing: readonly string[] = [];
  written = 0;
  /** What clones have does not count as a copy of their originals. */
  readonly cloneIds = new Set<string>();
  readonly #returns = new Set<Return>();
  /** By volume id, all states that it could ever go back to. */
  readonly #returned = new Map<string, readonly string[]>();
  /** Ids of the volumes that have failed over, and have had no task since. */
  readonly #failingOver = new Set<string>();
  #lastStandbys: readonly LastStandby[] = [];
  readonly #copies: () => readonly string[];
  readonly #trace: (text: string) => void;
  readonly #writers = new Map<Writer, History | undefined>();
  /** Ids of the volumes that the user asked to remove. */
  readonly #removed = new Set<string>();
  /** Ids of the volumes that were created after the backup from which the cluster was restored. */
  #forgotten: ReadonlySet<string> = new Set();
  #wasClusterRestored = false;
  /** The copies before the current event, while an archive is offered. */
  #copiesBefore: readonly string[] = [];
  /** Archives that the user has sent, and that no disk has had yet, with what each is to replace. */
  readonly #offered = new Map<History, History[]>();

  /** `copies`: everything on all disks, also on those that are off or not mounted. */
  constructor(copies: () => readonly string[], trace: (text: string) => void) {
    this.#copies = copies;
    this.#trace = trace;
  }

  /** The histories that a task may find in the volume; several if the outcome of a restore is unknown. */
  current(name: string): readonly History[] {
    return this.histories.filter(
      (one) =>
        one.name === name &&
        one.isCurrent &&
        !this.#removed.has(one.volumeId) &&
        !this.#forgotten.has(one.volumeId),
    );
  }

  /** What the running tasks of the volume write to. */
  writing(name: string): readonly History[] {
    return [...this.#writers].flatMap(
      ([writer, history]) => (writer.name === name && history) || [],
    );
  }

  isRemoved(volumeId: string): boolean {
    return this.#removed.has(volumeId);
  }

  started(writer: Writer): void {
    this.#writers.set(writer, undefined);
  }

  removed(volumeIds: readonly string[]): void {
    for (const id of volumeIds) this.#removed.add(id);
  }

  /** The volume's next task may find this state. Returns a function that withdraws that. */
  mayReturn(volumeId: string, data: string, isElsewhere: boolean): () => void {
    const allowed = { volumeId, data, isElsewhere };
    this.#returns.add(allowed);
    this.#returned.set(volumeId, [...(this.#returned.get(volumeId) ?? []), data]);
    return () => void this.#returns.delete(allowed);
  }

  /** The standby copy in this folder becomes the data. */
  failsOver(volumeId: string, folder: SimulatedVolumes | undefined): void {
    this.#failingOver.add(volumeId);
    this.#lastStandbys = this.#lastStandbys.filter(
      (one) => one.history.volumeId !== volumeId || one.folder !== folder,
    );
  }

  isFailingOver(volumeId: string): boolean {
    return this.#failingOver.has(volumeId);
  }

  /** The user sends an archive, which begins a history. */
  offer(name: string, volumeId: string): History {
    const replaced = [...this.current(name)];
    const archive = this.#begin(name, volumeId);
    Object.assign(archive, { isCurrent: false, mayBeGone: true });
    this.#offered.set(archive, replaced);
    this.#copiesBefore = this.#copies();
    return archive;
  }

  /** The restore was acknowledged. */
  restored(archive: History): void {
    for (const other of this.current(archive.name)) other.isCurrent = false;
    Object.assign(archive, { isCurrent: true, mayBeGone: false });
  }

  /** A disk with these copies no longer exists. */
  destroyed(
    copies: readonly string[],
    isUnnoticed: () => boolean,
    others: readonly VolumeDisk[],
  ): void {
    const left = this.#copies();
    this.#lastStandbys = this.#lastStandbys.filter((one) => isLeft(one, left));
    for (const history of this.histories) {
      if (!copies.includes(textOf(history))) continue;
      history.wasHit = true;
      history.isHitUnnoticed = isUnnoticed;
      if (history.mayBeGone || left.includes(textOf(history))) continue;
      history.mayBeGone = true;
      for (const folder of this.#failingOver.has(history.volumeId) ? [] : others) {
        const count = countIn(folder.standby(history.volumeId) ?? '', history);
        if (count >= 0) this.#lastStandbys = [...this.#lastStandbys, { history, count, folder }];
      }
    }
  }

  /** The managers know only the volumes of the backup, and not which histories were given up since. */
  clusterRestored(volumeIds: readonly string[]): void {
    const all = this.histories.map(({ volumeId }) => volumeId);
    this.#forgotten = new Set(all.filter((id) => !volumeIds.includes(id)));
    this.#wasClusterRestored = true;
    for (const history of this.histories) history.isCurrent ||= !this.#offered.has(history);
  }

  /** The archive has at least the records that were written before the backup began. */
  checkBackup(name: string, archive: string, before: readonly History[]): void {
    const [id, count = 0] = archive.split(':').map(Number);
    const isWhole = before.some((one) => (one.id === id && count >= one.count) || one.mayBeGone);
    const isNewer = this.current(name).some(
      (one) => one.id === id && !before.some((old) => old.id === id),
    );
    const isReturn = before.some((one) => this.#returned.get(one.volumeId)?.includes(archive));
    check(
      before.length === 0 || isWhole || isNewer || isReturn,
      () => `the backup of ${name} has '${archive}' instead of ${before.map(textOf).join(' or ')}`,
    );
  }

  afterEvent(): void {
    const [before, copies] = [this.#copiesBefore, this.#copies()];
    for (const [archive, replaced] of this.#offered) {
      if (!copies.includes(textOf(archive))) continue;
      this.#offered.delete(archive);
      archive.isCurrent = true;
      // Only data that the archive has overwritten: what is on other nodes was promised to stay.
      for (const history of replaced)
        history.mayBeGone ||= countOf(history, copies) < countOf(history, before);
    }
    for (const history of this.histories) {
      if (history.mayBeGone || copies.includes(textOf(history))) continue;
      const { name, volumeId } = history;
      history.mayBeGone = history.isHitUnnoticed?.() === true;
      check(
        history.mayBeGone || this.#removed.has(volumeId) || this.removing.includes(volumeId),
        () => `the last copy of ${name} with ${textOf(history)} was deleted or overwritten`,
      );
    }
    for (const last of this.#lastStandbys.filter((one) => !isLeft(one, copies))) {
      const { name, volumeId, id, isHitUnnoticed } = last.history;
      check(
        isHitUnnoticed?.() === true ||
          this.#removed.has(volumeId) ||
          this.removing.includes(volumeId),
        () => `the standby copy of ${name} with ${id}:${last.count} was deleted or overwritten`,
      );
      this.#lastStandbys = this.#lastStandbys.filter((one) => one !== last);
    }
    for (const writer of this.#writers.keys())
      if (!writer.isRunning() || this.#removed.has(writer.volumeId)) this.#writers.delete(writer);
    for (const [writer, known] of this.#writers) this.#write(writer, known);
    if (this.#offered.size > 0) this.#copiesBefore = this.#copies();
  }

  #write(writer: Writer, known: History | undefined): void {
    const { what, name, volumeId, folder } = writer;
    if (this.removing.includes(volumeId)) return;
    const found = folder.read(volumeId) ?? '';
    // The folder was set aside under a task that is about to stop. A real task keeps its mount of that folder.
    if (known !== undefined && found !== textOf(known) && this.#copies().includes(textOf(known))) {
      this.#writers.delete(writer);
      return;
    }
    const history = known ?? this.#continued(writer, found);
    check(
      known === undefined || found === textOf(known),
      () => `${what} wrote ${textOf(history)} to ${name}, and now reads '${found}'`,
    );
    this.#writers.set(writer, history);
    history.count++;
    this.written++;
    folder.write(volumeId, textOf(history));
  }

  /** The history to which a task that has just started adds its records. */
  #continued({ what, name, volumeId, acceptsLoss }: Writer, found: string): History {
    this.#trace(`${what} starts on '${found}'`);
    const current = this.current(name);
    const history = this.histories[Number.parseInt(found, 10)];
    const allowed = [...this.#returns].filter(
      (one) => one.volumeId === volumeId && one.data === found,
    );
    const isLast = history?.isCurrent === true && found === textOf(history);
    if (allowed.some(({ isElsewhere }) => isElsewhere || !isLast)) {
      for (const one of allowed) this.#returns.delete(one);
      this.#failingOver.delete(volumeId);
      for (const other of current) other.isCurrent = false;
      if (history === undefined) return this.#begin(name, volumeId);
      // Its records are part of the new history.
      history.mayBeGone ||= found === textOf(history);
      this.#lastStandbys = this.#lastStandbys.filter(
        (one) => one.history !== history || one.count > countIn(found, history),
      );
      return Object.assign(this.#begin(name, volumeId), { parent: history });
    }
    if (history === undefined) {
      check(
        current.length === 0 ||
          acceptsLoss ||
          (this.#wasClusterRestored && current.every(({ wasHit }) => wasHit)),
        () => `${what} starts on an empty ${name} instead of ${current.map(textOf).join(' or ')}`,
      );
      for (const other of current) other.isCurrent = false;
      return this.#begin(name, volumeId);
    }
    const [rival] = [...this.#writers].find(([, other]) => other === history) ?? [];
    check(rival === undefined, () => `two writers of ${name}: ${what} and ${rival?.what}`);
    if (found === textOf(history)) return history;
    // After a restore of the cluster, nothing is left that knows of the records on a destroyed disk.
    check(
      this.#wasClusterRestored &&
        this.histories.some((one) => one.mayBeGone && (one === history || one.parent === history)),
      () => `${what} starts on an old copy of ${name}: '${found}' instead of ${textOf(history)}`,
    );
    history.isCurrent = false;
    return this.#begin(name, volumeId);
  }

  #begin(name: string, volumeId: string): History {
    const id = this.histories.length;
    const history = {
      id,
      name,
      volumeId,
      count: 0,
      isCurrent: true,
      mayBeGone: false,
      wasHit: false,
    };
    this.histories.push(history);
    return history;
  }
}
