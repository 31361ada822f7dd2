/** Stores what a provider has confirmed: the login of a person, or the token of a job. */
import { ClusterError, newId, shortId } from '#lib';
import type { Ms, Random } from '#lib';
import { CredentialHashes, CredentialKind, ProviderType, User, jobClaims } from '#proto';
import type { CredentialText, Provider } from '#proto';
import { quoted } from '#spec/validation';
import type { WriteTransaction } from '../../../store/types.ts';
import { credentialsOf, issueCredential, requireRoomForUser } from '../credentials.ts';
import type { Confirmation } from './provider-client-io.ts';
import type { Json } from './provider-http-io.ts';
import { grantsOfGroups, groupsOf, rulesOfJob, whyNoRole } from '../provider-rules.ts';
import { issueSession } from '../sessions.ts';

const hourMs: Ms = 3_600_000;
/** A login is valid for this long after the provider has last confirmed it. */
export const confirmedMs: Ms = hourMs;
/** The life of a login that cannot be confirmed again, because the provider has given no refresh token. */
const unconfirmedMs: Ms = 12 * hourMs;
const devicesPerUserMax = 20;
const refreshTokenLengthMax = 16 << 10;
const jobTokenMs: Ms = 15 * 60_000;
const tokensPerRuleMax = 1_000;
const listedClaimsMax = 20;

const plain = (value: unknown): string =>
  typeof value === 'string' ? value.slice(0, 100).replaceAll(/[^\w.@+-]/g, '-') : '';

/** PERMISSION_DENIED, and no user, unless a rule gives the person a role. Without `deviceName`, the login is a browser's session. */
export function logIn(
  tx: WriteTransaction,
  provider: Provider,
  { claims, refreshToken, deviceName }: Confirmation & { readonly deviceName?: string },
  random: Random,
  nowMs: Ms,
): CredentialText {
  const groups = groupsOf(provider, claims);
  if (grantsOfGroups(provider, groups).length === 0)
    throw new ClusterError('PERMISSION_DENIED', whyNoRole(provider, claims), {
      details: {
        identity: knownUser(tx, provider, claims)?.name ?? freeName(tx, provider, claims, 'new'),
      },
    });
  const userId = saveUser(tx, provider, claims, groups, random);
  const canRefresh = refreshToken !== '' && refreshToken.length <= refreshTokenLengthMax;
  const fields = {
    userId,
    providerId: provider.id,
    expiresAtMs: nowMs + (canRefresh ? confirmedMs : unconfirmedMs),
    hashes: CredentialHashes.create({ refreshToken: canRefresh ? refreshToken : '' }),
  };
  if (deviceName === undefined)
    return issueSession(tx, { holder: userId, sourceId: '' }, fields, random, nowMs);
  const devices = credentialsOf(tx, userId).filter(({ kind }) => kind === CredentialKind.DEVICE);
  for (const old of devices
    .toSorted((a, b) => b.issuedAtMs - a.issuedAtMs)
    .slice(devicesPerUserMax - 1))
    tx.remove('credential', old.id);
  const device = { ...fields, kind: CredentialKind.DEVICE, name: plain(deviceName) };
  return issueCredential(tx, device, random, nowMs);
}

function knownUser(tx: WriteTransaction, { spec }: Provider, claims: Json): User | undefined {
  const [known] = tx.byIndex('user', 'identity', `${spec?.issuer ?? ''} ${String(claims['sub'])}`);
  return known;
}

/** The name for a person who is not a user yet. `suffix` tells them from a user who has that name. */
function freeName(tx: WriteTransaction, { spec }: Provider, claims: Json, suffix: string): string {
  const email = claims['email_verified'] === true ? claims['email'] : undefined;
  // Other users' names have no colon, so nobody can pass for one of them in the audit log.
  const wanted = `${spec?.name}:${plain(email) || plain(claims['preferred_username']) || plain(String(claims['sub']))}`;
  return tx.byName('user', wanted) === undefined ? wanted : `${wanted}:${suffix}`;
}

function saveUser(
  tx: WriteTransaction,
  provider: Provider,
  claims: Json,
  groups: readonly string[],
  random: Random,
): string {
  const [issuer, subject] = [provider.spec?.issuer ?? '', String(claims['sub'])];
  if (subject.length > 255)
    throw new ClusterError('UNAUTHENTICATED', 'the ID token is not valid: its subject is too long');
  const known = knownUser(tx, provider, claims);
  if (known !== undefined) {
    tx.update('user', { ...known, groups });
    return known.id;
  }
  requireRoomForUser(tx);
  const id = newId(random);
  const name = freeName(tx, provider, claims, shortId(id));
  tx.create('user', User.create({ id, name, issuer, subject, groups }));
  return id;
}

/** Lists the job's usual claims, and those that the rules for its repository ask about, without what they ask for. */
function unmatchedJob({ spec, rules }: Provider, claims: Json): ClusterError {
  const { repositoryId = '', ref = '' } = jobClaims(spec?.type ?? ProviderType.GITHUB) ?? {};
  const textOf = (name: string): string => {
    const value = claims[name];
    const isScalar =
      typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean';
    return isScalar ? String(value) : '';
  };
  const asked = rules
    .filter((rule) => rule.claims[repositoryId] === textOf(repositoryId))
    .flatMap((rule) => Object.keys(rule.claims));
  const usual = [repositoryId, ref, 'environment', 'event_name'].filter(
    (name) => textOf(name) !== '',
  );
  const own = [...new Set([...usual, ...asked])]
    .slice(0, listedClaimsMax)
    .map((name) => (textOf(name) === '' ? `no ${name}` : `${name} ${quoted(textOf(name))}`));
  const owner = spec?.name ?? '';
  const job = [textOf('repository') || textOf('project_path'), textOf(ref)].join(' ').trim();
  return new ClusterError(
    'PERMISSION_DENIED',
    `no rule of this cluster matches the job, which has ${own.join(', ') || 'none of the usual claims'}: ask an admin to compare 'tsctl auth-rule ls'`,
    {
      details: {
        identity: `${owner}:${plain(textOf(repositoryId))}`,
        owner,
        job: job.slice(0, 200),
      },
    },
  );
}

/** A token with the grants of every rule that the job's claims match. PERMISSION_DENIED, LIMIT_EXCEEDED. */
export function issueJobToken(
  tx: WriteTransaction,
  provider: Provider,
  claims: Json,
  random: Random,
  nowMs: Ms,
): CredentialText {
  const rules = rulesOfJob(provider, claims);
  const [first] = rules;
  if (first === undefined) throw unmatchedJob(provider, claims);
  if ([...tx.byIndex('credential', 'rule', first.id)].length >= tokensPerRuleMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `rule ${first.name} has ${tokensPerRuleMax} recent tokens: exchange once for each job, and try again later`,
    );
  const run = plain(claims['run_id']) || plain(claims['job_id']);
  const fields = {
    kind: CredentialKind.TOKEN,
    name: [provider.spec?.name, first.name, run, shortId(newId(random))].filter(Boolean).join(':'),
    providerId: provider.id,
    // What counts is the rules that still exist.
    grants: rules.flatMap(({ grants }) => grants),
    ruleIds: rules.map(({ id }) => id),
    expiresAtMs: nowMs + Math.min(...rules.map(({ tokenLifeMs }) => tokenLifeMs || jobTokenMs)),
  };
  return issueCredential(tx, fields, random, nowMs);
}
