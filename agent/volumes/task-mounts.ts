/** Port for what the host prepares in and around a task's volumes. Real: `task-mounts-io.ts`. */

export interface ScratchVolume {
  readonly name: string;
  readonly isInMemory: boolean;
  /** In memory only; 0 = the kernel's default. */
  readonly sizeBytes: number;
}

/** A relative path in a volume that containers may be changing. */
export interface PathInVolume {
  /** The volume's directory on the host. */
  readonly root: string;
  readonly path: string;
}

/** All calls are idempotent, and complete an interrupted one. RUNTIME_ERROR for host errors. */
export interface TaskMounts {
  /** The directory of a scratch volume, created if it does not exist. */
  scratch(taskId: string, volume: ScratchVolume): Promise<string>;
  /** Only when no container uses them. */
  removeScratch(taskId: string): Promise<void>;
  /** Lets a group read and write all of a volume, unless its top directory shows that this was done. */
  giveToGroup(root: string, gid: number, signal: AbortSignal): Promise<void>;
  /** Lets all users write to a volume, if it is empty and as it was created. */
  openToAll(root: string): Promise<void>;
  /** Where `pin` mounts the subpath of the mount `key`. */
  pinPath(taskId: string, key: string): string;
  /**
   * Mounts a file or directory of a volume where no container can replace it; a missing one is created as a directory.
   * INVALID_SPEC if the path has a symbolic link.
   */
  pin(taskId: string, key: string, subpath: PathInVolume): Promise<void>;
  /** Unmounts all subpaths of a task. Their data stays. */
  unpin(taskId: string): Promise<void>;
  /** Creates an empty file or directory unless the path exists. Fails like `pin`. */
  createMountPoint(point: PathInVolume, isFile: boolean): Promise<void>;
}
