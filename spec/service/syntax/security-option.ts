import type { SecurityOptions } from '#proto';
import { UsageError } from '#lib';
import { parseBoolean } from '../../scalars/key-value.ts';

/** Names of the options, as in docker, which lacks the last. */
export const securityNames = [
  'no-new-privileges',
  'seccomp',
  'apparmor',
  'systempaths',
  'non-root',
] as const;

/** The fields that an option sets: "no-new-privileges", "seccomp=unconfined", "apparmor=PROFILE". The old form has ":" instead of "=". */
export function parseSecurityOption(flag: string, text: string): Partial<SecurityOptions> {
  const [, name = '', value] = /^([^=:]*)(?:[=:](.*))?$/s.exec(text) ?? [];
  const wrong = (advice: string): UsageError => new UsageError(`${flag} '${text}': ${advice}`);
  switch (name) {
    case 'no-new-privileges':
      return { noNewPrivileges: parseBoolean(`${flag} ${name}`, value) };
    case 'non-root':
      return { isNonRoot: parseBoolean(`${flag} ${name}`, value) };
    case 'seccomp':
      if (value === 'unconfined') return { isSeccompUnconfined: true };
      if (value === 'builtin') return { isSeccompUnconfined: false };
      throw wrong('custom profiles are not supported: use seccomp=unconfined or seccomp=builtin');
    case 'apparmor':
      if (value !== undefined && value !== '') return { apparmorProfile: value };
      throw wrong('use apparmor=PROFILE or apparmor=unconfined');
    case 'systempaths':
      if (value === 'unconfined') return { areSystemPathsUnconfined: true };
      throw wrong('use systempaths=unconfined');
    case 'label':
      // Containers never have an SELinux label.
      if (value === 'disable') return {};
      throw wrong('SELinux labels are not supported');
    default:
      throw wrong(`use one of ${securityNames.join(', ')}`);
  }
}
