/**
 * Length-prefixed messages on separate connections. They use the same port as gRPC and are distinguished by ALPN.
 */
import { ClusterError } from '#lib';

/** Protocol of agent sessions: the agent sends `AgentMessage`, the manager `ManagerMessage`. */
export const sessionProtocol = 'tessera-session/1';
/** Protocol of connections that carry Raft messages only. */
export const raftLinkProtocol = 'tessera-raft/1';

/** Protocol of streams between nodes: see `node-stream-io.ts`. */
export const streamProtocol = 'tessera-stream/1';

/**
 * Protocol of a connection to a task's socket for Docker's API, without frames: the node sends the task's id, the manager
 * answers with one byte, and the rest is the client's HTTP.
 */
export const taskSocketProtocol = 'tessera-docker/1';

/** Maximum size of a message, without the length prefix. */
export const frameBytesMax = 4 << 20;
const lengthBytes = 4;

/** Encodes a frame: the length of the message (big-endian), then the message. */
export function frameOf(message: Uint8Array): Uint8Array {
  const frame = Buffer.allocUnsafe(lengthBytes + message.length);
  frame.writeUInt32BE(message.length);
  frame.set(message, lengthBytes);
  return frame;
}

/** Splits a byte stream into messages. */
export class FrameReader {
  #pieces: Uint8Array[] = [];
  #bytes = 0;

  /** Number of buffered bytes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Returns the messages that `piece` completes. INVALID_ARGUMENT for an invalid frame. */
  *read(piece: Uint8Array): Generator<Uint8Array> {
    this.push(piece);
    for (let frame = this.next(); frame !== undefined; frame = this.next()) yield frame;
  }

  push(piece: Uint8Array): void {
    this.#pieces.push(piece);
    this.#bytes += piece.length;
  }

  /** The next complete message; INVALID_ARGUMENT for an invalid frame. */
  next(): Uint8Array | undefined {
    if (this.#bytes < lengthBytes) return undefined;
    const head = this.#joined(lengthBytes);
    const length = new DataView(head.buffer, head.byteOffset).getUint32(0);
    if (length > frameBytesMax)
      throw new ClusterError('INVALID_ARGUMENT', `invalid frame length: ${length}`);
    if (this.#bytes < lengthBytes + length) return undefined;
    return this.#take(lengthBytes + length).subarray(lengthBytes);
  }

  /** Joins pieces until the first one has at least `bytes`. */
  #joined(bytes: number): Uint8Array {
    const first = this.#pieces[0];
    if (first !== undefined && first.length >= bytes) return first;
    const all = new Uint8Array(this.#bytes);
    let at = 0;
    for (const piece of this.#pieces) {
      all.set(piece, at);
      at += piece.length;
    }
    this.#pieces = [all];
    return all;
  }

  #take(bytes: number): Uint8Array {
    const first = this.#joined(bytes);
    const rest = first.subarray(bytes);
    if (rest.length === 0) this.#pieces.shift();
    else this.#pieces[0] = rest;
    this.#bytes -= bytes;
    return first.subarray(0, bytes);
  }
}
