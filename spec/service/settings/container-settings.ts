/** Settings that set a single container field. */
import { UsageError } from '#lib';
import { parseDuration } from '../../scalars/duration.ts';
import { splitWords } from '../syntax/shell-words.ts';
import { editContainer, editTask } from '../edit.ts';
import type { Setting } from './setting.ts';

export const containerSettings: readonly Setting[] = [
  {
    name: 'entrypoint',
    set: (spec, value, flag) =>
      editContainer(spec, (container) => ({ ...container, command: splitWords(flag, value) })),
  },
  {
    name: 'expand-env',
    type: 'boolean',
    set: (spec, value) =>
      editContainer(spec, (container) => ({ ...container, expandsVariables: value === 'true' })),
  },
  {
    name: 'workdir',
    set: (spec, workingDirectory) =>
      editContainer(spec, (container) => ({ ...container, workingDirectory })),
  },
  {
    name: 'user',
    set: (spec, user) => editContainer(spec, (container) => ({ ...container, user })),
  },
  {
    name: 'hostname',
    set: (spec, hostname) => editTask(spec, (task) => ({ ...task, hostname })),
  },
  {
    name: 'tty',
    type: 'boolean',
    set: (spec, value) =>
      editContainer(spec, (container) => ({ ...container, tty: value === 'true' })),
  },
  {
    name: 'read-only',
    type: 'boolean',
    set: (spec, value) =>
      editContainer(spec, (container) => ({ ...container, isReadOnly: value === 'true' })),
  },
  {
    name: 'stop-signal',
    set: (spec, value, flag) =>
      editContainer(spec, (container) => ({ ...container, stopSignal: parseSignal(flag, value) })),
  },
  {
    name: 'stop-grace-period',
    set: (spec, value, flag) =>
      editContainer(spec, (container) => ({
        ...container,
        stopGracePeriodMs: parseDuration(flag, value),
      })),
  },
];

function parseSignal(flag: string, text: string): string {
  const word = text.toUpperCase();
  if (/^(?:SIG)?[A-Z][A-Z0-9+-]{1,10}$/.test(word))
    return word.startsWith('SIG') ? word : `SIG${word}`;
  throw new UsageError(`${flag} '${text}': use a signal name, e.g. SIGTERM`);
}
