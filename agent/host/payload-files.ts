/** Port for a task's secrets and configs as files on the host. Real: `payload-files-io.ts`. */

/** One file of a container. */
export interface PayloadFile {
  /** `container/path`, unique in its task. */
  readonly key: string;
  readonly data: Uint8Array;
  readonly uid: number;
  readonly gid: number;
  readonly mode: number;
}

/** All calls are idempotent. RUNTIME_ERROR for host errors. */
export interface PayloadFiles {
  /** Writes files to memory, never to a disk; resolves to their paths by key. Existing ones are left as they are. */
  write(taskId: string, files: readonly PayloadFile[]): Promise<ReadonlyMap<string, string>>;
  /** Removes a task's files, which need not exist. */
  remove(taskId: string): Promise<void>;
}
