import type { Basics, Ms, Timer } from '#lib';
import { backoffMs, ClusterError, hasCode, messageOf } from '#lib';
import type {
  Assignments,
  ManagerMessage,
  NetworkChanges,
  LogReport,
  NodeDescription,
  SessionInfo,
  WorkRequest,
} from '#proto';
import { AgentHello, AgentMessage, Goodbye, Heartbeat, Restarting, silentPeriodsMax } from '#proto';
import { tryNext } from './session-port.ts';
import type { ManagerClient, SessionStream } from './session-port.ts';

/** Back-off between attempts to open a session. */
export const reconnect = { baseMs: 100, maxMs: 2_000, jitter: 0.5 } as const;
/** Maximum consecutive attempts without a delay: after a redirect to the leader, or to skip an unreachable manager. */
const redirectsMax = 3;
/** Deadline for the response to the hello; doubled with every attempt ... */
const helloDeadlineMs: Ms = 2_500;
/** ... up to this: a leader that thousands of agents connect to is slow, not down. */
const helloDeadlineMaxMs: Ms = 10_000;
/** A session that was open this long resets the back-off. */
const stableAfterMs: Ms = 5_000;
/** The manager never counts as lost after a shorter silence. */
const silenceMinMs: Ms = 1_500;
/** Longer than an election plus a few redirects. */
const cutOffAfterMs: Ms = 10_000;
/** Time without a session after which the node acts on its own. Longer than an election usually takes. */
const aloneAfterMs: Ms = 5_000;
/** A timer that is later than this shows that this process was stalled. */
const stallMs: Ms = 200;
const heartbeatJitter = 0.1;
/** The longest period of a node that needs a lease: the leader confirms a heartbeat only when it answers a later one. */
const leasePeriodMaxMs: Ms = 2_000;
/** Maximum number of numbered heartbeats whose send times are kept. */
const heartbeatsMax = 64;

export interface SessionOptions extends Basics {
  readonly managerClient: ManagerClient;
  /** host:port or host at which other nodes reach this one; empty = the source address of the connection. */
  readonly address: string;
  /** Sent to the managers; see `StreamServer`. */
  readonly streamKinds: readonly string[];
  readonly describe: () => NodeDescription;
  readonly reportLogs?: () => LogReport;
  readonly onInfo: (info: SessionInfo) => void;
  readonly onAssignments: (assignments: Assignments) => void;
  readonly onNetworks: (changes: NetworkChanges) => void;
  readonly onAccepted: (sequence: number) => void;
  readonly onWork: (request: WorkRequest) => void;
  readonly onCancelWork: (id: string) => void;
  /** The manager's clock, ms since the epoch. */
  readonly onManagerTime?: ((nowMs: Ms) => void) | undefined;
  /** This host runs tasks that need a lease. */
  readonly needsLease?: () => boolean;
  /** A confirmed leader has answered a heartbeat that was sent at this time (monotonic clock). */
  readonly onLease?: (sentAtMs: Ms) => void;
  /** A new session is open: state of earlier ones is obsolete. */
  readonly onOpen: () => void;
  /** A period without a session begins: see `aloneAtMs`. */
  readonly onWithout?: () => void;
}

/** The reason that the managers are given when this agent ends a session. */
export type SessionEndReason = 'stop' | 'restart' | 'leave';

interface Open {
  readonly stream: SessionStream;
  readonly openedAtMs: Ms;
  hasInfo: boolean;
  periodMs: Ms;
  /** The manager answers heartbeats, so its silence means that the connection is lost. */
  isAnswering: boolean;
  lastMessageAtMs: Ms;
}

