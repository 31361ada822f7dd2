/** The parts that a view is laid out with. */
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { Fragment } from 'preact';
import { useEffect } from 'preact/hooks';

export interface Link {
  readonly label: string;
  readonly href: string;
}

/** The shell puts it into the title of the browser's tab. */
export const pageTitle = signal('');

interface PageProps {
  readonly title: string;
  /** The views above this one. */
  readonly crumbs?: readonly Link[];
  /** Beside the title. */
  readonly status?: ComponentChildren;
  /** One line under the title. */
  readonly summary?: ComponentChildren;
  readonly actions?: ComponentChildren;
  /** The page is as high as the window, and its last child takes what is left: for logs and terminals. */
  readonly isFull?: boolean;
  readonly children?: ComponentChildren;
}

export function Page(props: PageProps): JSX.Element {
  const { title, crumbs, summary } = props;
  useEffect(() => {
    pageTitle.value = title;
  }, [title]);
  return (
    <div class={props.isFull === true ? 'page is-full' : 'page'}>
      <header class="page-header">
        <div>
          {crumbs !== undefined && (
            <nav class="crumbs" aria-label="Breadcrumb">
              {crumbs.map(({ label, href }) => (
                <a href={href}>{label}</a>
              ))}
            </nav>
          )}
          <div class="row page-title">
            <h1>{title}</h1>
            {props.status}
          </div>
          {summary !== undefined && <div class="muted prose">{summary}</div>}
        </div>
        <div class="row">{props.actions}</div>
      </header>
      {props.children}
    </div>
  );
}

interface SectionProps {
  readonly title: string;
  /** A few quiet words after the title. */
  readonly note?: ComponentChildren;
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Section({ title, note, actions, children }: SectionProps): JSX.Element {
  return (
    <section class="column">
      <div class="section-header">
        <h2>{title}</h2>
        <span class="muted">{note}</span>
        {actions !== undefined && <div class="row push">{actions}</div>}
      </div>
      {children}
    </section>
  );
}

/** Links to the parts of one object; `current` is the address of the one that is shown. */
export function Tabs(props: {
  readonly tabs: readonly Link[];
  readonly current: string;
}): JSX.Element {
  return (
    <nav class="tabs" aria-label="Tabs">
      {props.tabs.map(({ label, href }) => (
        <a href={href} aria-current={href === props.current ? 'page' : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}

/** Names and values. A value that is undefined, false or empty leaves its line out. */
export function Facts(props: {
  readonly facts: Readonly<Record<string, ComponentChildren>>;
}): JSX.Element {
  return (
    <dl class="facts">
      {Object.entries(props.facts)
        .filter(([, value]) => value !== undefined && value !== false && value !== '')
        .map(([name, value]) => (
          <Fragment key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </Fragment>
        ))}
    </dl>
  );
}
