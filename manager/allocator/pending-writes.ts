/**
 * Ids of objects being written, by table. Separate sets instead of joined keys: V8 interns every
 * string looked up in a set in a process-wide table, which blocks everything while it grows.
 */
export class PendingWrites {
  readonly networks = new Set<string>();
  readonly services = new Set<string>();
  readonly tasks = new Set<string>();

  get isEmpty(): boolean {
    return this.networks.size + this.services.size + this.tasks.size === 0;
  }

  clear(): void {
    this.networks.clear();
    this.services.clear();
    this.tasks.clear();
  }
}
