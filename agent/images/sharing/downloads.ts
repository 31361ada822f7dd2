/** The blobs being downloaded; other nodes can fetch them while the download runs. */
export interface Download {
  /** The ref of the write in the content store. */
  readonly ref: string;
  readonly sizeBytes: number;
  readonly done: Promise<void>;
}

export class Downloads {
  readonly #running = new Map<string, Download>();

  of(digest: string): Download | undefined {
    return this.#running.get(digest);
  }

  /** One at a time for each digest. */
  async run(
    digest: string,
    { ref, sizeBytes }: Pick<Download, 'ref' | 'sizeBytes'>,
    work: () => Promise<void>,
  ): Promise<void> {
    const done = work();
    this.#running.set(digest, { ref, sizeBytes, done });
    try {
      await done;
    } finally {
      this.#running.delete(digest);
    }
  }
}
