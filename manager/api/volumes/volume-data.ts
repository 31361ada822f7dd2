/** Moves, backs up and restores volume data. */
import { ClusterError } from '#lib';
import {
  AdoptVolumeResponse,
  CancelVolumeMoveResponse,
  MoveVolumeResponse,
  RestoreVolumeResponse,
  VolumeChunk,
  VolumeSendMode,
  WorkReceiveVolume,
  WorkSendVolume,
} from '#proto';
import type { RestoreVolumeHeader, RestoreVolumeRequest, Volume } from '#proto';
import { parseStoreUrl } from '#spec/validation';
import { untilConnected } from '../../base/agent-requests/index.ts';
import {
  NodeTransfers,
  isRestoredInPlace,
  archiveKey,
  backupKey,
  objectStoreOf,
  restoredVolume,
} from '../../volumes/index.ts';
import { placeOnNode } from '../../volumes/backup-places.ts';
import { diskObstacle } from '../../volumes/plan-operation.ts';
import { parseSnapshotLocation } from '../../volumes/restic-repositories.ts';
import { ResticBackups } from './restic-backups.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { findVolume } from '../../base/objects/refs.ts';
import {
  adopt,
  endMove,
  nameOf,
  refused,
  requireKeptSafe,
  requireObjectStores,
  restoreTarget,
  secretFor,
  sourceOf,
  startMove,
} from '../../volumes/data-requests.ts';

type VolumeDataHandlers = Pick<
  ControlHandlers,
  'moveVolume' | 'cancelVolumeMove' | 'adoptVolume' | 'backupVolume' | 'restoreVolume'
>;

async function* chunksAfterHeader(
  parts: AsyncIterator<RestoreVolumeRequest>,
): AsyncGenerator<Uint8Array> {
  for (;;) {
    const { done, value } = await parts.next();
    if (done === true) return;
    if (value.part?.kind !== 'chunk')
      throw new ClusterError('INVALID_ARGUMENT', 'only chunks may follow the header');
    yield value.part.chunk;
  }
}

