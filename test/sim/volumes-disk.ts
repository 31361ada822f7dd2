import { ClusterError } from '#lib';
import { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';

/** The folder with a host's volumes, on a disk that can be full. */
export class VolumeDisk extends SimulatedVolumes {
  isFull = false;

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
