/** The one modal dialog, and the short messages that follow an action. */
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Tone } from '../model/tone.ts';
import { Icon } from './icon.tsx';
import { Notice } from './status.tsx';
import { Message } from './text.tsx';

/** It belongs to the page, not to its button, so it stays when the cluster changes under it. */
const current = signal<JSX.Element | undefined>(undefined);

export function openDialog(dialog: JSX.Element): void {
  current.value = dialog;
}

export function closeDialog(): void {
  current.value = undefined;
}

interface DialogProps {
  readonly label: string;
  readonly class?: string;
  readonly children: ComponentChildren;
}

/** The browser keeps the focus inside, closes it on Escape, and returns the focus afterwards. */
export function Dialog(props: DialogProps): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    // Not the button that copies a command, which usually comes first.
    dialog?.querySelector<HTMLElement>('input, select, textarea, .dialog-footer button')?.focus();
    return () => dialog?.close();
  }, []);
  return (
    <dialog
      ref={element}
      class={props.class}
      aria-label={props.label}
      onCancel={closeDialog}
      onMouseDown={(event) => event.target === element.current && closeDialog()}
    >
      {props.children}
    </dialog>
  );
}

interface Toast {
  readonly tone: Tone;
  readonly text: string;
}

const toasts = signal<readonly Toast[]>([]);
const toastsMax = 4;
const toastMs = 5000;

const dismiss = (one: Toast): void => {
  toasts.value = toasts.value.filter((other) => other !== one);
};

/** Good news goes away by itself; warnings and errors stay until they are dismissed. */
export function toast(tone: Tone, text: string): void {
  const one = { tone, text };
  toasts.value = [...toasts.value, one].slice(-toastsMax);
  if (tone === 'ok') setTimeout(() => dismiss(one), toastMs);
}

export function Overlays(): JSX.Element {
  return (
    <>
      {current.value}
      <div class="toasts column" role="status">
        {toasts.value.map((one) => (
          <Notice
            tone={one.tone}
            actions={
              <button
                type="button"
                class="button is-quiet"
                aria-label="Dismiss"
                onClick={() => dismiss(one)}
              >
                <Icon name="close" />
              </button>
            }
          >
            <Message text={one.text} />
          </Notice>
        ))}
      </div>
    </>
  );
}
