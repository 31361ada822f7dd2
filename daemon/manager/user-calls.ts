/** What the manager that a user or token calls does itself, before the leader answers. */
import { Wakeup, withDeadline } from '#lib';
import type { Clock, Ms } from '#lib';
import type { Authenticator, Store } from '#manager';
import {
  ControlService,
  GetReadIndexRequest,
  parseInvitation,
  parseToken,
  isRevocable,
} from '#proto';
import type { AuthenticationService, CallContext, Handlers, RaftMembershipService } from '#proto';

/** Longer than an election. */
const catchUpDeadlineMs: Ms = 4_000;

type Control = Handlers<typeof ControlService>;
type Authentication = Handlers<typeof AuthenticationService>;
type StreamHandler = (request: unknown, context: CallContext) => AsyncIterable<unknown>;

/** Asks the leader for its version, and waits until `store` has reached it. */
export async function catchUp(
  store: Store,
  clock: Clock,
  getReadIndex: Handlers<typeof RaftMembershipService>['getReadIndex'],
  caller: CallContext['caller'],
): Promise<void> {
  const over = new AbortController();
  const { signal } = over;
  const wait = async (): Promise<void> => {
    const context = { caller, address: '', signal };
    const { version } = await getReadIndex(GetReadIndexRequest.create(), context);
    const applied = new Wakeup();
    const watch = store.watch(() => applied.trigger(), { name: 'credentials' });
    try {
      while (store.view((tx) => tx.version) < version) await applied.wait(signal);
    } finally {
      watch.cancel();
    }
  };
  try {
    await withDeadline(clock, catchUpDeadlineMs, 'catching up with the leader', wait());
  } finally {
    over.abort();
  }
}

/** Ends the streams of users and tokens when this manager is cut off from the leader. */
export function endingWhenCutOff(control: Control, authenticator: Authenticator): Control {
  const guarded = Object.entries(control).map(([name, handler]) => {
    if (!ControlService[name as keyof Control].responseStream) return [name, handler];
    const open = handler as StreamHandler;
    const stream: StreamHandler = (request, context) =>
      isRevocable(context.caller) && context.isForwarded !== true
        ? authenticator.whileCurrent(context, (own) => open(request, own))
        : open(request, context);
    return [name, stream];
  });
  return Object.fromEntries(guarded) as Control;
}

/** Counts and throttles attempts on the manager that the client has called, so that they do not reach the leader. */
export function throttled(handlers: Authentication, authenticator: Authenticator): Authentication {
  const guarded = Object.entries(handlers).map(([name, handler]) => {
    const inner = handler as (request: unknown, context: CallContext) => Promise<unknown>;
    const attempt = (
      request: { readonly invitation?: string; readonly token?: string },
      context: CallContext,
    ): Promise<unknown> => {
      if (context.isForwarded === true) return inner(request, context);
      const text = parseInvitation(request.invitation ?? '') ?? parseToken(request.token ?? '');
      return authenticator.attempt({ method: name, address: context.address }, text, () =>
        inner(request, context),
      );
    };
    return [name, attempt];
  });
  return Object.fromEntries(guarded) as Authentication;
}
