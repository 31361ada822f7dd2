/** Snapshots and clones of volumes. */
import { ClusterError, newId } from '#lib';
import {
  CloneVolumeResponse,
  CreateSnapshotResponse,
  ListSnapshotsResponse,
  RemoveSnapshotResponse,
  RestoreSnapshotResponse,
  VolumeSpec,
  compactTime,
  hasSnapshots,
  isUserSnapshot,
  parseSnapshotId,
  snapshotId,
  snapshotNamePattern,
} from '#proto';
import type { Snapshot, Volume } from '#proto';
import { checkedVolumeSpec, quoted } from '#spec/validation';
import { untilConnected } from '../../base/agent-requests/index.ts';
import { findNode, findVolume } from '../../base/objects/refs.ts';
import { nameOf, refused, requireIdle } from '../../volumes/data-requests.ts';
import { NodeTransfers } from '../../volumes/index.ts';
import { listSnapshots, removeSnapshots, takeSnapshots } from '../../volumes/node-requests.ts';
import { replacedSnapshotOf } from '../../volumes/run-operation.ts';
import {
  beginClone,
  beginRestore,
  findSnapshot,
  requireSnapshots,
  specOfClone,
} from '../../volumes/snapshot-requests.ts';
import { canTakeSnapshot, groupOf } from '../../volumes/volume-groups.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

type SnapshotHandlers = Pick<
  ControlHandlers,
  'createSnapshot' | 'listSnapshots' | 'removeSnapshot' | 'restoreSnapshot' | 'cloneVolume'
>;

export function snapshotHandlers(options: ControlOptions): SnapshotHandlers {
  const { store, work, clock, random, log, confinement } = options;
  const transfers = new NodeTransfers(work, clock);
  /** The volume, once its node can be asked. */
  const reach = async (ref: string, signal: AbortSignal): Promise<Volume> => {
    await store.readBarrier(signal);
    const volume = store.view((tx) => findVolume(tx, ref));
    await untilConnected(work, clock, [store.view((tx) => requireSnapshots(tx, volume))]);
    return volume;
  };
  const lookUp = async (volume: Volume, ref: string, signal: AbortSignal): Promise<Snapshot> =>
    findSnapshot(volume, await listSnapshots(transfers, volume, signal), ref);
  return {
    async createSnapshot(request, { signal }) {
      const name = request.name || compactTime(clock.now());
      if (!snapshotNamePattern.test(name))
        throw new ClusterError(
          'INVALID_ARGUMENT',
          `invalid snapshot name ${quoted(name)}: use letters, digits, _ . -, at most 64 characters`,
        );
      const volume = await reach(request.ref, signal);
      confinement?.requireBackup(volume, undefined);
      if (volume.operation?.isStopping === true) requireIdle(volume);
      const group = store.view((tx) => groupOf(tx, volume));
      const taken = store.view((tx) =>
        group.filter((one) => one === volume || canTakeSnapshot(tx, one)),
      );
      const snapshot = snapshotId(clock.now(), 'manual', name);
      await takeSnapshots(transfers, taken, { snapshot }, signal);
      log.info('snapshot created', { id: volume.id, snapshot });
      const warnings = group
        .filter((one) => !taken.includes(one))
        .map((one) => `its tasks also mount volume ${nameOf(one)}, which got no snapshot`);
      const volumes = taken.map(nameOf);
      return CreateSnapshotResponse.create({
        snapshot: parseSnapshotId(snapshot),
        volumes,
        warnings,
      });
    },

    async listSnapshots({ ref }, { signal }) {
      await store.readBarrier(signal);
      const { nodeId, isFresh, spec } = store.view((tx) => findVolume(tx, ref));
      if (spec?.storage !== undefined && (nodeId === '' || isFresh))
        return ListSnapshotsResponse.create();
      const all = await listSnapshots(transfers, await reach(ref, signal), signal);
      return ListSnapshotsResponse.create({ snapshots: all.filter(isUserSnapshot) });
    },

    async removeSnapshot(request, { signal }) {
      const volume = await reach(request.ref, signal);
      confinement?.requireRestore(volume, undefined, volume.nodeId);
      const { id, name } = await lookUp(volume, request.snapshot, signal);
      const user = store.view((tx) =>
        [...tx.list('volume')].find(
          ({ id: own, operation }) =>
            operation?.snapshot === id && (operation.sourceId || own) === volume.id,
        ),
      );
      if (user !== undefined)
        throw refused(`snapshot ${name} is being restored or cloned: try again when that is done`);
      await removeSnapshots(transfers, volume, { ids: [id] }, signal);
      log.info('snapshot removed', { id: volume.id, snapshot: id });
      return RemoveSnapshotResponse.create();
    },

    async restoreSnapshot(request, { signal }) {
      const volume = await reach(request.ref, signal);
      const { id: snapshot, name } = await lookUp(volume, request.snapshot, signal);
      const linked = request.isAlone ? [] : store.view((tx) => groupOf(tx, volume)).slice(1);
      const others: Volume[] = [];
      for (const one of linked.filter(hasSnapshots))
        if ((await listSnapshots(transfers, one, signal)).some(({ id }) => id === snapshot))
          others.push(one);
      if (others.length > 0 && !request.includesOthers)
        throw refused(
          `its tasks also mount ${others.map(nameOf).join(', ')}, where snapshot ${name} is from the same moment: add --all to restore them together, or --only`,
        );
      const volumes = [volume, ...others];
      for (const one of volumes) confinement?.requireRestore(one, undefined, one.nodeId);
      const restore = { id: newId(random), snapshot, startedAtMs: clock.now() };
      const result = await store.update((tx) => beginRestore(tx, volumes, restore));
      log.info('snapshot is being restored', { id: volume.id, snapshot });
      return RestoreSnapshotResponse.create({
        volumes: volumes.map(({ id }) => committed(result, 'volume', id)),
        replaced: parseSnapshotId(replacedSnapshotOf(restore)),
      });
    },

    async cloneVolume({ ref, name, labels, nodeRef, snapshot: given }, { signal }) {
      const snapshot =
        given === '' ? '' : (await lookUp(await reach(ref, signal), given, signal)).id;
      const id = newId(random);
      const result = await store.update((tx) => {
        const source = findVolume(tx, ref);
        confinement?.requireBackup(source, undefined);
        const spec = checkedVolumeSpec(VolumeSpec.create(specOfClone(source, name, labels)));
        const node = nodeRef === '' ? undefined : findNode(tx, nodeRef);
        if (node !== undefined)
          confinement?.requireRestore({ ...source, spec }, undefined, node.id);
        const request = { id: newId(random), startedAtMs: clock.now() };
        beginClone(tx, { id, spec, source, snapshot, node }, request);
      });
      log.info('volume is being cloned', { id, name });
      return CloneVolumeResponse.create({ volume: committed(result, 'volume', id) });
    },
  };
}
