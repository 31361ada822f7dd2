/**
 * Desired contents of the load balancer's table, apart from its skeleton. Tracks what has changed since the last write and
 * returns it as transactions for `nft -f`. Pure.
 */
import { assert } from '#lib';
import { innerMaps, loadBalancerTable, skeleton, skeletonNames } from './structure.ts';
import type { Part } from './structure.ts';

/** Elements by map or set, then key; elements of sets have an empty value. */
export type Elements = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** Contents of the table in the kernel. `kinds`: the kind of each chain, map and set, by name. */
export interface Listing {
  readonly elements: Elements;
  readonly kinds: ReadonlyMap<string, Part['kind']>;
}

/**
 * Transactions are atomic, but a packet may read one map before and the next one after: it picks a number for the old
 * count of backends and looks it up in the new map. So everything that is looked up is added one step before the first
 * reference to it and deleted one step after the last.
 */
export interface TableChange {
  /** Transactions, in order; empty when nothing has changed. */
  readonly steps: readonly string[];
  /** Elements added and deleted. */
  readonly elementCount: number;
}

interface Held {
  readonly part: Part;
  users: number;
  isInKernel: boolean;
}

/** Unused parts kept for reuse; when there are more, all of them are deleted. */
const unusedPartsMax = 64;

const where = `inet ${loadBalancerTable}`;

export class TableContents {
  readonly #elements = new Map<string, Map<string, string>>();
  /** Kernel values of the elements that have changed since the last write; undefined = absent. */
  readonly #before = new Map<string, Map<string, string | undefined>>();
  readonly #parts = new Map<string, Held>();
  #elementCount = 0;

  get elementCount(): number {
    return this.#elementCount;
  }

  get elements(): Elements {
    return this.#elements;
  }

  get isEmpty(): boolean {
    return this.#elementCount === 0;
  }

