/** The icons: outlines on a grid of 16 by 16. They decorate a word, so screen readers skip them. */
import type { JSX } from 'preact';

const ring = 'M8 1.75a6.25 6.25 0 1 0 0 12.5 6.25 6.25 0 0 0 0-12.5';

const outlines = {
  // The tones have different shapes, so that they can be told apart without their colours.
  ok: `${ring}M5.4 8.2l1.8 1.8 3.4-3.8`,
  busy: 'M8 1.75A6.25 6.25 0 1 1 1.75 8M2.6 4.9v0M4.9 2.6v0M8 5v3l2 1.3',
  warn: 'M8 2 14.5 13.5h-13zM8 6.5v3M8 11.5v0',
  bad: 'M5.4 1.75h5.2l3.65 3.65v5.2l-3.65 3.65H5.4L1.75 10.6V5.4zM6 6l4 4M10 6l-4 4',
  idle: `${ring}M5.5 8h5`,

  overview: 'M1.5 8.5h3l2-5.5 3 10 2-4.5h3',
  stack: 'M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3',
  service: 'M2.5 2.5h4v4h-4zM9.5 2.5h4v4h-4zM2.5 9.5h4v4h-4zM9.5 9.5h4v4h-4z',
  task: 'M8 1.75l5.5 3v6.5l-5.5 3-5.5-3v-6.5zM2.5 4.75l5.5 3 5.5-3M8 7.75v6.5',
  node: 'M2 2.5h12V7H2zM2 9h12v4.5H2zM4.5 4.75v0M4.5 11.25v0',
  job: `${ring}M8 4.5V8l2.5 1.5`,
  logs: 'M2.5 3.5h11M2.5 6.5h7M2.5 9.5h11M2.5 12.5h5',
  terminal: 'M1.75 2.75h12.5v10.5H1.75zM4.5 6l2 2-2 2M8.5 10.25h3',
  deploy: 'M8 10.5V2.5M5 5.25l3-3 3 3M2.5 10v3.5h11V10',
  route: `${ring}M1.75 8h12.5M8 1.75c-3.4 3.4-3.4 9.1 0 12.5 3.4-3.4 3.4-9.1 0-12.5`,
  volume:
    'M2.75 4c0-2.7 10.5-2.7 10.5 0s-10.5 2.7-10.5 0v8c0 2.7 10.5 2.7 10.5 0V4M2.75 8c0 2.7 10.5 2.7 10.5 0',
  secret: 'M3 7h10v7H3zM5.25 7V4.75a2.75 2.75 0 0 1 5.5 0V7M8 9.75v1.5',
  alert: 'M2.5 11.5c1.2-1.2 1.5-2.5 1.5-5.5a4 4 0 0 1 8 0c0 3 .3 4.3 1.5 5.5zM6.75 14h2.5',
  event: 'M9 1.75 3 9h4.5L7 14.25 13 7H8.5z',
  audit: 'M3.25 1.75h6.5l3 3v9.5h-9.5zM5.75 7.5h4.5M5.75 10.5h4.5',
  user: 'M8 2a2.75 2.75 0 1 0 0 5.5A2.75 2.75 0 0 0 8 2M2.75 14c0-5.3 10.5-5.3 10.5 0',
  token: 'M5 8a3 3 0 1 0 0 6 3 3 0 0 0 0-6M7.25 8.75l6.25-6.25M11.25 4.75l2 2',

  search: 'M7 2.25a4.75 4.75 0 1 0 0 9.5 4.75 4.75 0 0 0 0-9.5M10.5 10.5l3.5 3.5',
  menu: 'M2.5 4h11M2.5 8h11M2.5 12h11',
  close: 'M4 4l8 8M12 4l-8 8',
  check: 'M3 8.5l3.25 3.25L13 4.5',
  copy: 'M5.75 5.75h8v8h-8zM10.25 3.25v-1h-8v8h1',
  download: 'M8 2.5v8M5 7.5l3 3 3-3M2.5 13.5h11',
  up: 'M8 12.5v-9M4.5 7 8 3.5 11.5 7',
  down: 'M8 3.5v9M4.5 9 8 12.5 11.5 9',
  plus: 'M8 3v10M3 8h10',
  minus: 'M3 8h10',
  scale: 'M5 6l3-3 3 3M5 10l3 3 3-3',
  restart: 'M13.25 2.5V6h-3.5M13 6a5.4 5.4 0 1 0 .2 3.5',
  undo: 'M5.5 3 2.5 6l3 3M2.5 6h7.25a3.5 3.5 0 0 1 0 7H7',
  play: 'M4.5 2.75 13 8l-8.5 5.25z',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  stop: 'M3.5 3.5h9v9h-9z',
  edit: 'M2.5 13.5 3.25 10.25 11 2.5 13.5 5l-7.75 7.75zM9.5 4l2.5 2.5',
  theme: 'M13.75 9.5A6 6 0 1 1 6.5 2.25a5.1 5.1 0 0 0 7.25 7.25z',
  drain: 'M8 1.75c2.5 3 4.5 5.25 4.5 8a4.5 4.5 0 0 1-9 0c0-2.75 2-5 4.5-8zM6 9.75h4',
  logout: 'M6.5 2.5h-4v11h4M6.5 8h7.25M11 5l3 3-3 3',
} as const;

export type IconName = keyof typeof outlines;

export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={outlines[name]} />
    </svg>
  );
}

export function Logo(): JSX.Element {
  return (
    <svg class="logo" viewBox="0 0 22 22" aria-hidden="true">
      <rect x="1" y="3" width="8" height="8" rx="1.5" />
      <rect x="1" y="13" width="8" height="8" rx="1.5" />
      <rect x="11" y="13" width="8" height="8" rx="1.5" />
      <rect x="12" y="1.5" width="8" height="8" rx="1.5" transform="rotate(18 16 5.5)" />
    </svg>
  );
}
