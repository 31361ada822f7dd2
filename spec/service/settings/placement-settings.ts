/** Settings for the number of tasks, their priority and their disruption budget. */
import { PreemptionPolicy, VolumeLossAction, StartOrder, TaskSpec } from '#proto';
import { parseInteger } from '../../scalars/integer.ts';
import { parseChoice } from '../../scalars/choice.ts';
import { editPlacement, setReplicas } from '../edit.ts';
import { replicasMax } from './setting.ts';
import type { Setting } from './setting.ts';
import { userPriorityMax } from '../../limits.ts';
import type { DisruptionConfig } from '#proto';
import { UsageError } from '#lib';
import { autoscaleSetting, noAutoscaleSetting } from './autoscale-settings.ts';

/** The API limit. */
const countMax = 100_000;

/** "N", "N%" or "none". */
function parseMaxUnavailable(flag: string, text: string): DisruptionConfig | undefined {
  if (text === 'none') return undefined;
  if (text.endsWith('%')) {
    const percent = Number(text.slice(0, -1));
    if (!/^\d{1,3}%$/.test(text) || percent > 100)
      throw new UsageError(`${flag} '${text}': use an integer from 0% to 100%`);
    return { maxUnavailable: { kind: 'percent', percent } };
  }
  if (!/^\d+$/.test(text))
    throw new UsageError(
      `${flag} '${text}': use a number of tasks, a percentage such as 25%, or none`,
    );
  return { maxUnavailable: { kind: 'count', count: parseInteger(flag, text, 0, countMax) } };
}

const preemptionPolicies = {
  'lower-priority': PreemptionPolicy.LOWER_PRIORITY,
  never: PreemptionPolicy.NEVER,
};

const lossActions = {
  wait: VolumeLossAction.WAIT,
  empty: VolumeLossAction.EMPTY,
  standby: VolumeLossAction.STANDBY,
};

export const placementSettings: readonly Setting[] = [
  noAutoscaleSetting,
  {
    name: 'replicas',
    type: 'number',
    set: (spec, value, flag) => setReplicas(spec, flag, parseInteger(flag, value, 0, replicasMax)),
  },
  autoscaleSetting,
  {
    name: 'replicas-max-per-node',
    type: 'number',
    set: (spec, value, flag) =>
      editPlacement(spec, (part) => ({
        ...part,
        replicasMaxPerNode: parseInteger(flag, value, 0, replicasMax),
      })),
  },
  {
    name: 'priority',
    type: 'number',
    set: (spec, value, flag) =>
      editPlacement(spec, (part) => ({
        ...part,
        priority: parseInteger(flag, value, -userPriorityMax, userPriorityMax),
      })),
  },
  {
    name: 'preemption-policy',
    set: (spec, value, flag) =>
      editPlacement(spec, (part) => ({
        ...part,
        preemptionPolicy: parseChoice(flag, value, preemptionPolicies),
      })),
  },
  {
    name: 'max-unavailable',
    set: (spec, value, flag) => ({ ...spec, disruption: parseMaxUnavailable(flag, value) }),
  },
  {
    name: 'on-volume-loss',
    set: (spec, value, flag) => ({ ...spec, volumeLoss: parseChoice(flag, value, lossActions) }),
  },
];

/** Settings for services whose tasks are not interchangeable. */
const startOrders = { parallel: StartOrder.PARALLEL, ordered: StartOrder.ORDERED };

export const slotSettings: readonly Setting[] = [
  {
    name: 'start-order',
    set: (spec, value, flag) => ({ ...spec, startOrder: parseChoice(flag, value, startOrders) }),
  },
  {
    name: 'at-most-one',
    type: 'boolean',
    set: (spec, value) => ({
      ...spec,
      task: { ...(spec.task ?? TaskSpec.create()), isAtMostOne: value === 'true' },
    }),
  },
];
