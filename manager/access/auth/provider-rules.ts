/** What the rules of a provider give to a person or a job. Pure. */
import { ProviderType } from '#proto';
import type { Grant, LoginRule, Provider, ProviderSpec, User } from '#proto';
import { quoted } from '#spec/validation';
import type { ReadTransaction } from '../../store/types.ts';
import { matchesStack } from '#spec/stack-label';

type Claims = Readonly<Record<string, unknown>>;

const groupCountMax = 200;
export const groupLengthMax = 256;

/** The provider through which `user` logs in; undefined for other users, and once it is removed. */
export function providerOf(tx: ReadTransaction, user: User): Provider | undefined {
  if (user.issuer === '') return undefined;
  return [...tx.list('provider')].find(
    ({ spec }) => spec?.type === ProviderType.OIDC && spec.issuer === user.issuer,
  );
}

export function grantsOfGroups(
  provider: Provider | undefined,
  groups: readonly string[],
): readonly Grant[] {
  return (provider?.rules ?? [])
    .filter(({ group }) => groups.includes(group))
    .flatMap(({ grants }) => grants);
}

/** Names of claims may have dots themselves, as URLs do. */
function claimAt(value: unknown, path: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined;
  if (Object.hasOwn(value, path)) return (value as Claims)[path];
  for (const [name, inner] of Object.entries(value)) {
    const found = path.startsWith(`${name}.`)
      ? claimAt(inner, path.slice(name.length + 1))
      : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Undefined if the provider has not sent the claim with the groups. */
export const groupsClaimOf = (spec: ProviderSpec | undefined, claims: Claims): unknown =>
  claimAt(claims, spec?.groupsClaim || 'groups');

/** What to tell a person whom no rule gives a role. */
export function whyNoRole(provider: Provider, claims: Claims): string {
  const claim = provider.spec?.groupsClaim || 'groups';
  if (groupsClaimOf(provider.spec, claims) !== undefined) {
    const groups = groupsOf(provider, claims)
      .slice(0, 10)
      .map((one) => quoted(one));
    return `no rule of this cluster gives a role to your groups (${groups.join(', ') || 'none'}): ask an admin to add one with 'tsctl auth-rule create'`;
  }
  // As Entra ID does above 200 groups.
  return claimAt(claims, `_claim_names.${claim}`) === undefined
    ? `the provider has sent no claim ${quoted(claim)} with your groups: ask an admin to add you to a group, or to check --groups-claim and --scope of 'tsctl auth-provider update'`
    : 'the provider has left out your groups because they are too many: ask its admin to send only the groups that are assigned to this client';
}

/** The groups to store. Of very many, those that a rule names come first. */
export function groupsOf({ spec, rules }: Provider, claims: Claims): readonly string[] {
  const claim = spec?.groupsClaim || 'groups';
  // Many providers let people enter any address.
  if (claim === 'email' && claims['email_verified'] !== true) return [];
  const isNamed = (group: string): number => Number(rules.some((rule) => rule.group === group));
  return [...new Set([groupsClaimOf(spec, claims)].flat())]
    .filter((group): group is string => typeof group === 'string' && group.length <= groupLengthMax)
    .toSorted((a, b) => isNamed(b) - isNamed(a))
    .slice(0, groupCountMax);
}

/** The rules whose claims a job's ID token has. */
export function rulesOfJob({ rules }: Provider, claims: Claims): readonly LoginRule[] {
  // Such a run has the ref of the base branch, but anybody can start it with a pull request.
  const isStrangers = claims['event_name'] === 'pull_request_target';
  const has = ([name, pattern]: readonly [string, string]): boolean => {
    const value = claims[name];
    const isScalar =
      typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
    return isScalar && matchesStack(pattern, String(value));
  };
  return rules.filter(
    (rule) =>
      Object.entries(rule.claims).every(has) &&
      (!isStrangers || Object.hasOwn(rule.claims, 'event_name')),
  );
}
