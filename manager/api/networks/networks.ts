import { newId } from '#lib';
import {
  CreateNetworkResponse,
  GetNetworkResponse,
  ListNetworksResponse,
  Network,
  RemoveNetworkResponse,
} from '#proto';
import type {
  CreateNetworkRequest,
  GetNetworkRequest,
  ListNetworksRequest,
  RemoveNetworkRequest,
} from '#proto';
import { checkedNetworkSpec } from '#spec/validation';
import { committed } from '../committed.ts';
import { createNetwork, removeNetwork } from '../../workloads/networks/write-network.ts';
import { endpointsOf, serviceIdsOn } from '../../workloads/networks/network-users.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pageOf } from '../pages.ts';
import { findNetwork } from '../../base/objects/refs.ts';

type NetworkHandlers = Pick<
  ControlHandlers,
  'createNetwork' | 'listNetworks' | 'getNetwork' | 'removeNetwork'
>;

/** Networks: create, read, remove. They are never updated. */
export function networkHandlers(options: ControlOptions): NetworkHandlers {
  const { store } = options;
  return {
    async createNetwork(request: CreateNetworkRequest) {
      const spec = checkedNetworkSpec(request.spec);
      const result = await store.update((tx) => {
        const id = newId(options.random);
        createNetwork(tx, id, spec);
        return id;
      });
      options.log.info('network created', { networkId: result.value, network: spec.name });
      return CreateNetworkResponse.create({ network: committed(result, 'network', result.value) });
    },

    async listNetworks(request: ListNetworksRequest, { signal }) {
      await store.readBarrier(signal);
      const { items: networks, nextAfterId } = pageOf(
        store.readSnapshot().list('network', request.afterId),
        (network) => network,
        (network) => Network.encode(network),
      );
      return ListNetworksResponse.create({ networks, nextAfterId });
    },

    async getNetwork(request: GetNetworkRequest, { signal }) {
      await store.readBarrier(signal);
      const image = store.readSnapshot();
      const network = findNetwork(image, request.ref);
      return GetNetworkResponse.create({
        network,
        endpoints: endpointsOf(image, network.id),
        serviceIds: serviceIdsOn(image, network.id),
      });
    },

    async removeNetwork(request: RemoveNetworkRequest) {
      const { value: id } = await store.update((tx) => removeNetwork(tx, request.ref));
      options.log.info('network removed', { networkId: id });
      return RemoveNetworkResponse.create({ id });
    },
  };
}