/** Keeps one session with the leader open: hello, heartbeats, reconnects with back-off. */
export class Session {
  readonly #options: SessionOptions;
  readonly #opened;
  #open: Open | undefined;
  #timer: Timer | undefined;
  #attempt = 0;
  #redirects = 0;
  #isStopped = true;
  #refusal = '';
  #lastError = '';
  /** When the last session ended, or this agent started. */
  #withoutSinceMs: Ms = 0;
  /** Send times of unanswered numbered heartbeats. */
  readonly #heartbeats = new Map<number, Ms>();
  #lastHeartbeat = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
    const { metrics } = options;
    this.#opened = metrics.counter(
      'tessera_agent_sessions_total',
      'Sessions with a manager that were opened.',
    );
    metrics.observedGauge(
      'tessera_agent_session_up',
      'Whether a session with a manager is open.',
      () => (this.isUp ? 1 : 0),
    );
  }

  /** The manager has accepted the hello. */
  get isUp(): boolean {
    return this.#open?.hasInfo === true;
  }

  /** Why the managers reject this node permanently; empty if they do not. */
  get refusal(): string {
    return this.#refusal;
  }

  /** Why no manager has opened a session with this node for a while; empty if one has. */
  get cutOff(): string {
    const withoutMs = this.#options.clock.monotonic() - this.#withoutSinceMs;
    return this.isUp || this.#isStopped || withoutMs < cutOffAfterMs ? '' : this.#lastError;
  }

  /**
   * From this monotonic time on the node has to do without managers. Infinity while it has a session, and if they reject it:
   * then its tasks have been replaced.
   */
  get aloneAtMs(): Ms {
    const isWithout = !this.isUp && !this.#isStopped && this.#refusal === '';
    return isWithout ? this.#withoutSinceMs + aloneAfterMs : Infinity;
  }

  start(): void {
    this.#isStopped = false;
    this.#withoutSinceMs = this.#options.clock.monotonic();
    this.#connect();
    this.#options.onWithout?.();
  }

  stop(reason: SessionEndReason = 'stop'): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    const open = this.#open;
    this.#open = undefined;
    if (open === undefined) return;
    if (reason === 'leave')
      open.stream.send({ body: { kind: 'goodbye', goodbye: Goodbye.create() } });
    if (reason === 'stop')
      open.stream.send({
        body: { kind: 'heartbeat', heartbeat: Heartbeat.create({ isLast: true }) },
      });
    if (reason === 'restart')
      open.stream.send({ body: { kind: 'restarting', restarting: Restarting.create() } });
    open.stream.close();
  }

  /** Drops the session without notifying the manager, as in a crash. */
  abandon(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#open = undefined;
  }

  /** False if no session is open. True does not mean that the message arrives. */
  send(message: AgentMessage): boolean {
    if (this.#open?.hasInfo !== true) return false;
    this.#open.stream.send(message);
    return true;
  }

  /** Closes the current session and opens another one. Without a session, skips the current back-off. */
  reopen(reason: string): void {
    if (this.#isStopped) return;
    const open = this.#open;
    if (open?.hasInfo !== true) this.#attempt = 0;
    if (open === undefined) this.#wake(0, () => this.#connect());
    else this.#lost(open, new ClusterError('CANCELLED', reason));
  }

  #connect(): void {
    if (this.#isStopped) return;
    const { managerClient, clock, describe, address, streamKinds } = this.#options;
    const nowMs = clock.monotonic();
    let open: Open | undefined;
    let early: { readonly error: unknown } | undefined;
    try {
      const stream = managerClient.openSession({
        onMessage: (message) => {
          if (open !== undefined && open === this.#open) this.#receive(open, message);
        },
        onClose: (error) => {
          if (open === undefined) early = { error };
          else this.#lost(open, error);
        },
      });
      open = {
        stream,
        openedAtMs: nowMs,
        hasInfo: false,
        periodMs: 1_000,
        isAnswering: false,
        lastMessageAtMs: nowMs,
      };
    } catch (error) {
      early = { error };
    }
    if (early !== undefined || open === undefined) {
      this.#retry(early?.error);
      return;
    }
    this.#open = open;
    const logReport = this.#options.reportLogs?.();
    const hello = AgentHello.create({ description: describe(), address, streamKinds, logReport });
    open.stream.send(AgentMessage.create({ body: { kind: 'hello', hello } }));
    const opened = open;
    const deadlineMs = Math.min(helloDeadlineMaxMs, helloDeadlineMs * 2 ** this.#attempt);
    this.#wake(deadlineMs, () =>
      this.#lost(opened, new ClusterError('DEADLINE_EXCEEDED', 'the manager did not answer')),
    );
  }

  #receive(open: Open, message: ManagerMessage): void {
    open.lastMessageAtMs = this.#options.clock.monotonic();
    const { body } = message;
    switch (body?.kind) {
      case 'session':
        this.#takeInfo(open, body.session);
        return;
      case 'assignments':
        this.#options.onAssignments(body.assignments);
        return;
      case 'networks':
        this.#options.onNetworks(body.networks);
        return;
      case 'statusesAccepted':
        this.#options.onAccepted(body.statusesAccepted.sequence);
        return;
      case 'work':
        this.#options.onWork(body.work);
        return;
      case 'cancelWork':
        this.#options.onCancelWork(body.cancelWork);
        return;
      case 'heartbeat':
        open.isAnswering = true;
        if (body.heartbeat.nowMs > 0) this.#options.onManagerTime?.(body.heartbeat.nowMs);
        this.#takeAnswer(body.heartbeat.sequence);
        return;
      case undefined:
        // Unknown message from a newer manager.
        return;
    }
  }

  #takeInfo(open: Open, info: SessionInfo): void {
    const oldPeriodMs = open.periodMs;
    open.periodMs = Math.min(60_000, Math.max(100, info.heartbeatPeriodMs));
    const isFirst = !open.hasInfo;
    open.hasInfo = true;
    this.#refusal = '';
    if (isFirst) {
      this.#redirects = 0;
      this.#opened.inc();
      this.#options.log.info('session opened', { sessionId: info.sessionId });
      this.#options.onOpen();
      this.#scheduleHeartbeat(open);
    } else if (open.periodMs < oldPeriodMs / 2) {
      // The heartbeat that is scheduled would come after the manager's new grace period.
      this.#wake(0, () => this.#heartbeat(open));
    }
    this.#options.onInfo(info);
  }

  #scheduleHeartbeat(open: Open): void {
    const { random } = this.#options;
    this.#awaitHeartbeat(open, open.periodMs * (1 - heartbeatJitter * random.next()));
  }

  #awaitHeartbeat(open: Open, leftMs: Ms): void {
    const stepMs = Math.min(leftMs, leasePeriodMaxMs);
    const { clock } = this.#options;
    const dueAtMs = clock.monotonic() + stepMs;
    this.#wake(stepMs, () => {
      // A stalled agent has asked nothing and read nothing, which is not the manager's fault.
      const nowMs = clock.monotonic();
      if (nowMs - dueAtMs > stallMs)
        open.lastMessageAtMs = Math.min(nowMs, open.lastMessageAtMs + nowMs - dueAtMs);
      if (stepMs === leftMs || this.#options.needsLease?.() === true) this.#heartbeat(open);
      else this.#awaitHeartbeat(open, leftMs - stepMs);
    });
  }

  #heartbeat(open: Open): void {
    if (this.#open !== open) return;
    const silentMs = this.#options.clock.monotonic() - open.lastMessageAtMs;
    if (open.isAnswering && silentMs > Math.max(silenceMinMs, silentPeriodsMax * open.periodMs)) {
      this.#lost(open, new ClusterError('UNAVAILABLE', 'the manager stopped responding'));
      return;
    }
    const sequence = this.#options.needsLease?.() === true ? ++this.#lastHeartbeat : 0;
    if (sequence > 0) this.#heartbeats.set(sequence, this.#options.clock.monotonic());
    this.#heartbeats.delete(sequence - heartbeatsMax);
    const sentAtMs = Math.round(this.#options.clock.monotonic());
    open.stream.send({
      body: { kind: 'heartbeat', heartbeat: Heartbeat.create({ sequence, sentAtMs }) },
    });
    this.#scheduleHeartbeat(open);
  }

  #takeAnswer(sequence: number): void {
    const sentAtMs = this.#heartbeats.get(sequence);
    if (sentAtMs !== undefined) this.#options.onLease?.(sentAtMs);
  }

  #lost(open: Open, error: unknown): void {
    if (this.#open !== open) return;
    this.#open = undefined;
    this.#timer?.cancel();
    open.stream.close();
    const nowMs = this.#options.clock.monotonic();
    const openMs = nowMs - open.openedAtMs;
    if (open.hasInfo) this.#withoutSinceMs = nowMs;
    if (open.hasInfo && openMs >= stableAfterMs) this.#attempt = 0;
    const fields = { err: messageOf(error), stoodMs: Math.round(openMs) };
    if (isElsewhere(error)) this.#options.log.debug('trying another manager', fields);
    else this.#options.log.info('session lost', fields);
    this.#retry(error);
    if (open.hasInfo) this.#options.onWithout?.();
  }

  #retry(error: unknown): void {
    if (this.#isStopped) return;
    this.#lastError = messageOf(error);
    if (hasCode(error, 'PERMISSION_DENIED')) this.#refusal = messageOf(error);
    if (isElsewhere(error) && this.#redirects < redirectsMax) {
      this.#redirects++;
      this.#wake(0, () => this.#connect());
      return;
    }
    this.#redirects = 0;
    const delayMs = backoffMs(reconnect, this.#attempt++, this.#options.random);
    this.#wake(delayMs, () => this.#connect());
  }

  #wake(delayMs: Ms, fn: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.after(delayMs, fn);
  }
}

/** Another manager can be tried immediately. */
function isElsewhere(error: unknown): boolean {
  if (!(error instanceof ClusterError)) return false;
  if (error.code === 'NOT_LEADER') return (error.details['leaderAddress'] ?? '') !== '';
  return error.details['next'] === tryNext.next;
}
