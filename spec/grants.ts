/** What a user or token may do, as text. */
import { Role, RoleNames } from '#proto';
import type { Grant } from '#proto';

const distinct = (texts: readonly string[]): string => [...new Set(texts)].join(', ');

const roleText = ({ role, hasHostAccess }: Grant): string => {
  const name = (RoleNames[role] ?? 'none').toLowerCase();
  return hasHostAccess && role !== Role.ADMIN ? `${name} (host access)` : name;
};

/** The columns ROLE and STACKS. */
export function grantCells(grants: readonly Grant[]): readonly [string, string] {
  const patterns = grants.map(({ stackPattern }) => stackPattern || '(all)');
  return [distinct(grants.map(roleText)) || 'none', distinct(patterns)];
}
