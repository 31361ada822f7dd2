/** What the user may do. The managers decide: the page only repeats their answers to CanI. */
import { computed, signal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import { ControlService } from '#proto';
import type { Permission } from '#proto';
import { call } from './connection.ts';
import { generation } from './live.ts';
import { session } from './session.ts';

export type Verdict = Pick<Permission, 'isAllowed' | 'reason'>;

interface Answers {
  readonly permissions: Signal<readonly Permission[] | undefined>;
  askedAt: object | undefined;
}

export const unanswered: Verdict = { isAllowed: false, reason: 'Checking your permissions…' };
const byStack = new Map<string | undefined, Answers>();
/** A new object whenever the answers may have changed. Until the new ones arrive, the old ones are shown. */
const epoch = computed(() => ({ generation: generation.value, session: session.value }));
/** One at a time, so that a table of many stacks does not use up the calls that the gateway allows. */
let asking: Promise<unknown> = Promise.resolve();

/**
 * `resource` and `verb` as for `tsctl auth can-i`. `stack`: '' for objects outside stacks, undefined for any stack. A
 * component that calls this renders again when the answer arrives or changes.
 */
export function can(resource: string, verb: string, stack?: string): Verdict {
  const answers = byStack.get(stack) ?? { permissions: signal(undefined), askedAt: undefined };
  byStack.set(stack, answers);
  if (answers.askedAt !== epoch.value && epoch.value.session.kind === 'in') {
    answers.askedAt = epoch.value;
    asking = asking
      .then(() => call(ControlService.canI, { stack }))
      .then(
        ({ permissions }) => (answers.permissions.value = permissions),
        () => (answers.askedAt = undefined),
      );
  }
  const all = answers.permissions.value;
  if (all === undefined) return unanswered;
  const found = all.find((one) => one.resource === resource && one.verb === verb);
  return found ?? { isAllowed: false, reason: `The managers do not know '${verb} ${resource}'.` };
}
