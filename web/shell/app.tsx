/** The whole page: the login, or the navigation around the current view. */
import { useSignalEffect } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { ControlService } from '#proto';
import type { WhoAmIResponse } from '#proto';
import { call, session, status, useQuery } from '../api/index.ts';
import { ageText, sentence } from '../model/format.ts';
import { alerts, openProblems } from '../ui/cluster.ts';
import { Overlays, closeDialog, openDialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import { path } from '../ui/location.ts';
import { pageTitle } from '../ui/page.tsx';
import { nowMs } from '../ui/text.tsx';
import { Connecting, Login } from './gate.tsx';
import { Outlet, prefetchViews } from './outlet.tsx';
import { Palette } from './palette.tsx';
import { Sidebar } from './sidebar.tsx';

const alertsPeriodMs = 2000;
const prefetchAfterMs = 15_000;

/** Alerts are not part of the live store, and several views show them. */
function AlertFeed(): null {
  const read = async () => (await call(ControlService.listAlerts)).alerts;
  const { data, error } = useQuery(read, [], { everyMs: alertsPeriodMs });
  useEffect(() => {
    alerts.value = { data, error };
    return () => void (alerts.value = { data: undefined, error: undefined });
  }, [data, error]);
  return null;
}

function StaleBanner(props: { readonly reason: string; readonly sinceMs: number }): JSX.Element {
  return (
    <div class="stale-banner">
      <Icon name="warn" />
      <span>
        <strong role="alert">Not up to date.</strong> This is the cluster as it was{' '}
        {ageText(nowMs.value - props.sinceMs)} ago. {sentence(props.reason.split(': ')[0] ?? '')}{' '}
        Reconnecting…
      </span>
    </div>
  );
}

function onShortcut(event: KeyboardEvent): void {
  if (event.key.toLowerCase() === 'k' && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    if (document.querySelector('dialog') === null) openDialog(<Palette />);
    return;
  }
  const isTyping = (event.target as Element).closest('input, textarea, [contenteditable], dialog');
  const filter = document.querySelector<HTMLElement>('main input[type=search]');
  if (event.key !== '/' || isTyping !== null || filter === null) return;
  event.preventDefault();
  filter.focus();
}

function Shell({ me }: { readonly me: WhoAmIResponse }): JSX.Element {
  const main = useRef<HTMLElement>(null);
  const shownPath = useRef(path.value);
  useEffect(() => {
    addEventListener('keydown', onShortcut);
    const timer = setTimeout(prefetchViews, prefetchAfterMs);
    return () => {
      clearTimeout(timer);
      removeEventListener('keydown', onShortcut);
      closeDialog();
    };
  }, []);
  useLayoutEffect(() => {
    if (shownPath.current === path.value) return;
    shownPath.current = path.value;
    closeDialog();
    // As after a page load, the Tab key continues in the new view. A tab of the same view keeps the focus.
    if (document.activeElement?.closest('.tabs') === null)
      main.current?.focus({ preventScroll: true });
  }, [path.value]);
  // A tab in the background still shows that something is wrong.
  useSignalEffect(() => {
    const { count } = openProblems.value;
    const prefix = status.value.kind === 'stale' ? '(stale) ' : count > 0 ? `(${count}) ` : '';
    document.title = `${prefix}${pageTitle.value} · Tessera`;
    return () => void (document.title = 'Tessera');
  });
  const current = status.value;
  return (
    <div class={current.kind === 'stale' ? 'shell is-stale' : 'shell'}>
      <a class="button skip-link" href="#content">
        Skip to the content
      </a>
      <Sidebar me={me} />
      <main class="content" id="content" ref={main} tabIndex={-1}>
        {current.kind === 'stale' && <StaleBanner {...current} />}
        <Outlet />
      </main>
      <Overlays />
      <AlertFeed />
    </div>
  );
}

export function App(): JSX.Element {
  const [who, current] = [session.value, status.value];
  if (who.kind === 'out') return <Login {...who} />;
  if (who.kind === 'unknown' || current.kind === 'connecting')
    return <Connecting reason={current.kind === 'live' ? '' : current.reason} />;
  return <Shell me={who.me} />;
}
