/** Which texts are not printed in plans, diffs and messages, since these often end up in the log of a CI job. */
import { UsageErrors } from '#lib';

/** A value this short, such as `1`, counts only as a word of its own. */
const wordLengthMax = 3;
/** Of one stack. */
export const hiddenValuesMax = 2_000;

export const hiddenText = '(hidden)';

export type IsPrivate = (text: string) => boolean;

const credentialName =
  /passw(?:or)?d|passphrase|secret|token|credential|authorization|(?:^|[^a-z])(?:pass|key)$|_pwd$|(?:api|access|private)[_-]?key/i;
/** These say where a credential is, or how it is used. */
const referenceName = /(?:file|path|dir|name|url|uri|ttl|enabled)$/i;
const passwordInUrl = /\/\/[^\s/:@]*:([^\s/@]+)@/;

/** Whether the name of a variable or a setting suggests that its value is a credential. */
export const isCredentialName = (name: string): boolean =>
  credentialName.test(name) && !referenceName.test(name);

/** Among the values of variables: those with the name of a credential, and the passwords in URLs. */
export const credentialsIn = (variables: Iterable<readonly [string, string]>): readonly string[] =>
  [...variables]
    .map(([name, value]) =>
      isCredentialName(name) ? value : (passwordInUrl.exec(value)?.[1] ?? ''),
    )
    .filter((value) => value.length > wordLengthMax && !/^(?:true|false)$/i.test(value));

export const textsIn = (value: unknown): readonly string[] => {
  if (typeof value === 'string') return [value];
  if (value instanceof Uint8Array) return [new TextDecoder().decode(value)];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : [];
};

/** Braces are escaped in variables. */
const spellingsOf = (value: string): readonly string[] => [
  value,
  value.replaceAll('{{', '{{"{{"}}'),
];

/** A text is private if it has one of the values, or is a word of one: a command is split into words. */
export function privateTest(values: Iterable<string>): IsPrivate {
  const parts = [...new Set([...values].flatMap(spellingsOf))];
  return (text) =>
    text !== '' &&
    (passwordInUrl.test(text) ||
      parts.some((value) =>
        value.length > wordLengthMax
          ? text.includes(value) || value.split(/\s+/).includes(text)
          : text === value || (value !== '' && text.split(/[^\w]+/).includes(value)),
      ));
}

/** Those of the values that a stack has outside of its secrets, at most `hiddenValuesMax`, the longest first. */
export function valuesIn(stack: object, values: Iterable<string>): readonly string[] {
  const text = textsIn({ ...stack, secrets: undefined }).join('\n');
  const occurs = (value: string): boolean =>
    value.split(/\s+/).every((word) => text.includes(word));
  return [...new Set(values)]
    .filter((value) => value.trim() !== '' && spellingsOf(value).some(occurs))
    .toSorted((a, b) => b.length - a.length)
    .slice(0, hiddenValuesMax);
}

/** Without those that are also part of a name, such as `postgres`: hiding them would garble messages. */
export const unlessPublic = (
  credentials: readonly string[],
  names: readonly string[],
): readonly string[] => credentials.filter((value) => !names.some((name) => name.includes(value)));

/** For errors and warnings. `credentials`: as from `credentialsIn`. */
export const withoutCredentials = (message: string, credentials: readonly string[]): string =>
  credentials
    .toSorted((a, b) => b.length - a.length)
    .reduce((text, value) => text.replaceAll(value, hiddenText), message);

/** Changes the error itself, which keeps its class and its code. */
export function errorWithoutCredentials<T>(error: T, credentials: readonly string[]): T {
  if (!(error instanceof Error)) return error;
  const hide = (text: string): string => withoutCredentials(text, credentials);
  const lines = error instanceof UsageErrors ? { lines: error.lines.map(hide) } : {};
  return Object.assign(error, { message: hide(error.message), ...lines });
}
