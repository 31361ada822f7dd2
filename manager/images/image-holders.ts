import type { HeldImages } from '#proto';

/** Maximum nodes that `of` returns; enough to choose a source from. */
const foundMax = 64;

/** Which nodes have which images, by digest, as reported by their agents. */
export class ImageHolders {
  /** By digest, then node: when it was loaded from an archive; 0 = it came from a registry. */
  readonly #nodes = new Map<string, Map<string, number>>();
  readonly #images = new Map<string, readonly string[]>();

  /** Replaces the images of a node. */
  set(nodeId: string, images: HeldImages['images']): void {
    this.remove(nodeId);
    for (const { digest, loadedAtMs } of images) this.#add(nodeId, digest, loadedAtMs);
    this.#images.set(
      nodeId,
      images.map(({ digest }) => digest),
    );
  }

  /** Adds one image before the node's next report. */
  note(nodeId: string, digest: string, loadedAtMs: number): void {
    const known = this.#images.get(nodeId);
    if (known === undefined) return;
    this.#add(nodeId, digest, loadedAtMs);
    if (!known.includes(digest)) this.#images.set(nodeId, [...known, digest]);
  }

  remove(nodeId: string): void {
    for (const digest of this.#images.get(nodeId) ?? []) {
      const nodes = this.#nodes.get(digest);
      nodes?.delete(nodeId);
      if (nodes?.size === 0) this.#nodes.delete(digest);
    }
    this.#images.delete(nodeId);
  }

  clear(): void {
    this.#nodes.clear();
    this.#images.clear();
  }

  /** Some nodes with the image. `isLoaded`: only those that have it from an archive. */
  of(digest: string, isLoaded: boolean): readonly string[] {
    const found: string[] = [];
    for (const [nodeId, loadedAtMs] of this.#nodes.get(digest) ?? []) {
      if (found.length === foundMax) break;
      if (!isLoaded || loadedAtMs > 0) found.push(nodeId);
    }
    return found;
  }

  has(digest: string, nodeId: string): boolean {
    return this.#nodes.get(digest)?.has(nodeId) === true;
  }

  /** When the node loaded the image from an archive; 0 = it did not. */
  loadedAtMs(digest: string, nodeId: string): number {
    return this.#nodes.get(digest)?.get(nodeId) ?? 0;
  }

  #add(nodeId: string, digest: string, loadedAtMs: number): void {
    const nodes = this.#nodes.get(digest) ?? new Map<string, number>();
    nodes.set(nodeId, loadedAtMs);
    this.#nodes.set(digest, nodes);
  }
}
