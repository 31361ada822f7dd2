/** The commands below `tsctl dns-zone`. */
import type { CommandNode } from './command.ts';

export const dnsZoneCommands: readonly CommandNode[] = [
  {
    name: 'create',
    summary: 'Keep the records of routes in a DNS zone',
    load: () => import('./commands/dns-zone/create.ts'),
  },
  {
    name: 'ls',
    alias: 'list',
    summary: 'List DNS zones',
    load: () => import('./commands/dns-zone/ls.ts'),
  },
  {
    name: 'inspect',
    summary: 'Show one or more DNS zones with their names',
    load: () => import('./commands/dns-zone/inspect.ts'),
  },
  {
    name: 'update',
    summary: 'Update a DNS zone',
    load: () => import('./commands/dns-zone/update.ts'),
  },
  {
    name: 'rm',
    alias: 'remove',
    summary: 'Stop keeping the records of one or more DNS zones',
    load: () => import('./commands/dns-zone/rm.ts'),
  },
];
