/** Streams between nodes: processes in tasks, files, volumes. See `proto/node-stream.ts` for how to use them. */
export { connectNodes } from './open-stream.ts';
export { StreamHub } from './stream-hub-io.ts';
