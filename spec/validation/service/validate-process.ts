/** How a container's processes start: command, environment, user and stop. */
import { findSignal } from '#lib';
import type { ContainerSpec } from '#proto';
import { invalid, quoted, requireCount, byteLength } from '../invalid.ts';
import { limits } from '../../limits.ts';

const userPattern = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}(?::[A-Za-z0-9_][A-Za-z0-9_.-]{0,63})?$/;
const groupPattern = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$/;
const signalPattern = /^(?:SIG[A-Z0-9]{2,10}(?:[+-][0-9]{1,2})?|[1-9][0-9]?)$/;
const envNamePattern = /^[^=\0]+$/;
const environmentFlag = '--env';

export function requireText(field: string, what: string, text: string, bytesMax: number): void {
  if (text.includes('\0')) throw invalid(field, `${what} contains a NUL character: remove it`);
  if (byteLength(text) > bytesMax)
    throw invalid(field, `${what} is longer than ${bytesMax} bytes: shorten it`);
}

function isCleanPath(path: string): boolean {
  return path.startsWith('/') && !path.split('/').includes('..');
}

export function requirePath(field: string, what: string, path: string): void {
  if (!isCleanPath(path) || path.includes('\0'))
    throw invalid(field, `invalid ${what} ${quoted(path)}: use an absolute path without '..'`);
  if (path.length > limits.pathLengthMax)
    throw invalid(field, `${what} is longer than ${limits.pathLengthMax} characters: shorten it`);
}

export function requireWords(field: string, what: string, words: readonly string[]): void {
  requireCount(field, what, words, limits.argsMax);
  for (const word of words) requireText(field, what, word, limits.argBytesMax);
}

export function requireUser(field: string, what: string, user: string): void {
  if (user !== '' && !userPattern.test(user))
    throw invalid(field, `invalid ${what}: use uid, name, uid:gid or name:group`);
}

export function requireEach(
  field: string,
  flag: string,
  list: readonly string[],
  max: number,
  pattern: Pick<RegExp, 'test'>,
  rule: string,
): void {
  requireCount(field, flag, list, max);
  for (const word of list)
    if (!pattern.test(word)) throw invalid(field, `invalid ${flag} ${quoted(word)}: ${rule}`);
}

export function validateEnv(at: string, env: readonly string[]): void {
  requireCount(`${at}.env`, environmentFlag, env, limits.envMax);
  for (const entry of env) {
    const equals = entry.indexOf('=');
    if (equals <= 0 || !envNamePattern.test(entry.slice(0, equals)))
      throw invalid(`${at}.env`, `invalid --env ${quoted(entry)}: use NAME=VALUE`);
    const name = entry.slice(0, equals);
    requireText(`${at}.env`, `--env ${quoted(name)}`, entry, limits.envBytesMax);
  }
}

function validateArguments(at: string, container: ContainerSpec): void {
  const lists = [
    ['command', '--entrypoint', container.command],
    ['args', 'the command line', container.args],
  ] as const;
  for (const [field, what, list] of lists) requireWords(`${at}.${field}`, what, list);
}

export function validateProcess(at: string, container: ContainerSpec): void {
  validateArguments(at, container);
  validateEnv(at, container.env);
  const { terminationMessagePath: messagePath } = container;
  if (messagePath !== '')
    requirePath(`${at}.termination_message_path`, 'terminationMessagePath', messagePath);
  if (container.workingDirectory !== '')
    requirePath(`${at}.working_directory`, '--workdir', container.workingDirectory);
  const { user, security } = container;
  // Without a name before the colon, the image's user stays.
  requireUser(`${at}.user`, `--user ${quoted(user)}`, user.replace(/^:/, 'user:'));
  if (security?.isNonRoot === true && /^(?:0+|root)(?::|$)/.test(user))
    throw invalid(
      `${at}.user`,
      `--user ${quoted(user)} is root, which --security-opt non-root forbids: choose another user`,
    );
  requireEach(
    `${at}.groups`,
    '--group',
    container.groups,
    limits.groupsMax,
    groupPattern,
    'use a group name or number',
  );
  const { stopSignal } = container;
  if (stopSignal !== '' && !(signalPattern.test(stopSignal) && findSignal(stopSignal)))
    throw invalid(
      `${at}.stop_signal`,
      `invalid --stop-signal ${quoted(stopSignal)}: use a name such as SIGTERM`,
    );
}
