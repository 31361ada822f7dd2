/** Tells callers who they are and what they may do. */
import { ClusterError } from '#lib';
import { CanIResponse, Permission, WhoAmIResponse } from '#proto';
import type { CallContext } from '#proto';
import { quoted } from '#spec/validation';
import { invalidCredential, subjectOf } from '../../access/auth/subject.ts';
import type { Subject } from '../../access/auth/subject.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { isPermitted, permissions, refusalOf } from '../../access/roles/permissions.ts';

/** The words of `tsctl` that the method table spells differently. */
const verbs: Readonly<Record<string, string>> = { ls: 'list', rm: 'remove', get: 'inspect' };

function matching(resource: string, verb: string): typeof permissions {
  if (resource === '' && verb === '') return permissions;
  const all = permissions.filter((one) => [one.resource, `${one.resource}s`].includes(resource));
  const found = all.filter((one) => one.verb === verb || one.verb === verbs[verb]);
  if (found.length > 0) return found;
  const problem =
    all.length === 0
      ? `resource ${quoted(resource)}: use ${[...new Set(permissions.map((one) => one.resource))].join(', ')}`
      : `verb ${quoted(verb)} for ${resource}: use ${all.map((one) => one.verb).join(', ')}`;
  throw new ClusterError('INVALID_ARGUMENT', `unknown ${problem}`);
}

export function ownAccessHandlers({
  store,
  clock,
}: ControlOptions): Pick<ControlHandlers, 'whoAmI' | 'canI'> {
  const subjectFor = async ({ caller, signal }: CallContext): Promise<Subject> => {
    await store.readBarrier(signal);
    const subject = store.view((tx) => subjectOf(tx, caller, clock.now()));
    if (subject === undefined) throw invalidCredential();
    return subject;
  };
  return {
    async whoAmI(_request, context) {
      const { kind, name, grants, expiresAtMs = 0 } = await subjectFor(context);
      return WhoAmIResponse.create({ kind, name, grants, expiresAtMs });
    },

    async canI({ resource, verb, stack }, context) {
      const subject = await subjectFor(context);
      const answers = matching(resource, verb).map((one) => {
        const isAllowed = isPermitted(subject, one, stack);
        const reason = isAllowed ? '' : refusalOf(subject, one, stack?.slice(0, 128)).message;
        return Permission.create({
          resource: one.resource,
          verb: one.verb,
          role: one.role,
          isAllowed,
          reason,
        });
      });
      return CanIResponse.create({ permissions: answers });
    },
  };
}
