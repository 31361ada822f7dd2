/** Settings for autoscaling. */
import { UsageError } from '#lib';
import type { AutoscaleSchedule } from '#proto';
import { parseAutoscale, parseAutoscaleSchedule } from '../syntax/autoscale.ts';
import { merged } from './list-setting.ts';
import type { ListSetting } from './list-setting.ts';
import type { Setting } from './setting.ts';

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

/** What identifies a schedule, in the form that -rm accepts. */
export const scheduleKey = ({ start, timezone }: AutoscaleSchedule): string =>
  `${start},timezone=${timezone || 'UTC'}`;

export const autoscaleScheduleList: ListSetting = {
  name: 'autoscale-schedule',
  add(spec, texts, flag, _, nameOf) {
    const { autoscale } = spec;
    if (autoscale === undefined) throw new UsageError(`${flag} requires ${nameOf('autoscale')}`);
    const added = texts.map((text) => parseAutoscaleSchedule(flag, text));
    const twice = added.map(scheduleKey).find((key, at, keys) => keys.indexOf(key) < at);
    if (twice !== undefined)
      throw new UsageError(
        `${flag} has two schedules with start=${twice}: give each its own start`,
      );
    const schedules = merged(autoscale.schedules, added, scheduleKey);
    return { ...spec, autoscale: { ...autoscale, schedules } };
  },
  keys: ({ autoscale }) => autoscale?.schedules.map(scheduleKey) ?? [],
  remove(spec, texts, flag) {
    const { autoscale } = spec;
    if (autoscale === undefined) return spec;
    const removed = texts.flatMap((text) => {
      const named = autoscale.schedules.filter((one) =>
        [one.start, scheduleKey(one)].includes(text),
      );
      if (named.length <= 1) return named;
      const choices = named.map((one) => `'${scheduleKey(one)}'`).join(' or ');
      throw new UsageError(`${flag} '${text}' matches several schedules: use ${choices}`);
    });
    const schedules = autoscale.schedules.filter((one) => !removed.includes(one));
    return { ...spec, autoscale: { ...autoscale, schedules } };
  },
};
