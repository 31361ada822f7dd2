/** What a view shows in place of data: nothing there, not there yet, or not to be had. */
import type { ComponentChildren, JSX } from 'preact';
import { hasCode, messageOf } from '#lib';
import { status } from '../api/index.ts';
import type { Query } from '../api/index.ts';
import { paths } from '../model/paths.ts';
import type { Tone } from '../model/tone.ts';
import { Icon } from './icon.tsx';
import type { IconName } from './icon.tsx';
import { Page } from './page.tsx';
import { Notice } from './status.tsx';
import { Command, Message } from './text.tsx';

interface EmptyProps {
  readonly icon: IconName;
  readonly tone?: Tone;
  readonly title: string;
  /** What would be here, in a sentence or two. */
  readonly text?: ComponentChildren;
  /** The command that would put something here. */
  readonly command?: string;
  /** Buttons. */
  readonly children?: ComponentChildren;
}

export function Empty({ icon, tone, title, text, command, children }: EmptyProps): JSX.Element {
  return (
    <div class={`card empty tone-${tone ?? 'idle'}`}>
      <span class="empty-icon">
        <Icon name={icon} />
      </span>
      <h2>{title}</h2>
      {text !== undefined && <p>{text}</p>}
      {command !== undefined && <Command text={command} />}
      {children}
    </div>
  );
}

export function Loading({ lines = 4 }: { readonly lines?: number }): JSX.Element {
  return (
    <div class="card skeleton" role="status" aria-busy="true">
      <span class="visually-hidden">Loading</span>
      {Array.from({ length: lines }, () => (
        <i />
      ))}
    </div>
  );
}

/** A refusal is no fault, and trying again would not help. */
export function Failure(props: {
  readonly error: unknown;
  readonly retry?: (() => void) | undefined;
}): JSX.Element {
  const text = <Message text={messageOf(props.error)} />;
  if (hasCode(props.error, 'PERMISSION_DENIED'))
    return <Empty icon="secret" title="Your role does not allow this" text={text} />;
  return (
    <Empty icon="bad" tone="bad" title="This could not be loaded" text={text}>
      {props.retry !== undefined && (
        <button type="button" class="button" onClick={props.retry}>
          Try again
        </button>
      )}
    </Empty>
  );
}

/** Shows the result of `useQuery`. An answer that could not be refreshed stays, under a warning. */
export function Loaded<T>(props: {
  readonly query: Query<T> & { readonly reload?: () => void };
  readonly children: (data: T) => ComponentChildren;
}): JSX.Element {
  const { data, error, reload } = props.query;
  if (data === undefined)
    return error === undefined ? <Loading /> : <Failure error={error} retry={reload} />;
  return (
    <>
      {error !== undefined && status.value.kind === 'live' && (
        <Notice tone="warn" title="This may be out of date">
          <Message text={error.message} />
        </Notice>
      )}
      {props.children(data)}
    </>
  );
}

/** The page of an object that the live store does not have. It appears by itself once the object does. */
export function Missing(props: { readonly kind: IconName; readonly name: string }): JSX.Element {
  const { kind, name } = props;
  return (
    <Page title={name}>
      <Empty
        icon={kind}
        title={`There is no such ${kind}`}
        text="It may have been removed, or your role may not show it."
      >
        <a class="button" href={paths.overview}>
          Go to the overview
        </a>
      </Empty>
    </Page>
  );
}
