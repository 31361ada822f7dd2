import { ClusterError } from '#lib';
import { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';

/** The folder with a host's volumes, on a disk that can be full. */
export class VolumeDisk extends SimulatedVolumes {
  isFull = false;

  /** The data of the volume's complete standby copy. */
  standby(volumeId: string): string | undefined {
    const standby = this.sized.standbys.get(volumeId);
    return standby?.snapshots[standby.head];
  }

  /** Every state that a user could get from this disk: also those of snapshots and standby copies. */
  states(ignoredIds: ReadonlySet<string>): readonly string[] {
    const states: string[] = [];
    const add = (snapshots: Readonly<Record<string, string>> = {}): void => {
      for (const id in snapshots) if (!id.includes('.copy.')) states.push(snapshots[id] ?? '');
    };
    for (const [id, { data, snapshots }] of this.held()) {
      if (ignoredIds.has(id)) continue;
      states.push(data);
      add(snapshots);
    }
    for (const [id, { head, snapshots }] of this.sized.standbys) {
      if (ignoredIds.has(id)) continue;
      states.push(snapshots[head] ?? '');
      add(snapshots);
    }
    return states;
  }

  override receive(...[request, chunks]: Parameters<SimulatedVolumes['receive']>): Promise<void> {
    return super.receive(request, this.#whileRoom(chunks));
  }

  async *#whileRoom(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      if (this.isFull) throw new ClusterError('DISK_FULL', 'no space left on device');
      yield chunk;
    }
  }
}
