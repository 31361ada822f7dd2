/** Checks of providers and their rules. Pure. */
import { ClusterError } from '#lib';
import { LoginRule, ProviderSpec, ProviderType, jobClaims } from '#proto';
import { quoted } from '#spec/validation';
import { isSecureUrl } from '#lib/http-request-io';
import { groupLengthMax } from '../provider-rules.ts';

const nameSyntax = /^[a-zA-Z0-9][\w.-]{0,62}$/;
const textLengthMax = 1_024;
const caLengthMax = 16 << 10;
const listLengthMax = 16;
const jobTokenHoursMax = 12;

const publicIssuers: Readonly<Record<number, string>> = {
  [ProviderType.GITHUB]: 'https://token.actions.githubusercontent.com',
  [ProviderType.GITLAB]: 'https://gitlab.com',
};

function check(isValid: boolean, message: string): void {
  if (!isValid) throw new ClusterError('INVALID_ARGUMENT', message);
}

function checkName(what: string, name: string): void {
  const advice = "use 1 to 63 of a-z, A-Z, 0-9 and '_.-', starting with a letter or digit";
  check(nameSyntax.test(name), `${what} name ${quoted(name)} is not valid: ${advice}`);
}

/** The spec as it is stored. INVALID_ARGUMENT. */
export function checkedProvider(given: ProviderSpec = ProviderSpec.create()): ProviderSpec {
  const { name, type, caPem, clientId, clientSecret = '', scopes, groupsClaim } = given;
  const { dashboardClientId = '', dashboardClientSecret = '' } = given;
  checkName('provider', name);
  check(type === ProviderType.OIDC || type in publicIssuers, 'type: use oidc, github or gitlab');
  const issuer = given.issuer || (publicIssuers[type] ?? '');
  const texts = [
    issuer,
    clientId,
    clientSecret,
    groupsClaim,
    dashboardClientId,
    dashboardClientSecret,
    ...scopes,
  ];
  check(
    scopes.length <= listLengthMax &&
      texts.every((one) => one.length <= textLengthMax && one.isWellFormed()),
    `a provider can have ${listLengthMax} scopes, and ${textLengthMax} characters in each setting`,
  );
  check(
    isSecureUrl(issuer) && !/[\s?#]/.test(issuer),
    `issuer ${quoted(issuer)}: expected an https:// URL`,
  );
  check(
    caPem === '' ||
      (caPem.length <= caLengthMax &&
        caPem.includes('-BEGIN CERTIFICATE-') &&
        !caPem.includes('PRIVATE KEY')),
    `CA: expected at most ${caLengthMax >> 10} KiB of certificates in PEM, without a key`,
  );
  if (type === ProviderType.OIDC) check(clientId !== '', 'a provider for people needs a client ID');
  else
    check(
      texts.slice(1).join('') === '',
      'a provider for CI has no client, scopes or groups claim',
    );
  check(
    dashboardClientId !== '' || dashboardClientSecret === '',
    "a secret for the dashboard needs its client's ID: add --dashboard-client-id",
  );
  return ProviderSpec.create({
    name,
    type,
    issuer,
    caPem,
    clientId,
    clientSecret,
    scopes,
    groupsClaim,
    ...(dashboardClientId !== '' && { dashboardClientId, dashboardClientSecret }),
  });
}

/** The rule without id and grants. INVALID_ARGUMENT. */
export function checkedRule(type: ProviderType, given: LoginRule = LoginRule.create()): LoginRule {
  const { name, group, claims, tokenLifeMs } = given;
  checkName('rule', name);
  const entries = Object.entries(claims);
  const names = jobClaims(type);
  if (names === undefined) {
    check(
      group !== '' && group.length <= groupLengthMax && entries.length === 0 && tokenLifeMs === 0,
      `a rule for people needs a group of at most ${groupLengthMax} characters, and has no other condition or expiry`,
    );
    return LoginRule.create({ name, group });
  }
  check(group === '', 'a rule for CI has no group');
  check(
    entries.length <= listLengthMax &&
      entries.flat().every((one) => one !== '' && one.length <= groupLengthMax),
    `a rule can have ${listLengthMax} claims, with names and values of 1 to ${groupLengthMax} characters`,
  );
  // Anybody can register a name that was given up, and every repository's jobs have the same issuer.
  check(
    /^\d+$/.test(claims[names.repositoryId] ?? ''),
    `a rule for CI needs the repository's number, the claim ${names.repositoryId}`,
  );
  const ref = claims[names.ref];
  check(
    ref === undefined
      ? Object.hasOwn(claims, 'environment')
      : ref === '*' || ref.startsWith('refs/'),
    "a rule for CI needs an environment or a whole ref, such as refs/heads/main, refs/tags/v* or '*' for any",
  );
  check(
    tokenLifeMs <= jobTokenHoursMax * 3_600_000,
    `a job's token can be valid for ${jobTokenHoursMax} hours at most`,
  );
  return LoginRule.create({ name, claims, tokenLifeMs });
}
