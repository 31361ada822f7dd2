/** The table of every list. */
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { numberText } from '../model/format.ts';
import { matches, sortedBy } from '../model/rows.ts';
import { Icon } from './icon.tsx';
import { query, setQuery } from './location.ts';
import { Empty } from './states.tsx';

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Makes the column sortable. */
  readonly sort?: (row: Row) => string | number;
  /** Aligned to the right: numbers and buttons. */
  readonly isEnd?: boolean;
  /** It takes the width that the others leave. Its cells need the class `clip`. */
  readonly isFlexible?: boolean;
  /** Left out on a phone. */
  readonly isWideOnly?: boolean;
  /** Only screen readers get the title, as for a column of buttons. */
  readonly isTitleHidden?: boolean;
}

interface TableProps<Row> {
  /** What the rows are, such as "Services". It also names the parameter of the address that has the order. */
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  /** In the order that they have until the reader chooses another. */
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  /** The text in which the page's `Filter` searches; without it, the table ignores the filter. */
  readonly textOf?: (row: Row) => string;
  /** Shown in place of a table without rows. */
  readonly empty?: ComponentChildren;
  /** Rows that are drawn at first; default 100. */
  readonly pageSize?: number;
}

const classOf = ({ isEnd, isFlexible, isWideOnly }: Column<never>): string =>
  [isEnd && 'is-end', isFlexible && 'is-flexible', isWideOnly && 'wide-only']
    .filter(Boolean)
    .join(' ');

export function Table<Row>(props: TableProps<Row>): JSX.Element {
  const { label, columns, keyOf, textOf, pageSize = 100 } = props;
  const [shownMax, setShownMax] = useState(pageSize);
  if (props.rows.length === 0) return <>{props.empty}</>;

  const filter = query('q');
  const found =
    textOf === undefined || filter === ''
      ? props.rows
      : props.rows.filter((row) => matches(filter, textOf(row)));
  if (found.length === 0)
    return (
      <Empty icon="search" title={`No ${label.toLowerCase()} match “${filter}”`}>
        <button type="button" class="button" onClick={() => setQuery({ q: '' })}>
          Clear the filter
        </button>
      </Empty>
    );

  const parameter = `sort-${label.toLowerCase().replaceAll(' ', '-')}`;
  const order = query(parameter);
  const isDescending = order.startsWith('-');
  const sorting = columns.find(({ title }) => title.toLowerCase() === order.replace(/^-/, ''));
  const rows = sorting?.sort === undefined ? found : sortedBy(found, sorting.sort, isDescending);
  const sortBy = (column: Column<Row>): void => {
    const name = column.title.toLowerCase();
    setQuery({ [parameter]: column !== sorting ? name : isDescending ? '' : `-${name}` });
  };
  const heading = (column: Column<Row>): JSX.Element => (
    <th
      scope="col"
      class={classOf(column)}
      aria-sort={column !== sorting ? undefined : isDescending ? 'descending' : 'ascending'}
    >
      {column.sort === undefined ? (
        <span class={column.isTitleHidden === true ? 'visually-hidden' : ''}>{column.title}</span>
      ) : (
        <button type="button" onClick={() => sortBy(column)}>
          {column.title}
          {column === sorting && <Icon name={isDescending ? 'down' : 'up'} />}
        </button>
      )}
    </th>
  );

  return (
    <div class="card table-frame" role="group" aria-label={label} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>{columns.map(heading)}</tr>
        </thead>
        <tbody>
          {rows.slice(0, shownMax).map((row) => (
            <tr key={keyOf(row)}>
              {columns.map((column) => (
                <td class={classOf(column)}>{column.cell(row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shownMax && (
        <div class="row table-more">
          <span class="muted">
            {numberText(shownMax)} of {numberText(rows.length)}
          </span>
          <button type="button" class="button" onClick={() => setShownMax(shownMax + 200)}>
            Show more
          </button>
        </div>
      )}
    </div>
  );
}
