/** Every view: its address, where its code is, and its entry in the navigation. */
import type { ComponentType } from 'preact';
import type { Params } from '../model/paths.ts';
import type { IconName } from '../ui/icon.tsx';
import * as overview from '../views/overview/overview.tsx';

/** The file of a view exports it as `View`. It gets the `:name` segments of its pattern. */
export interface ViewModule {
  readonly View: ComponentType<Params>;
}

export interface Route {
  /** See `matchPath`. The first route that matches is shown. */
  readonly pattern: string;
  /** Only the overview is part of the first download. */
  readonly load: () => Promise<ViewModule>;
}

export const routes: readonly Route[] = [
  { pattern: '/', load: () => Promise.resolve(overview) },
  { pattern: '/stacks', load: () => import('../views/stacks/stacks.tsx') },
  { pattern: '/stacks/:name/:tab?', load: () => import('../views/stacks/stack.tsx') },
  { pattern: '/services', load: () => import('../views/services/services.tsx') },
  { pattern: '/services/:name/:tab?', load: () => import('../views/services/service.tsx') },
  { pattern: '/tasks/:id', load: () => import('../views/tasks/task.tsx') },
  { pattern: '/tasks/:id/terminal', load: () => import('../views/terminal/terminal.tsx') },
  { pattern: '/logs', load: () => import('../views/logs/logs.tsx') },
  { pattern: '/deploy', load: () => import('../views/deploy/deploy.tsx') },
  { pattern: '/nodes', load: () => import('../views/nodes/nodes.tsx') },
  { pattern: '/nodes/:name', load: () => import('../views/nodes/node.tsx') },
  { pattern: '/simulate', load: () => import('../views/nodes/loss.tsx') },
  { pattern: '/jobs', load: () => import('../views/data/jobs.tsx') },
  { pattern: '/routes', load: () => import('../views/data/routes.tsx') },
  { pattern: '/volumes', load: () => import('../views/data/volumes.tsx') },
  { pattern: '/volumes/:name', load: () => import('../views/data/volume.tsx') },
  { pattern: '/secrets', load: () => import('../views/data/secrets.tsx') },
  { pattern: '/alerts', load: () => import('../views/activity/alerts.tsx') },
  { pattern: '/events', load: () => import('../views/activity/events.tsx') },
  { pattern: '/audit', load: () => import('../views/activity/audit.tsx') },
  { pattern: '/users', load: () => import('../views/access/users.tsx') },
  { pattern: '/tokens', load: () => import('../views/access/tokens.tsx') },
];

export interface NavEntry {
  readonly label: string;
  readonly href: string;
  readonly icon: IconName;
}

/** By the headings of their groups. */
export const navigation: Readonly<Record<string, readonly NavEntry[]>> = {
  '': [{ label: 'Overview', href: '/', icon: 'overview' }],
  Applications: [
    { label: 'Stacks', href: '/stacks', icon: 'stack' },
    { label: 'Services', href: '/services', icon: 'service' },
    { label: 'Jobs', href: '/jobs', icon: 'job' },
    { label: 'Logs', href: '/logs', icon: 'logs' },
    { label: 'Deploy', href: '/deploy', icon: 'deploy' },
  ],
  Cluster: [
    { label: 'Nodes', href: '/nodes', icon: 'node' },
    { label: 'Routes', href: '/routes', icon: 'route' },
    { label: 'Volumes', href: '/volumes', icon: 'volume' },
    { label: 'Secrets', href: '/secrets', icon: 'secret' },
  ],
  Activity: [
    { label: 'Alerts', href: '/alerts', icon: 'alert' },
    { label: 'Events', href: '/events', icon: 'event' },
    { label: 'Audit', href: '/audit', icon: 'audit' },
  ],
  Access: [
    { label: 'Users', href: '/users', icon: 'user' },
    { label: 'Tokens', href: '/tokens', icon: 'token' },
  ],
};

const parents: Readonly<Record<string, string>> = { '/tasks': '/services', '/simulate': '/nodes' };

/** The entry of the navigation that an address belongs to. */
export function sectionOf(path: string): string {
  const first = `/${path.split('/')[1] ?? ''}`;
  return parents[first] ?? first;
}
