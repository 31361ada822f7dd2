/** What viewers and operators see in place of values that may be credentials. */
import { redactedText } from '#proto';
import type { Access } from './table.ts';

export const hidden = <V>(see: (value: V) => V | undefined): Access<V, unknown> => ({
  set: 'deployer',
  see,
});

export const hiddenText = hidden<string>((text) => text && redactedText);

/** Compose files and charts put the values of variables into commands as readily as into the environment. */
export const hiddenWords = hidden<readonly string[]>((words) =>
  words.length === 0 ? words : [redactedText],
);

export const hiddenVariables = hidden<readonly string[]>((env) =>
  env.map((entry) => `${entry.split('=', 1)[0] ?? ''}=${redactedText}`),
);
