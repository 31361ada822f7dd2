/** Lays out a stack as a graph: its routes and ports on the left, then each service before those that it depends on. */

export interface MapBox {
  readonly key: string;
  /** In pixels. */
  readonly height: number;
  /** The keys of the boxes that it points to. Unknown ones are ignored. */
  readonly targets: readonly string[];
  /** A route or a port, which is always in the first column. */
  readonly isEntry?: boolean;
}

export interface Place {
  readonly column: number;
  readonly top: number;
}

export interface MapEdge {
  readonly from: string;
  readonly to: string;
  /** Where it leaves `from`, passes each column in between, and arrives. */
  readonly points: readonly { readonly column: number; readonly y: number }[];
}

export interface StackMap {
  readonly columns: number;
  readonly height: number;
  readonly places: ReadonlyMap<string, Place>;
  readonly edges: readonly MapEdge[];
}

const gap = 16;
/** With fewer columns, the boxes would be needlessly wide. */
const columnsMin = 4;

/** A box, or the gap that an edge needs to pass a column. */
interface Cell {
  readonly height: number;
  readonly column: number;
  readonly before: Cell[];
  top: number;
}

type Link = readonly [from: string, to: string];

const middleOf = ({ top, height }: Cell): number => top + height / 2;

/** The links in an order in which all those into a box precede those out of it. Links that close a cycle are dropped. */
function orderedLinks(boxes: ReadonlyMap<string, MapBox>): Link[] {
  const states = new Map<string, 'open' | 'done'>();
  const links: Link[] = [];
  const visit = (key: string): void => {
    if (states.has(key)) return;
    states.set(key, 'open');
    const targets = [...new Set(boxes.get(key)?.targets)].filter(
      (target) => boxes.has(target) && states.get(target) !== 'open',
    );
    for (const target of targets) visit(target);
    for (const target of targets) links.push([key, target]);
    states.set(key, 'done');
  };
  for (const key of boxes.keys()) visit(key);
  return links.reverse();
}

function columnsOf(
  boxes: ReadonlyMap<string, MapBox>,
  links: readonly Link[],
): Map<string, number> {
  const columns = new Map<string, number>();
  const first = boxes.values().some(({ isEntry }) => isEntry) ? 1 : 0;
  for (const [from, to] of links) {
    const column = columns.get(from) ?? (boxes.get(from)?.isEntry === true ? 0 : first);
    columns.set(from, column).set(to, Math.max(columns.get(to) ?? 0, column + 1));
  }
  // What nothing points to, such as a worker, moves up to its dependencies.
  for (const [key, own] of Map.groupBy(links, ([from]) => from))
    if (boxes.get(key)?.isEntry !== true && !links.some(([, to]) => to === key))
      columns.set(key, Math.min(...own.map(([, to]) => columns.get(to) ?? 0)) - 1);
  return columns;
}

/** Stacks the cells of each column, in the order of those that point to it. Returns the height. */
function stackCells(cells: readonly Cell[], isCentred: boolean): number {
  const columns = [...Map.groupBy(cells, ({ column }) => column)].sort(([a], [b]) => a - b);
  const heightOf = (own: readonly Cell[]): number =>
    own.reduce((sum, { height }) => sum + height + gap, -gap);
  const height = Math.max(0, ...columns.map(([, own]) => heightOf(own)));
  const pull = ({ before }: Cell): number =>
    before.length === 0
      ? height
      : before.reduce((sum, one) => sum + middleOf(one), 0) / before.length;
  for (const [, own] of columns) {
    let top = isCentred ? (height - heightOf(own)) / 2 : 0;
    for (const cell of own.sort((a, b) => pull(a) - pull(b))) {
      cell.top = top;
      top += cell.height + gap;
    }
  }
  return height;
}

export function layOut(list: readonly MapBox[]): StackMap {
  const boxes = new Map(list.map((box) => [box.key, box]));
  const links = orderedLinks(boxes);
  const columnOf = columnsOf(boxes, links);
  const cells = new Map<string, Cell>();
  for (const { key, height } of list) {
    const column = columnOf.get(key);
    if (column !== undefined) cells.set(key, { height, column, before: [], top: 0 });
  }
  // Edges to the same box share their gaps.
  const gaps = new Map<string, Cell>();
  const chains = links.map(([from, to]) => {
    const chain: Cell[] = [];
    const [start = 0, end = 0] = [columnOf.get(from), columnOf.get(to)];
    for (let column = start; column <= end; column++) {
      const box = column === start ? cells.get(from) : column === end ? cells.get(to) : undefined;
      const cell = box ?? gaps.get(`${column} ${to}`) ?? { height: 0, column, before: [], top: 0 };
      if (box === undefined) gaps.set(`${column} ${to}`, cell);
      cell.before.push(...chain.slice(-1));
      chain.push(cell);
    }
    return { from, to, chain };
  });
  const columns = Math.max(columnsMin, ...columnOf.values().map((column) => column + 1));
  const filled = new Array<number>(columns).fill(0);
  const fill = ({ column, height }: Cell): void =>
    void (filled[column] = (filled[column] ?? 0) + height + gap);
  for (const cell of [...cells.values(), ...gaps.values()]) fill(cell);
  if (list.some(({ isEntry }) => isEntry)) filled[0] = Infinity;
  // A box without edges goes where there is most room.
  for (const { key, height } of list.filter((box) => !columnOf.has(box.key))) {
    const cell = { height, column: filled.indexOf(Math.min(...filled)), before: [], top: 0 };
    cells.set(key, cell);
    fill(cell);
  }
  const height = stackCells([...cells.values(), ...gaps.values()], links.length > 0);
  const edges = chains.map(({ from, to, chain }) => ({
    from,
    to,
    points: chain.map((cell) => ({ column: cell.column, y: middleOf(cell) })),
  }));
  return { columns, height, places: cells, edges };
}
