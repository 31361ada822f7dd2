import test from 'ava';
import { ClusterError } from '#lib';
import { TaskState, TaskVolume, VolumeSendMode, WorkSendVolume } from '#proto';
import type { NodeStream } from '#proto';
import { SimulatedVolumes } from '#agent/runtime/simulated/simulated-volumes';
import { VolumeStreams, volumeData } from '#agent/volumes/volume-streams';
import { container, viewOf } from '#test/_support/task-views';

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

test('a backup fails if a task has started that it did not pause', async (t) => {
  const volumes = new SimulatedVolumes();
  const volume = TaskVolume.create({ volumeId: 'v1', epoch: 1, isNew: true });
  await volumes.open(volume);
  volumes.write('v1', 'rows');
  const request = WorkSendVolume.create({ ...volume, mode: VolumeSendMode.ARCHIVE });
  const { signal } = new AbortController();
  const backUp = (before: number, after: number): Promise<unknown> => {
    let pid = before;
    const currentTasks = () => {
      const containers = [{ ...container('running'), pid }];
      return [viewOf({ state: TaskState.RUNNING, containers, task: { volumes: [volume] } })];
    };
    const all = Array.fromAsync(volumeData(request, { volumes, currentTasks }, signal));
    pid = after;
    return all;
  };
  await backUp(1, 1);
  await t.throwsAsync(backUp(1, 2), { message: /a task started during the backup/ });
});
