/** The commands below `tsctl alert`. */
import type { CommandNode } from './command.ts';

const channelCommands: readonly CommandNode[] = [
  {
    name: 'create',
    summary: 'Create a channel',
    load: () => import('./commands/alert/channel/create.ts'),
  },
  {
    name: 'ls',
    alias: 'list',
    summary: 'List channels',
    load: () => import('./commands/alert/channel/ls.ts'),
  },
  {
    name: 'test',
    summary: 'Send a test message to one or more channels',
    load: () => import('./commands/alert/channel/test.ts'),
  },
  {
    name: 'rm',
    alias: 'remove',
    summary: 'Remove one or more channels',
    load: () => import('./commands/alert/channel/rm.ts'),
  },
];

const ruleCommands: readonly CommandNode[] = [
  {
    name: 'ls',
    alias: 'list',
    summary: 'List the kinds of alerts',
    load: () => import('./commands/alert/rule/ls.ts'),
  },
  {
    name: 'update',
    summary: 'Set how long a condition must hold',
    load: () => import('./commands/alert/rule/update.ts'),
  },
];

export const alertCommands: readonly CommandNode[] = [
  {
    name: 'ls',
    alias: 'list',
    summary: 'List alerts',
    load: () => import('./commands/alert/ls.ts'),
  },
  {
    name: 'silence',
    summary: 'Stop sending some alerts for a time',
    load: () => import('./commands/alert/silence.ts'),
  },
  {
    name: 'unsilence',
    summary: 'End one or more silences',
    load: () => import('./commands/alert/unsilence.ts'),
  },
  { name: 'channel', summary: 'Manage where alerts are sent', commands: channelCommands },
  { name: 'rule', summary: 'Manage when alerts fire', commands: ruleCommands },
];
