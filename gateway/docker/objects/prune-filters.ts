import { durationOf } from '#lib';
import type { Ms } from '#lib';
import { badRequest } from '../http/errors.ts';
import type { Filters } from '../http/filters.ts';

type Labels = Readonly<Record<string, string>>;

/** Whether the filters `label` and `label!` select an object for pruning. Any one `label!` protects it. */
export function isPruned(filters: Filters<'label' | 'label!'>, labels: Labels): boolean {
  const texts = Object.entries(labels).flatMap(([key, value]) => [key, `${key}=${value}`]);
  const isProtected = filters.values('label!').some((value) => texts.includes(value));
  return !isProtected && filters.labels('label', labels);
}

/** From the filter `until`: a duration before now, Unix seconds, or a date. Infinity without it. */
export function untilMsOf(filters: Filters<'until'>, nowMs: Ms): Ms {
  const [text, ...more] = filters.values('until');
  if (text === undefined) return Infinity;
  if (more.length > 0) throw badRequest('more than one until filter specified');
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text) * 1000;
  const agoMs = durationOf(text, /^(?:\d+(?:\.\d+)?(?:h|m|s|ms))+$/);
  if (agoMs !== undefined) return nowMs - agoMs;
  // oxlint-disable-next-line no-restricted-globals -- parses a given time, and reads no clock
  const atMs = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(atMs))
    throw badRequest(`invalid filter 'until=${text}': use a duration such as 24h, or a timestamp`);
  return atMs;
}