export function volumeDataHandlers(options: ControlOptions): VolumeDataHandlers {
  const { store, work, clock, log } = options;
  const transfers = new NodeTransfers(work, clock);
  const restic = new ResticBackups(options);
  const restore = async (
    header: RestoreVolumeHeader,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<Volume> => {
    const { volume, node } = store.view((tx) => {
      const found = findVolume(tx, header.ref);
      return { volume: found, node: restoreTarget(tx, found, header.nodeRef) };
    });
    const snapshot = parseSnapshotLocation(header.url);
    const repository = snapshot && restic.find(volume, snapshot.place, header, snapshot.volumeName);
    // Of a tar archive.
    const url = snapshot === undefined ? header.url : '';
    const file = store.view((tx) => placeOnNode(tx, url));
    if (file !== undefined) options.confinement?.requireNodeFiles(volume);
    options.confinement?.requireRestore(
      volume,
      url === '' || file !== undefined ? undefined : secretFor(volume, header),
      header.nodeRef === '' ? '' : node.id,
    );
    await untilConnected(work, clock, [node, file?.node ?? node]);
    const nodes = store.view((tx) => [...tx.list('node')]);
    const { epoch, disk } = restoredVolume(volume, node, nodes, clock.now());
    const keepsData = !isRestoredInPlace(volume, node);
    if (keepsData) requireKeptSafe(volume, node);
    const obstacle = disk && diskObstacle(node, disk, 0);
    if (obstacle !== undefined) throw refused(obstacle);
    const request = WorkReceiveVolume.create({
      volumeId: volume.id,
      epoch,
      keepsData,
      disk,
      mode: VolumeSendMode.ARCHIVE,
    });
    if (snapshot && repository)
      await restic.restore(node, repository, snapshot.id, request, signal);
    else if (url === '') await transfers.receive(node.id, request, signal, () => chunks);
    else if (file !== undefined)
      await transfers.restore(file.node.id, file.path, node.id, request, signal);
    else {
      requireObjectStores(node);
      const place = parseStoreUrl(header.url);
      const secret = secretFor(volume, header);
      const source = store.view((tx) => objectStoreOf(tx, secret, place, archiveKey(place)));
      await transfers.download(node.id, { ...request, store: source }, signal);
    }
    const result = await store.update((tx) => {
      const current = findVolume(tx, volume.id);
      if (current.epoch !== volume.epoch || current.nodeId !== volume.nodeId)
        throw refused(`volume ${nameOf(volume)} was used or moved in the meantime: try again`);
      restoreTarget(tx, current, node.id);
      tx.update('volume', restoredVolume(current, node, nodes, clock.now()));
    });
    log.info('volume restored', { id: volume.id, nodeId: node.id });
    return committed(result, 'volume', volume.id);
  };
  return {
    async moveVolume({ ref, nodeRef }) {
      const result = await store.update((tx) => startMove(tx, ref, nodeRef, clock.now()));
      return MoveVolumeResponse.create({ volume: committed(result, 'volume', result.value) });
    },

    async cancelVolumeMove({ ref }) {
      const result = await store.update((tx) => endMove(tx, ref, clock.now()));
      log.info('volume move cancelled', { id: result.value });
      return CancelVolumeMoveResponse.create({ volume: committed(result, 'volume', result.value) });
    },

    async adoptVolume({ ref, nodeRef }) {
      const result = await store.update((tx) => adopt(tx, ref, nodeRef, clock.now()));
      const volume = committed(result, 'volume', result.value);
      log.info('volume copy adopted', { id: volume.id, nodeId: volume.nodeId });
      return AdoptVolumeResponse.create({ volume });
    },

    async *backupVolume(request, { signal }) {
      const { ref, url } = request;
      await store.readBarrier(signal);
      const { volume, node } = store.view((tx) => {
        const found = findVolume(tx, ref);
        return { volume: found, node: sourceOf(tx, found) };
      });
      const prepare = async (): Promise<void> => {
        if (!request.skipsCommand) await restic.runCommand(volume, signal);
      };
      if (request.format === 'restic')
        return yield* restic.backUp(
          volume,
          node,
          restic.find(volume, url, request),
          prepare,
          signal,
        );
      if (request.format !== '')
        throw new ClusterError('INVALID_ARGUMENT', "the format must be 'restic', or empty for tar");
      options.confinement?.requireBackup(
        volume,
        url === '' ? undefined : secretFor(volume, request),
      );
      await untilConnected(work, clock, [node]);
      const { id: volumeId, epoch, sinceEpoch } = volume;
      if (url !== '') {
        requireObjectStores(node);
        const place = parseStoreUrl(url);
        const key = backupKey(place, nameOf(volume), clock.now());
        const target = store.view((tx) =>
          objectStoreOf(tx, secretFor(volume, request), place, key),
        );
        await prepare();
        let storedBytes = 0;
        for await (storedBytes of transfers.upload(volume, target, 0, signal))
          yield VolumeChunk.create({ storedBytes });
        yield VolumeChunk.create({ storedBytes, storedUrl: `s3://${place.bucket}/${key}` });
        return;
      }
      await prepare();
      const send = WorkSendVolume.create({
        volumeId,
        epoch,
        sinceEpoch,
        mode: VolumeSendMode.ARCHIVE,
      });
      for await (const chunk of transfers.send(node.id, send, signal))
        yield VolumeChunk.create({ chunk });
    },

    async *restoreVolume(request, { signal }) {
      const parts = request[Symbol.asyncIterator]();
      const first = await parts.next();
      const part = first.done === true ? undefined : first.value.part;
      if (part?.kind !== 'header')
        throw new ClusterError('INVALID_ARGUMENT', 'the first message must be the header');
      await store.readBarrier(signal);
      const volume = await restore(part.header, chunksAfterHeader(parts), signal);
      yield RestoreVolumeResponse.create({ volume });
    },
  };
}
