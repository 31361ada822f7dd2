/** Settings for autoscaling. */
import { UsageError } from '#lib';
import { parseAutoscale, parseAutoscaleSchedule } from '../syntax/autoscale.ts';
import { merged } from './list-setting.ts';
import type { ListSetting } from './list-setting.ts';
import type { Setting } from './setting.ts';

/** Applied before `replicas`, which an autoscaled service refuses. */
export const noAutoscaleSetting: Setting = {
  name: 'no-autoscale',
  type: 'boolean',
  set: (spec, value) => (value === 'true' ? { ...spec, autoscale: undefined } : spec),
};

/** Applied after `replicas`, which is then the number to start with. */
export const autoscaleSetting: Setting = {
  name: 'autoscale',
  set: (spec, value, flag) => ({ ...spec, autoscale: parseAutoscale(flag, value, spec.autoscale) }),
};

export const autoscaleScheduleList: ListSetting = {
  name: 'autoscale-schedule',
  add(spec, texts, flag, _, nameOf) {
    const { autoscale } = spec;
    if (autoscale === undefined) throw new UsageError(`${flag} requires ${nameOf('autoscale')}`);
    const added = texts.map((text) => parseAutoscaleSchedule(flag, text));
    const schedules = merged(autoscale.schedules, added, (one) => `${one.start},${one.timezone}`);
    return { ...spec, autoscale: { ...autoscale, schedules } };
  },
  keys: ({ autoscale }) => autoscale?.schedules.map(({ start }) => start) ?? [],
  remove(spec, texts) {
    const { autoscale } = spec;
    if (autoscale === undefined) return spec;
    const schedules = autoscale.schedules.filter(({ start }) => !texts.includes(start));
    return { ...spec, autoscale: { ...autoscale, schedules } };
  },
};
