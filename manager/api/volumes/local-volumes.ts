/** Local volumes, of which each node has its own: remove them, or make one a cluster volume. */
import { ClusterError, messageOf, newId, withDeadline } from '#lib';
import type { Ms } from '#lib';
import {
  ConvertVolumeResponse,
  LocalVolumeAction,
  RemoveLocalVolumeResponse,
  VolumeSpec,
  WorkLocalVolume,
} from '#proto';
import type { Node } from '#proto';
import { checkedVolumeSpec } from '#spec/validation';
import { untilConnected } from '../../base/agent-requests/index.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import {
  convert,
  firstEpoch,
  hostOf,
  interrupted,
  removableOn,
  sourceOf,
} from '../../workloads/services/local-volumes.ts';
import { convertedLabel } from '../../volumes/write-volume.ts';

type LocalVolumeHandlers = Pick<ControlHandlers, 'removeLocalVolume' | 'convertVolume'>;

const nodeDeadlineMs: Ms = 30_000;

export function localVolumeHandlers(options: ControlOptions): LocalVolumeHandlers {
  const { store, work, clock, random, log } = options;
  const ask = async (node: Node, request: Partial<WorkLocalVolume>): Promise<void> => {
    await untilConnected(work, clock, [node]);
    const localVolume = WorkLocalVolume.create(request);
    const exchange = work.request(node.id, { kind: 'localVolume', localVolume });
    const done = exchange.answers[Symbol.asyncIterator]().next();
    await withDeadline(clock, nodeDeadlineMs, `node ${hostOf(node)}`, done).finally(() =>
      exchange.cancel(),
    );
  };
  const begin = async (spec: VolumeSpec, nodeRef: string): Promise<{ id: string; node: Node }> => {
    const node = store.view((tx) => sourceOf(tx, spec.name, nodeRef));
    await ask(node, { name: spec.name, action: LocalVolumeAction.CHECK });
    const id = newId(random);
    await store.update((tx) => convert(tx, { id, spec, nodeId: node.id }, clock.now()));
    return { id, node };
  };
  return {
    async removeLocalVolume({ name, nodeRef }, { signal }) {
      await store.readBarrier(signal);
      const nodes = store.view((tx) => removableOn(tx, name, nodeRef));
      for (const node of nodes) {
        await ask(node, { name, action: LocalVolumeAction.REMOVE });
        log.info('local volume removed', { name, nodeId: node.id });
      }
      return RemoveLocalVolumeResponse.create();
    },

    async convertVolume({ name, nodeRef }, { signal }) {
      const spec = checkedVolumeSpec(
        VolumeSpec.create({ name, labels: { [convertedLabel]: 'true' } }),
      );
      await store.readBarrier(signal);
      // The volume is stored first: until the node has renamed the folder, tasks wait for the data.
      const { id, node } =
        store.view((tx) => interrupted(tx, name)) ?? (await begin(spec, nodeRef));
      const request = { name, action: LocalVolumeAction.CONVERT, volumeId: id, epoch: firstEpoch };
      await ask(node, request).catch((error: unknown) => {
        throw new ClusterError(
          'OUTCOME_UNKNOWN',
          `the data is safe on ${hostOf(node)}, but its tasks may be waiting for it (${messageOf(error)}): run 'tsctl volume convert ${name}' again`,
        );
      });
      log.info('local volume converted', { id, name, nodeId: node.id });
      return ConvertVolumeResponse.create({ volume: store.view((tx) => tx.get('volume', id)) });
    },
  };
}
