/** What the page shows before it has a session: how to log in, or that it is still connecting. */
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { messageOf } from '#lib';
import { logInWith } from '../api/index.ts';
import { sentence } from '../model/format.ts';
import { Logo } from '../ui/icon.tsx';
import { Notice } from '../ui/status.tsx';
import { Command, Message } from '../ui/text.tsx';

function Gate(props: {
  readonly title: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <main class="gate">
      <div class="card column">
        <span class="brand">
          <Logo />
          Tessera
        </span>
        <h1>{props.title}</h1>
        {props.children}
      </div>
    </main>
  );
}

export function Login(props: {
  readonly reason: string;
  readonly providers: readonly string[];
}): JSX.Element {
  const [failure, setFailure] = useState('');
  const reason = failure || props.reason;
  const start = (provider: string): void => {
    logInWith(provider).catch((error: unknown) => setFailure(messageOf(error)));
  };
  return (
    <Gate title="Log in">
      {reason !== '' && (
        <div role="alert">
          <Notice tone="warn">
            <Message text={sentence(reason)} />
          </Notice>
        </div>
      )}
      {props.providers.map((provider) => (
        <button type="button" class="button is-primary" onClick={() => start(provider)}>
          Log in with {provider}
        </button>
      ))}
      <p class="muted">
        {props.providers.length > 0 ? 'Or run' : 'Run'} this command in a terminal. It opens a
        one-time link, which logs you in with the role that you have there.
      </p>
      <Command text="tsctl dashboard" />
    </Gate>
  );
}

/** Blank until an attempt has failed, since the first one usually takes a moment. */
export function Connecting({ reason }: { readonly reason: string }): JSX.Element {
  if (reason === '') return <main class="gate" aria-busy="true" />;
  return (
    <Gate title="Connecting">
      <Notice tone="warn">
        <Message text={sentence(reason)} />
      </Notice>
      <p class="muted">The page keeps trying. This command shows the state of the managers:</p>
      <Command text="tsctl cluster status" />
    </Gate>
  );
}
