/** Shows the view that the address names. A view that fails leaves the rest of the page working. */
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useErrorBoundary } from 'preact/hooks';
import { messageOf } from '#lib';
import { status } from '../api/index.ts';
import { matchPath, paths } from '../model/paths.ts';
import type { Params } from '../model/paths.ts';
import { path } from '../ui/location.ts';
import { Page } from '../ui/page.tsx';
import { Empty, Loading } from '../ui/states.tsx';
import { routes } from './routes.ts';
import type { Route, ViewModule } from './routes.ts';

const modules = signal<ReadonlyMap<Route, ViewModule | Error>>(new Map());
const requested = new Set<Route>();

function load(route: Route): void {
  const keep = (result: ViewModule | Error): void => {
    modules.value = new Map(modules.peek()).set(route, result);
  };
  if (!requested.has(route)) route.load().then(keep, keep);
  requested.add(route);
}

/** When the managers are lost, their last state is wanted most, and by then no code can be loaded. */
export function prefetchViews(): void {
  if (status.peek().kind !== 'live') return;
  for (const route of routes) if (/^\/(?:stacks|services|nodes)\b/.test(route.pattern)) load(route);
}

/** The route of the current address. Starts to load its view. */
export function currentRoute(): { readonly route: Route; readonly params: Params } | undefined {
  for (const route of routes) {
    const params = matchPath(route.pattern, path.value);
    if (params === undefined) continue;
    load(route);
    return { route, params };
  }
  return undefined;
}

function Broken({ text }: { readonly text: string }): JSX.Element {
  return (
    <Page title="Error">
      <Empty icon="bad" tone="bad" title="This view could not be shown" text={text}>
        <button type="button" class="button" onClick={() => location.reload()}>
          Reload the page
        </button>
      </Empty>
    </Page>
  );
}

function Guarded({ View, params }: ViewModule & { readonly params: Params }): JSX.Element {
  const [error] = useErrorBoundary(reportError) as [unknown, unknown];
  return error === undefined ? <View {...params} /> : <Broken text={messageOf(error)} />;
}

export function Outlet(): JSX.Element {
  const found = currentRoute();
  if (found === undefined)
    return (
      <Page title="Not found">
        <Empty icon="search" title="No view has this address">
          <a class="button" href={paths.overview}>
            Go to the overview
          </a>
        </Empty>
      </Page>
    );
  const module = modules.value.get(found.route);
  if (module === undefined)
    return (
      <div class="page">
        <Loading />
      </div>
    );
  if (module instanceof Error)
    return (
      <Broken text="The managers cannot be reached, or have been upgraded since this page was opened." />
    );
  // The tabs of an object share their state; another object starts afresh.
  const key = JSON.stringify([found.route.pattern, { ...found.params, tab: '' }]);
  return <Guarded key={key} View={module.View} params={found.params} />;
}
