/** The session of a node with the leader: two ordered channels, which can be slow or cut, each by itself. */
import type { AgentExchange } from '#manager/base/agent-requests/router';
import { ClusterError, Wakeup } from '#lib';
import type { Clock, Ms } from '#lib';
import type { MirrorReports, WorkMirrors } from '#proto';
import type { MirrorKeeper } from '#agent/volumes/mirror/mirror-keeper';

type Way = 'up' | 'down';

export class Session {
  /** The node may notice later than the leader. */
  isOver = false;
  /** What was last sent of the node's task. */
  taskId: string | undefined;
  readonly cut = { up: false, down: false };
  readonly #clock: Clock;
  readonly #delayMs: () => Ms;
  readonly #lastMs = { up: 0, down: 0 };
  readonly #requests = new Set<() => void>();

  constructor(clock: Clock, delayMs: () => Ms) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  send(way: Way, receive: () => void): void {
    if (this.cut[way] || this.isOver) return;
    const nowMs = this.#clock.monotonic();
    this.#lastMs[way] = Math.max(this.#lastMs[way], nowMs + this.#delayMs());
    this.#clock.after(this.#lastMs[way] - nowMs, () => {
      if (!this.isOver) receive();
    });
  }

  end(): void {
    this.isOver = true;
    for (const end of this.#requests) end();
  }

  /** `keeper`: undefined once the node's tesserad has died. */
  request(
    nodeId: string,
    work: WorkMirrors,
    keeper: () => MirrorKeeper | undefined,
  ): AgentExchange {
    const abort = new AbortController();
    const ended = new AbortController();
    const wakeup = new Wakeup();
    const inbox: MirrorReports[] = [];
    const reason = new ClusterError('UNAVAILABLE', 'the request is over');
    const end = (): void => {
      this.#requests.delete(end);
      abort.abort(reason);
      ended.abort(reason);
    };
    const serve = async (): Promise<void> => {
      for await (const reports of keeper()?.follow(work, abort.signal) ?? [])
        this.send('up', () => {
          inbox.push(reports);
          wakeup.trigger();
        });
    };
    async function* answers(): AsyncGenerator<{
      kind: 'mirrorReports';
      mirrorReports: MirrorReports;
    }> {
      for (;;) {
        await wakeup.wait(ended.signal);
        for (const mirrorReports of inbox.splice(0)) yield { kind: 'mirrorReports', mirrorReports };
      }
    }
    this.#requests.add(end);
    // It only fails when it is aborted.
    this.send('down', () => void serve().catch(() => undefined));
    const cancel = (): void => {
      ended.abort(reason);
      this.send('down', end);
    };
    return { nodeId, answers: answers(), send: () => Promise.resolve(), cancel };
  }
}
