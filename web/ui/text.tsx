/** Commands, messages, times and labels. What they show is always text, never markup. */
import { signal, useComputed, useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { relativeText, splitCommands } from '../model/format.ts';
import { Icon } from './icon.tsx';

/** The time, once a second. Read it in small components only: they are drawn as often. */
export const nowMs = signal(Date.now());
setInterval(() => (nowMs.value = Date.now()), 1000);

/** "5m ago" or "in 3h", with the date as a tooltip; `never` stands for the time 0. */
export function Time(props: { readonly atMs: number; readonly never?: string }): JSX.Element {
  if (props.atMs === 0) return <span class="muted">{props.never ?? '–'}</span>;
  return <RelativeTime key={props.atMs} atMs={props.atMs} />;
}

function RelativeTime({ atMs }: { readonly atMs: number }): JSX.Element {
  const text = useComputed(() => relativeText(nowMs.value, atMs));
  const date = new Date(atMs);
  return (
    <time class="nowrap" dateTime={date.toISOString()} title={date.toString()}>
      {text}
    </time>
  );
}

export function CopyButton(props: { readonly text: string; readonly label: string }): JSX.Element {
  const copied = useSignal<string | undefined>(undefined);
  const copy = (): void => {
    navigator.clipboard.writeText(props.text).then(
      () => (copied.value = props.text),
      () => (copied.value = undefined),
    );
  };
  const isCopied = copied.value === props.text;
  const label = isCopied ? 'Copied' : props.label;
  return (
    <button
      type="button"
      class="button is-quiet"
      aria-label={label}
      title={label}
      onClick={copy}
      onBlur={() => (copied.value = undefined)}
    >
      <Icon name={isCopied ? 'check' : 'copy'} />
    </button>
  );
}

/** A command to copy. Build it with `tsctl()`, which quotes names. */
export function Command({ text }: { readonly text: string }): JSX.Element {
  return (
    <div class="command">
      <code>{text}</code>
      <CopyButton text={text} label="Copy the command" />
    </div>
  );
}

/** A message of the cluster, with the commands in it set as code. */
export function Message({ text }: { readonly text: string }): JSX.Element {
  return (
    <span class="prose">
      {splitCommands(text).map((part) => (part.isCommand ? <code>{part.text}</code> : part.text))}
    </span>
  );
}

export function Labels(props: { readonly labels: Readonly<Record<string, string>> }): JSX.Element {
  return (
    <span class="row">
      {Object.entries(props.labels).map(([key, value]) => (
        <code class="tag" key={key}>
          {value === '' ? key : `${key}=${value}`}
        </code>
      ))}
    </span>
  );
}
