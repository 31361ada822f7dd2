/**
 * Keeps users and tokens within their stacks (docs/concepts/host-permission.md). Every transaction of a call is checked by what it
 * has written, so that no method can forget a check. Writes only `Volume.commandGrants`.
 */
export { requireCommandAuthor } from './backup-commands.ts';
export { confine } from './confine.ts';
export type { ConfineOptions, Confinement } from './confine.ts';
export { isSharedWith, sharingLabel } from './sharing.ts';
