/** The text of tokens and invitations, which managers write and clients read. */
import { ProviderType } from './gen/tessera.ts';

export interface CredentialText {
  /** The digest of a root certificate of the cluster, as in join tokens: 50 characters of base 36. */
  readonly pin: string;
  /** The id of the stored credential. */
  readonly id: string;
  /** 256 bits in hexadecimal. */
  readonly secret: string;
}

export interface InvitationText extends CredentialText {
  /** host:port of the managers. */
  readonly managers: readonly string[];
}

const parts = '1-([0-9a-z]{50})-([0-9a-z]{25})-([0-9a-f]{64})';
const address = String.raw`[\w.:[\]-]{1,260}`;
const tokenSyntax = new RegExp(`^TSAPI-${parts}$`);
const invitationSyntax = new RegExp(`^TSINV-${parts}@(${address}(?:,${address}){0,63})$`);

/** The bearer token of a machine or of a user's device. */
export function formatToken({ pin, id, secret }: CredentialText): string {
  return `TSAPI-1-${pin}-${id}-${secret}`;
}

export function formatInvitation({ pin, id, secret, managers }: InvitationText): string {
  return `TSINV-1-${pin}-${id}-${secret}@${managers.join(',')}`;
}

/** Undefined if `text` is not a token. */
export function parseToken(text: string): CredentialText | undefined {
  const [, pin, id = '', secret = ''] = tokenSyntax.exec(text.trim()) ?? [];
  return pin === undefined ? undefined : { pin, id, secret };
}

/** The credential of a login link or a session. It has no pin: a browser verifies the certificate by itself. */
export const formatLoginCode = ({ id, secret }: Omit<CredentialText, 'pin'>): string => id + secret;

/** Empty if `code` is malformed. */
export function tokenOfLoginCode(code: string): string {
  const token = formatToken({ pin: '0'.repeat(50), id: code.slice(0, 25), secret: code.slice(25) });
  return tokenSyntax.test(token) ? token : '';
}

/** Undefined if `text` is not an invitation. */
export function parseInvitation(text: string): InvitationText | undefined {
  const [, pin, id = '', secret = '', managers = ''] = invitationSyntax.exec(text.trim()) ?? [];
  return pin === undefined ? undefined : { pin, id, secret, managers: managers.split(',') };
}

/** Where people and jobs log in through a provider. It is no secret. */
export interface LoginAddress extends Pick<InvitationText, 'pin' | 'managers'> {
  readonly clusterId: string;
}

const loginSyntax = new RegExp(
  `^TSLOGIN-1-([0-9a-z]{50})-([0-9a-z]{1,64})@(${address}(?:,${address}){0,63})$`,
);

export function formatLoginAddress({ pin, clusterId, managers }: LoginAddress): string {
  return `TSLOGIN-1-${pin}-${clusterId}@${managers.join(',')}`;
}

/** Undefined if `text` is not a login address. */
export function parseLoginAddress(text: string): LoginAddress | undefined {
  const [, pin, clusterId = '', managers = ''] = loginSyntax.exec(text.trim()) ?? [];
  return pin === undefined ? undefined : { pin, clusterId, managers: managers.split(',') };
}

/** Of the ID tokens of CI jobs: one cluster cannot use at another what it was shown. */
export const audienceOf = (clusterId: string): string => `tessera:${clusterId}`;

/** The claims in which a CI provider names the repository's number and the whole ref; undefined for other providers. */
export function jobClaims(
  type: ProviderType,
): { readonly repositoryId: string; readonly ref: string } | undefined {
  if (type === ProviderType.GITHUB) return { repositoryId: 'repository_id', ref: 'ref' };
  // GitLab's `ref` does not tell a branch from a tag of the same name.
  return type === ProviderType.GITLAB ? { repositoryId: 'project_id', ref: 'ref_path' } : undefined;
}
