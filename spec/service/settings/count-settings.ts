/** Settings for how many tasks run, and when. */
import { UsageError } from '#lib';
import type { DisruptionConfig } from '#proto';
import { parseInteger } from '../../scalars/integer.ts';
import { editJob, editSchedule, setReplicas } from '../edit.ts';
import { replicasMax } from './setting.ts';
import type { Setting } from './setting.ts';

const countOf = (flag: string, text: string): number => parseInteger(flag, text, 0, replicasMax);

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
  return { maxUnavailable: { kind: 'count', count: countOf(flag, text) } };
}

export const countSettings: readonly Setting[] = [
  {
    name: 'replicas',
    type: 'number',
    set: (spec, value, flag) => setReplicas(spec, flag, countOf(flag, value)),
  },
  {
    name: 'max-unavailable',
    set: (spec, value, flag) => ({ ...spec, disruption: parseMaxUnavailable(flag, value) }),
  },
  {
    name: 'max-concurrent',
    type: 'number',
    set: (spec, value, flag, nameOf) => {
      const maxConcurrent = countOf(flag, value);
      if (spec.mode?.kind !== 'replicatedJob')
        throw new UsageError(`${flag} requires ${nameOf('mode')} replicated-job`);
      const replicatedJob = { ...spec.mode.replicatedJob, maxConcurrent };
      return { ...spec, mode: { kind: 'replicatedJob', replicatedJob } };
    },
  },
  {
    name: 'schedule',
    set: (spec, value) =>
      value === ''
        ? editJob(spec, (job) => ({ ...job, schedule: undefined }))
        : editSchedule(spec, (schedule) => ({ ...schedule, cron: value })),
  },
];
