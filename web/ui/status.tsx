/** States. Each has a word and a shape besides its colour. */
import type { ComponentChildren, JSX } from 'preact';
import type { State, Tone } from '../model/tone.ts';
import { Icon } from './icon.tsx';

/** `isBadge` is for the title of a page; tables use the plain form. */
export function Status(props: State & { readonly isBadge?: boolean }): JSX.Element {
  return (
    <span class={`status tone-${props.tone}${props.isBadge === true ? ' is-badge' : ''}`}>
      <Icon name={props.tone} />
      {props.text}
    </span>
  );
}

interface NoticeProps {
  readonly tone: Tone;
  readonly title?: ComponentChildren;
  readonly actions?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/** A box for something that the reader should not miss. */
export function Notice({ tone, title, actions, children }: NoticeProps): JSX.Element {
  return (
    <div class={`notice tone-${tone}`}>
      <Icon name={tone} />
      <div class="column">
        {title !== undefined && <strong>{title}</strong>}
        {children}
      </div>
      {actions !== undefined && <div class="row">{actions}</div>}
    </div>
  );
}
