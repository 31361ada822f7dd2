/** The commands below `tsctl volume`. */
import { leaf } from './command.ts';
import type { CommandNode, LeafCommand } from './command.ts';

const snapshotCommands: readonly LeafCommand[] = [
  leaf(
    'create',
    'Take a snapshot of a volume',
    () => import('./commands/volume/snapshot/create.ts'),
  ),
  leaf(
    'ls',
    'List the snapshots of a volume',
    () => import('./commands/volume/snapshot/ls.ts'),
    'list',
  ),
  leaf(
    'restore',
    'Return a volume to a snapshot',
    () => import('./commands/volume/snapshot/restore.ts'),
  ),
  leaf(
    'rm',
    'Remove one or more snapshots',
    () => import('./commands/volume/snapshot/rm.ts'),
    'remove',
  ),
];

export const volumeCommands: readonly CommandNode[] = [
  leaf('create', 'Create a volume', () => import('./commands/volume/create.ts')),
  leaf('update', 'Update a volume', () => import('./commands/volume/update.ts')),
  leaf('ls', 'List volumes', () => import('./commands/volume/ls.ts'), 'list'),
  leaf(
    'inspect',
    'Show detailed information on one or more volumes',
    () => import('./commands/volume/inspect.ts'),
  ),
  leaf('move', 'Move a volume to another node', () => import('./commands/volume/move.ts')),
  leaf(
    'adopt',
    'Use the copy of a volume that a node has',
    () => import('./commands/volume/adopt.ts'),
  ),
  leaf(
    'convert',
    'Make a local volume a cluster volume',
    () => import('./commands/volume/convert.ts'),
  ),
  { name: 'snapshot', summary: 'Manage the snapshots of volumes', commands: snapshotCommands },
  leaf('clone', 'Copy a volume with its data', () => import('./commands/volume/clone.ts')),
  leaf('backup', 'Back up a volume', () => import('./commands/volume/backup.ts')),
  leaf('backups', 'List the backups of a volume', () => import('./commands/volume/backups.ts')),
  leaf('restore', 'Restore a volume from a backup', () => import('./commands/volume/restore.ts')),
  leaf('rm', 'Remove one or more volumes', () => import('./commands/volume/rm.ts'), 'remove'),
  leaf('prune', 'Remove unused volumes', () => import('./commands/volume/prune.ts')),
];
