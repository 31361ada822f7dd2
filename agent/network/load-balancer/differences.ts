/** Differences between the desired and the actual load balancer table, as text. Pure. */
import type { Elements } from './table-contents.ts';

/** Each as `MAP KEY: stale`, `missing` or `VALUE, should be VALUE`; sorted. */
export function elementDifferences(wanted: Elements, listed: Elements): readonly string[] {
  const texts: string[] = [];
  for (const [map, elements] of wanted)
    for (const [key, value] of elements) {
      const present = listed.get(map)?.get(key);
      if (present === undefined) texts.push(`${map} ${key}: missing`);
      else if (present !== value) texts.push(`${map} ${key}: ${present}, should be ${value}`);
    }
  for (const [map, elements] of listed)
    for (const key of elements.keys())
      if (wanted.get(map)?.has(key) !== true) texts.push(`${map} ${key}: stale`);
  return texts.toSorted();
}
