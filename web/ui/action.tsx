/** Changes to the cluster. Each asks first and shows its command; one that the role forbids says why. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { hasCode, messageOf } from '#lib';
import { status } from '../api/index.ts';
import type { Verdict } from '../api/index.ts';
import { Dialog, closeDialog, openDialog, toast } from './dialog.tsx';
import { Icon } from './icon.tsx';
import type { IconName } from './icon.tsx';
import { Notice } from './status.tsx';
import { Command, Message } from './text.tsx';

interface ButtonProps {
  readonly label: string;
  readonly icon?: IconName;
  /** `quiet` is for the rows of a table. */
  readonly look?: 'primary' | 'quiet';
  /** The answer of `can`. */
  readonly verdict: Verdict;
  /** Why it makes no sense at the moment, whatever the role. */
  readonly obstacle?: string | undefined;
}

const classOf = ({ look }: ButtonProps): string => (look ? `button is-${look}` : 'button');

/** It keeps its place in the order of the Tab key, so that the reason can be reached without a mouse. */
function Disabled(props: ButtonProps & { readonly reason: string }): JSX.Element {
  const id = useId();
  return (
    <span class="has-tip">
      <button type="button" class={classOf(props)} aria-disabled="true" aria-describedby={id}>
        {props.icon && <Icon name={props.icon} />}
        {props.label}
      </button>
      <span class="tip" role="tooltip" id={id}>
        {props.reason}
      </span>
    </span>
  );
}

const reasonAgainst = ({ verdict, obstacle }: ButtonProps): string | undefined =>
  verdict.isAllowed ? obstacle : verdict.reason;

/** Opens `dialog`, usually a component that renders an `ActionDialog`. */
export function Action(props: ButtonProps & { readonly dialog: JSX.Element }): JSX.Element {
  return <ActionButton {...props} onClick={() => openDialog(props.dialog)} />;
}

/** For a view that itself shows what will happen. */
export function ActionButton(props: ButtonProps & { readonly onClick: () => void }): JSX.Element {
  const offline = status.value.kind === 'live' ? undefined : 'The cluster cannot be reached.';
  const reason = offline ?? reasonAgainst(props);
  if (reason !== undefined) return <Disabled {...props} reason={reason} />;
  return (
    <button type="button" class={classOf(props)} onClick={props.onClick}>
      {props.icon && <Icon name={props.icon} />}
      {props.label}
    </button>
  );
}

/** A link that looks like a button, to a view that not every role may use. */
export function ActionLink(props: ButtonProps & { readonly href: string }): JSX.Element {
  const reason = reasonAgainst(props);
  if (reason !== undefined) return <Disabled {...props} reason={reason} />;
  return (
    <a class={classOf(props)} href={props.href}>
      {props.icon && <Icon name={props.icon} />}
      {props.label}
    </a>
  );
}

interface ActionDialogProps {
  readonly title: string;
  /** The same change in a terminal: see `tsctl()`. */
  readonly command: string;
  /** The label of the button that makes the change. */
  readonly confirm: string;
  /** It stops something that runs, or deletes something. */
  readonly isDanger?: boolean;
  /** The input is not complete. */
  readonly isBlocked?: boolean;
  readonly isWide?: boolean;
  /** Makes the change, and returns what to tell the user. If it rejects, the dialog stays and shows the error. */
  readonly run: () => Promise<string>;
  /** What will happen, and any fields. */
  readonly children?: ComponentChildren;
}

const isUncertain = (error: unknown): boolean =>
  hasCode(error, 'OUTCOME_UNKNOWN') || hasCode(error, 'DEADLINE_EXCEEDED');

export function ActionDialog(props: ActionDialogProps): JSX.Element {
  const [isRunning, setRunning] = useState(false);
  const [error, setError] = useState<unknown>();
  const isOpen = useIsMounted();
  const submit = async (): Promise<void> => {
    if (isRunning || props.isBlocked === true) return;
    setRunning(true);
    setError(undefined);
    try {
      toast('ok', await props.run());
      if (isOpen()) closeDialog();
    } catch (thrown) {
      if (!isOpen()) toast('bad', `${props.title}: ${messageOf(thrown)}`);
      setError(thrown);
      setRunning(false);
    }
  };
  return (
    <Dialog label={props.title} class={props.isWide === true ? 'is-wide' : ''}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void submit();
        }}
      >
        <div class="column dialog-body">
          <h2>{props.title}</h2>
          {props.children}
          <div class="field">
            <span class="muted small">The same in a terminal</span>
            <Command text={props.command} />
          </div>
          {error !== undefined && (
            <div role="alert">
              <Notice
                tone={isUncertain(error) ? 'warn' : 'bad'}
                title={isUncertain(error) ? 'The change may have been made' : 'That did not work'}
              >
                <Message text={messageOf(error)} />
              </Notice>
            </div>
          )}
        </div>
        <div class="row dialog-footer">
          <button type="button" class="button" onClick={closeDialog}>
            {isRunning ? 'Close' : 'Cancel'}
          </button>
          <button
            type="submit"
            class={props.isDanger === true ? 'button is-danger' : 'button is-primary'}
            aria-disabled={isRunning || props.isBlocked === true}
          >
            {isRunning ? 'Working…' : props.confirm}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

function useIsMounted(): () => boolean {
  const isMounted = useRef(true);
  useEffect(() => () => void (isMounted.current = false), []);
  return () => isMounted.current;
}
