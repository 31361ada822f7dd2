/** Cluster volumes: create, read, remove. */
import { newId } from '#lib';
import {
  CreateVolumeResponse,
  GetVolumeResponse,
  ListVolumesResponse,
  RemoveVolumeResponse,
  UpdateVolumeResponse,
  Volume,
} from '#proto';
import { checkedVolumeSpec } from '#spec/validation';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pageOf } from '../pages.ts';
import { findVolume } from '../../base/objects/refs.ts';
import { ownersOf } from '../../volumes/service-volumes.ts';
import { createVolume, removeVolume, updateVolume } from '../../volumes/write-volume.ts';

type VolumeHandlers = Pick<
  ControlHandlers,
  'createVolume' | 'updateVolume' | 'listVolumes' | 'getVolume' | 'removeVolume'
>;

export function volumeHandlers({ store, random, log }: ControlOptions): VolumeHandlers {
  return {
    async createVolume(request) {
      const spec = checkedVolumeSpec(request.spec);
      const result = await store.update((tx) => {
        const id = newId(random);
        createVolume(tx, id, spec);
        return id;
      });
      log.info('volume created', { id: result.value, name: spec.name });
      const volume = committed(result, 'volume', result.value);
      return CreateVolumeResponse.create({ volume });
    },

    async updateVolume({ ref, version, spec: given }) {
      const spec = checkedVolumeSpec(given);
      const result = await store.update((tx) => updateVolume(tx, ref, version, spec));
      return UpdateVolumeResponse.create({ volume: committed(result, 'volume', result.value) });
    },

    async listVolumes({ afterId }, { signal }) {
      await store.readBarrier(signal);
      const { items, nextAfterId } = pageOf(
        store.readSnapshot().list('volume', afterId),
        (volume) => (volume.isRemoving ? undefined : volume),
        (volume) => Volume.encode(volume),
      );
      return ListVolumesResponse.create({ volumes: items, nextAfterId });
    },

    async getVolume({ ref }, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) => {
        const volume = findVolume(tx, ref);
        return GetVolumeResponse.create({ volume, ...ownersOf(tx, volume) });
      });
    },

    async removeVolume({ ref, isPruning }) {
      const { value: id } = await store.update((tx) => removeVolume(tx, ref, isPruning));
      log.info('volume removed', { id });
      return RemoveVolumeResponse.create({ id });
    },
  };
}
