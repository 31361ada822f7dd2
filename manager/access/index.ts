/**
 * Access control. Every call of the control API passes these steps, so that no handler can forget one:
 *
 * 1. `auth/` finds out who the caller is, and which grants it holds.
 * 2. `authorize.ts` compares them with the method's row in `methods.ts`.
 * 3. `audit/` records the call.
 * 4. `roles/` gives the handler a store that has only the call's `Scope`: what the caller may see.
 * 5. `confinement/` checks what the handler has written against the caller's `Rights`.
 */
import { ControlService, Role } from '#proto';
import type { Store } from '../store/types.ts';
import { audited } from './audit/index.ts';
import { roleIn } from './auth/grants.ts';
import { authorized } from './authorize.ts';
import type { AdmittedCall, AuthorizeOptions } from './authorize.ts';
import { confine } from './confinement/index.ts';
import type { ConfineOptions, Confinement } from './confinement/index.ts';
import { methods } from './methods.ts';
import type { MethodName } from './methods.ts';
import { Scope } from './roles/scope.ts';
import { scopedStream, scopedUnary } from './roles/scoped-calls.ts';
import type { AnyHandler } from './roles/scoped-calls.ts';
import { scopedStore } from './roles/scoped-store.ts';

export interface CallAccess {
  readonly store: Store;
  /** Set for callers who are not admins: the checks for what a call does outside the store. */
  readonly confinement?: Confinement;
  /** Set for callers who are not admins: what they may see of data that is not in the store. */
  readonly scope?: Scope;
}

/** `handlerOf` returns a method's handler for one call; without `access`, one that uses the whole store. */
export function guarded<Name extends MethodName>(
  names: readonly Name[],
  handlerOf: (method: MethodName, access?: CallAccess) => AnyHandler,
  options: AuthorizeOptions & ConfineOptions,
) {
  /** `recording`: the store that adds the call's audit record to its change. */
  const limited = ({ method, subject, context }: AdmittedCall, recording?: Store): AnyHandler => {
    if (roleIn(subject.grants, '') === Role.ADMIN || methods[method].role === 'anyone')
      return handlerOf(method, recording && { store: recording });
    const scope = new Scope(subject, methods[method]);
    const confined = confine({ ...options, store: recording ?? options.store }, context.caller);
    const store = scopedStore(confined.store, scope);
    const handler = handlerOf(method, { ...confined, store, scope });
    return ControlService[method].responseStream
      ? scopedStream(handler, scope)
      : scopedUnary(handler, store, scope);
  };
  const recorded = (call: AdmittedCall): AnyHandler =>
    audited(options.audit, call, (store) => limited(call, store));
  return authorized(names, recorded, options);
}
