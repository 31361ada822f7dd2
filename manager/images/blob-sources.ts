/**
 * Which nodes have a blob or are downloading it, so that it comes from the registry once, however many nodes need it.
 * Nodes forward it while they are still receiving it: they form a tree for each blob. Pure.
 */
import type { Ms } from '#lib';

interface Source {
  /** The node from which it gets the blob; undefined = from the registry, or it has the blob. */
  readonly parentId: string | undefined;
  readonly depth: number;
  /** Number of nodes directed to this source. */
  childCount: number;
}

export interface BlobSearch {
  readonly digest: string;
  readonly nodeId: string;
  /** Nodes that failed to deliver the blob. */
  readonly failed: ReadonlySet<string>;
  /** Nodes that have reported the whole image. */
  readonly holders: readonly string[];
  readonly isUsable: (nodeId: string) => boolean;
  /** A manifest is small and comes only from the holders: other nodes do not forward it. */
  readonly isManifest: boolean;
}

interface ChosenSource {
  readonly nodeId: string;
  /** How long the source may send nothing: the nodes upstream of it need time to replace a lost source. */
  readonly patienceMs: Ms;
}

/** The least recently requested blobs are forgotten. */
const blobsMax = 10_000;
/** Per blob; the oldest are dropped, since newer sources serve fewer nodes. */
const sourcesMax = 64;
const patienceMs: Ms = 8_000;
const patiencePerLevelMs: Ms = 2_000;
const patienceMsMax: Ms = 20_000;

export class BlobSources {
  readonly #blobs = new Map<string, Map<string, Source>>();
  /** How often each node was chosen: ties go to the less busy node. */
  readonly #chosen = new Map<string, number>();

  /** The node that should send the blob; undefined = none, so the node downloads it and becomes a source itself. */
  choose(search: BlobSearch): ChosenSource | undefined {
    const { digest, nodeId, failed, isManifest } = search;
    const known = isManifest ? undefined : this.#blobs.get(digest);
    const sources = known ?? new Map<string, Source>();
    // Reinserted below, as the most recently used entry.
    if (!isManifest) this.#blobs.delete(digest);
    this.#leave(sources, nodeId);
    for (const holder of search.holders.slice(0, sourcesMax))
      if (!sources.has(holder))
        sources.set(holder, { parentId: undefined, depth: 0, childCount: 0 });
    sources.delete(nodeId);
    const best = [...sources]
      .filter(([id]) => !failed.has(id) && search.isUsable(id) && !isBelow(sources, id, nodeId))
      .toSorted((a, b) => this.#cost(a) - this.#cost(b))[0];
    if (!isManifest) {
      const [parentId, parent] = best ?? [];
      const depth = parent === undefined ? 0 : parent.depth + 1;
      sources.set(nodeId, { parentId, depth, childCount: 0 });
      trim(sources, sourcesMax);
      this.#blobs.set(digest, sources);
      trim(this.#blobs, blobsMax);
    }
    if (best === undefined) return undefined;
    const [id, source] = best;
    source.childCount++;
    this.#chosen.set(id, (this.#chosen.get(id) ?? 0) + 1);
    trim(this.#chosen, blobsMax);
    const patience = patienceMs + source.depth * patiencePerLevelMs;
    return { nodeId: id, patienceMs: Math.min(patience, patienceMsMax) };
  }

  /** Favors short paths and few receivers per node; an extra receiver costs as much as two extra hops. */
  #cost([nodeId, { depth, childCount }]: readonly [string, Source]): number {
    const busy = this.#chosen.get(nodeId) ?? 0;
    return depth + 2 * childCount + busy / (busy + 1);
  }

  /** These nodes have the blob. */
  note(digest: string, nodeIds: readonly string[]): void {
    const sources = this.#blobs.get(digest) ?? new Map<string, Source>();
    for (const id of nodeIds)
      sources.set(id, { parentId: undefined, depth: 0, childCount: 0, ...sources.get(id) });
    trim(sources, sourcesMax);
    this.#blobs.set(digest, sources);
    trim(this.#blobs, blobsMax);
  }

  /** The node asks again: it no longer receives the blob from its source. */
  #leave(sources: ReadonlyMap<string, Source>, nodeId: string): void {
    const parentId = sources.get(nodeId)?.parentId;
    const parent = parentId === undefined ? undefined : sources.get(parentId);
    if (parent !== undefined) parent.childCount--;
  }
}

/** Whether `id` receives the blob from `ancestorId`, directly or indirectly: each would wait for the other. */
function isBelow(sources: ReadonlyMap<string, Source>, id: string, ancestorId: string): boolean {
  let at: string | undefined = id;
  for (let steps = 0; at !== undefined && steps < sourcesMax; steps++) {
    at = sources.get(at)?.parentId;
    if (at === ancestorId) return true;
  }
  return false;
}

function trim(map: Map<string, unknown>, sizeMax: number): void {
  for (const oldest of map.keys()) {
    if (map.size <= sizeMax) return;
    map.delete(oldest);
  }
}
