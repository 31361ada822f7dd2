import test from 'ava';
import { ClusterError } from '#lib';
import type { NodeStream } from '#proto';
import { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';
import { VolumeStreams } from '#agent/volumes/volume-streams';

test('an unread copy is closed with its request, so that the other node can send again', async (t) => {
  const streams = new VolumeStreams(new SimulatedVolumes(), () => []);
  const request = new AbortController();
  streams.expect('copy1', request.signal);
  const failed: string[] = [];
  const stream: NodeStream = {
    incoming: { [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }) },
    send: () => Promise.resolve(),
    end: () => undefined,
    fail: ({ code }) => failed.push(code),
  };
  const receive = new Map(streams.handlers()).get('volume-receive');
  const served = receive?.(stream, Buffer.from('copy1'), new AbortController().signal);
  // For example, the disk is full.
  request.abort(new ClusterError('CANCELLED', 'the request is done'));
  await served;
  t.deepEqual(failed, ['CANCELLED']);
});
