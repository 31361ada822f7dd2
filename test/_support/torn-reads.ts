/**
 * Packets that traverse the load balancer's table during a change: a transaction is atomic, but a packet may read one map
 * before it and the next one after it. The rules of a chain are fixed when the packet enters the table.
 */
import type { Table } from './load-balancer-table.ts';

const frontends = ['vip4', 'vip6', 'port4', 'port6', 'address_port4', 'address_port6'];
const readsMax = 4;

/** Paths from a frontend that reach no valid destination if the table changes during the traversal. */
export function tornReads(before: Table, after: Table): readonly string[] {
  const torn: string[] = [];
  for (const frontend of frontends)
    for (const key of new Set(
      [before, after].flatMap(({ elements }) => keysOf(elements, frontend)),
    ))
      for (let readsBefore = 0; readsBefore < readsMax; readsBefore++) {
        const read = (nth: number, map: string, wanted: string): string | undefined =>
          (nth < readsBefore ? before : after).elements.get(map)?.get(wanted);
        const isThere = (chain: string): boolean => before.kinds.has(chain);
        torn.push(
          ...deadEnds(frontend, key, read, isThere).map((end) => `${frontend} ${key}: ${end}`),
        );
      }
  return torn;
}

const keysOf = (elements: Table['elements'], frontend: string): readonly string[] => [
  ...(elements.get(frontend)?.keys() ?? []),
];

function deadEnds(
  frontend: string,
  key: string,
  read: (nth: number, map: string, wanted: string) => string | undefined,
  isThere: (chain: string) => boolean,
): readonly string[] {
  const verdict = read(0, frontend, key);
  // No frontend before or after the change.
  if (verdict === undefined) return [];
  const isAffine = verdict.includes('_affinity_');
  const draw = isAffine ? read(1, `${frontend}_draws`, key) : verdict;
  if (draw === undefined) return ['selects no backend'];
  const empty = [verdict, draw].filter((target) => !isThere(target.split(' ')[1] ?? ''));
  if (empty.length > 0) return empty.map((target) => `${target}, which is empty`);
  const numbers = [...Array(Number(/_of_(\d+)$/.exec(draw)?.[1])).keys()];
  return numbers
    .flatMap((i) => {
      if (!isAffine) return read(1, `${frontend}_backends`, `${key} . ${i}`) ?? `no backend ${i}`;
      const mark = read(2, `${frontend}_marks`, `${key} . ${i}`);
      if (mark === undefined) return `no mark ${i}`;
      return read(3, `${frontend}_by_mark`, `${key} . ${mark}`) ?? `no backend of mark ${mark}`;
    })
    .filter((end) => end.startsWith('no '));
}
