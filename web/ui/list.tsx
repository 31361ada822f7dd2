/** What the lists of objects have in common. */
import type { ComponentChildren, JSX } from 'preact';
import { paths } from '../model/paths.ts';
import type { State } from '../model/tone.ts';
import { Status } from './status.tsx';
import { Message } from './text.tsx';

/** A cell with a quiet second line. */
export function Lines(props: {
  readonly children: ComponentChildren;
  readonly note: ComponentChildren;
}): JSX.Element {
  const { children, note } = props;
  return (
    <>
      {children}
      {note && (
        <div class="muted small cell-note">
          {typeof note === 'string' ? <Message text={note} /> : note}
        </div>
      )}
    </>
  );
}

export function NotedStatus(props: State & { readonly note: ComponentChildren }): JSX.Element {
  return (
    <Lines note={props.note}>
      <Status tone={props.tone} text={props.text} />
    </Lines>
  );
}

const linksMax = 4;

export function ServiceLinks({ names }: { readonly names: readonly string[] }): JSX.Element {
  if (names.length === 0) return <span class="muted">–</span>;
  return (
    <span class="tiles">
      {names.slice(0, linksMax).map((name) => (
        <a class="tile is-plain" href={paths.service(name)}>
          <span class="clip">{name}</span>
        </a>
      ))}
      {names.length > linksMax && (
        <span class="muted small" title={names.slice(linksMax).join(', ')}>
          +{names.length - linksMax}
        </span>
      )}
    </span>
  );
}

/** The last column of a table. */
export const actionColumn = <Row,>(buttons: (row: Row) => ComponentChildren) => ({
  title: 'Actions',
  isTitleHidden: true,
  isEnd: true,
  cell: (row: Row) => <span class="row-actions">{buttons(row)}</span>,
});
