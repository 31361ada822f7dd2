import {
  CreateLogDrainResponse,
  ListLogDrainsResponse,
  LogDrainFailure,
  LogDrainInfo,
  RemoveLogDrainResponse,
} from '#proto';
import type { LogDrain } from '#proto';
import { drainFormatOf, drainTypeOf, removeDrain, storeDrain } from '../../cluster/log-drains.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

type LogDrainHandlers = Pick<
  ControlHandlers,
  'createLogDrain' | 'listLogDrains' | 'removeLogDrain'
>;

const failuresMax = 10;

/** The receivers to which all nodes send their logs. No response contains their addresses or headers. */
export function logDrainHandlers({ store, work, clock, log }: ControlOptions): LogDrainHandlers {
  const infoOf = (drain: LogDrain): LogDrainInfo => {
    const { name, createdAtMs } = drain;
    const failures: LogDrainFailure[] = [];
    let droppedBytes = 0;
    for (const { id, description } of store.view((tx) => [...tx.list('node')])) {
      const status = work.logs.drainOf(id, name);
      droppedBytes += status?.droppedBytes ?? 0;
      const knowsFormat = drain.format === '' || (description?.storeVersion ?? 0) >= 6;
      const error =
        work.logs.has(id) && knowsFormat
          ? (status?.error ?? '')
          : 'its tesserad is too old: update it';
      if (error !== '' && work.isConnected(id))
        failures.push(LogDrainFailure.create({ nodeHostname: description?.hostname || id, error }));
    }
    return LogDrainInfo.create({
      name,
      type: drainTypeOf(drain),
      format: drainFormatOf(drain),
      createdAtMs,
      droppedBytes,
      failingNodes: failures.length,
      failures: failures.slice(0, failuresMax),
    });
  };
  return {
    async createLogDrain(request) {
      const { value } = await store.update((tx) => storeDrain(tx, request, clock.now()));
      log.info('log drain stored', { drain: value.name });
      return CreateLogDrainResponse.create({ drain: infoOf(value) });
    },

    async listLogDrains(_request, context) {
      await store.readBarrier(context.signal);
      return ListLogDrainsResponse.create({ drains: store.view(clusterOf).logDrains.map(infoOf) });
    },

    async removeLogDrain({ name }) {
      await store.update((tx) => removeDrain(tx, name));
      log.info('log drain removed', { drain: name });
      return RemoveLogDrainResponse.create();
    },
  };
}
