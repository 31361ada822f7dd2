/** The address of the page as signals. Plain links within the page change it without a reload. */
import { batch, signal } from '@preact/signals';

export const path = signal(location.pathname);
const parameters = signal(new URLSearchParams(location.search));

/** A parameter of the address; empty if it is absent. */
export const query = (name: string): string => parameters.value.get(name) ?? '';

function readAddress(): void {
  batch(() => {
    path.value = location.pathname;
    parameters.value = new URLSearchParams(location.search);
  });
}

export function navigate(href: string): void {
  history.pushState(null, '', href);
  scrollTo(0, 0);
  readAddress();
}

/** Changes parameters without a new entry in the history. An empty value removes one. */
export function setQuery(values: Readonly<Record<string, string>>): void {
  const url = new URL(location.href);
  for (const [name, value] of Object.entries(values))
    if (value === '') url.searchParams.delete(name);
    else url.searchParams.set(name, value);
  history.replaceState(null, '', url);
  readAddress();
}

/** Links with `target` or `download`, and clicks that ask for a new tab, are left to the browser. */
export function followLinks(): void {
  addEventListener('popstate', readAddress);
  addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const href = link?.getAttribute('href') ?? '';
    const isModified = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
    if (isModified || event.defaultPrevented || !/^\/(?!\/)/.test(href)) return;
    if (link?.hasAttribute('target') || link?.hasAttribute('download')) return;
    event.preventDefault();
    navigate(href);
  });
}
