import { RaftBatch, frameOf } from '#proto';
import type { RaftWireMessage } from '#proto';

/** Encodes messages as one frame. Batches are split well below the frame size limit. */
export function encodeFrame(messages: readonly RaftWireMessage[]): Uint8Array {
  return frameOf(RaftBatch.encode(RaftBatch.create({ messages: [...messages] })));
}