  set(map: string, key: string, value = ''): void {
    const elements = inner(this.#elements, map);
    const old = elements.get(key);
    if (old === value) return;
    this.#remember(map, key, old);
    if (old === undefined) this.#elementCount++;
    elements.set(key, value);
  }

  delete(map: string, key: string): void {
    const elements = this.#elements.get(map);
    const old = elements?.get(key);
    if (elements === undefined || old === undefined) return;
    this.#remember(map, key, old);
    this.#elementCount--;
    elements.delete(key);
    if (elements.size === 0) this.#elements.delete(map);
  }

  /** Adds a user of the part. Parts are identified by name. */
  use(part: Part): void {
    const held = this.#parts.get(part.name) ?? { part, users: 0, isInKernel: false };
    held.users++;
    this.#parts.set(part.name, held);
  }

  release(part: Part): void {
    const held = this.#parts.get(part.name);
    assert(
      held !== undefined && held.users > 0,
      'a part must not be released more often than it is used',
    );
    held.users--;
  }

  /** Changes since the last call; they count as written from then on. */
  take(): TableChange {
    const changes: ElementChange[] = [];
    for (const [map, keys] of this.#before)
      for (const [key, old] of keys) changes.push({ map, key, old, now: this.#value(map, key) });
    return this.#change(changes);
  }

  /** The whole table, replacing the existing one. Counts as written. */
  takeAll(): TableChange {
    for (const [name, held] of this.#parts) {
      held.isInKernel = false;
      if (held.users === 0) this.#parts.delete(name);
    }
    const changes: ElementChange[] = [];
    for (const [map, keys] of this.#elements)
      for (const [key, now] of keys) changes.push({ map, key, old: undefined, now });
    const { steps, elementCount } = this.#change(changes);
    const table = `table ${where} {}\ndelete table ${where}\ntable ${where} {\n  ${skeleton}\n}\n`;
    return { steps: [[table, ...steps].join('')], elementCount };
  }

  /** Changes that bring the existing table, whose skeleton is intact, to the desired contents. Counts as written. */
  takeDifference(listing: Listing): TableChange {
    for (const [name, held] of this.#parts) held.isInKernel = listing.kinds.has(name);
    // Parts left by a previous run that are no longer used.
    for (const [name, kind] of listing.kinds) {
      if (skeletonNames.has(name) || this.#parts.has(name)) continue;
      const part: Part = { kind, name, lines: [], isKept: false };
      this.#parts.set(name, { part, users: 0, isInKernel: true });
    }
    const changes: ElementChange[] = [];
    const maps = new Set([...this.#elements.keys(), ...listing.elements.keys()]);
    for (const map of maps) {
      const wanted = this.#elements.get(map);
      const listed = listing.elements.get(map);
      for (const [key, old] of listed ?? [])
        if (wanted?.get(key) !== old) changes.push({ map, key, old, now: wanted?.get(key) });
      for (const [key, now] of wanted ?? [])
        if (listed?.has(key) !== true) changes.push({ map, key, old: undefined, now });
    }
    return this.#change(changes);
  }

  /** Whether the listing matches the desired contents. */
  matches({ elements, kinds }: Listing): boolean {
    for (const [name, { users }] of this.#parts) if (users > 0 && !kinds.has(name)) return false;
    const names = new Set([...this.#elements.keys(), ...elements.keys()]);
    return [...names].every((name) => {
      const wanted = this.#elements.get(name);
      const listed = elements.get(name);
      if (wanted?.size !== listed?.size) return false;
      for (const [key, value] of wanted ?? []) if (listed?.get(key) !== value) return false;
      return true;
    });
  }

  #value(map: string, key: string): string | undefined {
    return this.#elements.get(map)?.get(key);
  }

  #remember(map: string, key: string, old: string | undefined): void {
    const before = inner(this.#before, map);
    if (!before.has(key)) before.set(key, old);
  }

  #change(changes: readonly ElementChange[]): TableChange {
    this.#before.clear();
    const real = changes.filter(({ old, now }) => old !== now);
    const isLate = ({ map, now }: ElementChange): boolean =>
      now === undefined && innerMaps.has(map);
    const deleted = this.#unneeded();
    const steps = [
      this.#missing().map(partText),
      elementLines(real.filter((change) => !isLate(change))),
      [
        ...elementLines(real.filter(isLate)),
        // Chains first: they refer to maps.
        ...deleted
          .filter(({ kind }) => kind === 'chain')
          .map(({ name }) => `delete chain ${where} ${name}`),
        ...deleted
          .filter(({ kind }) => kind !== 'chain')
          .map(({ kind, name }) => `delete ${kind} ${where} ${name}`),
      ],
    ];
    return {
      steps: steps.flatMap((lines) => (lines.length === 0 ? [] : [`${lines.join('\n')}\n`])),
      elementCount: real.length,
    };
  }

  #missing(): readonly Part[] {
    const missing: Part[] = [];
    for (const held of this.#parts.values()) {
      if (held.users === 0 || held.isInKernel) continue;
      held.isInKernel = true;
      missing.push(held.part);
    }
    return missing;
  }

  #unneeded(): readonly Part[] {
    const unused = [...this.#parts.values()].filter(({ users }) => users === 0);
    const kept = unused.filter(({ part, isInKernel }) => part.isKept && isInKernel);
    const isCrowded = kept.length > unusedPartsMax;
    const deleted: Part[] = [];
    for (const { part, isInKernel } of unused) {
      if (isInKernel && part.isKept && !isCrowded) continue;
      this.#parts.delete(part.name);
      if (isInKernel) deleted.push(part);
    }
    return deleted;
  }
}

interface ElementChange {
  readonly map: string;
  readonly key: string;
  readonly old: string | undefined;
  readonly now: string | undefined;
}

function inner<V>(outer: Map<string, Map<string, V>>, key: string): Map<string, V> {
  let found = outer.get(key);
  if (found === undefined) {
    found = new Map();
    outer.set(key, found);
  }
  return found;
}

function partText({ kind, name, lines }: Part): string {
  return `table ${where} {\n  ${kind} ${name} {\n    ${lines.join('\n    ')}\n  }\n}`;
}

/** Deletions come first. */
function elementLines(changes: readonly ElementChange[]): readonly string[] {
  const deleted = changes.flatMap(({ map, key, old }) =>
    old === undefined ? [] : [{ map, text: key }],
  );
  const added = changes.flatMap(({ map, key, now }) =>
    now === undefined ? [] : [{ map, text: now === '' ? key : `${key} : ${now}` }],
  );
  return [...linesOf('delete', deleted), ...linesOf('add', added)];
}

function linesOf(
  change: 'add' | 'delete',
  entries: readonly { readonly map: string; readonly text: string }[],
): readonly string[] {
  const byMap = new Map<string, string[]>();
  for (const { map, text } of entries) {
    const texts = byMap.get(map);
    if (texts === undefined) byMap.set(map, [text]);
    else texts.push(text);
  }
  return [...byMap].map(
    ([map, texts]) => `${change} element ${where} ${map} { ${texts.join(', ')} }`,
  );
}
