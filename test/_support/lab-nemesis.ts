/** Random faults of lab hosts, one at a time, determined by a seed. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '#lib';
import { LabFaults } from './lab-faults.ts';
import type { Lab } from './lab.ts';

export interface LabNemesisOptions {
  readonly lab: Lab;
  readonly random: Random;
  /** The current leader's host, if any. */
  readonly leader: () => Promise<string | undefined>;
  readonly say: (line: string) => void;
}

type Fault = readonly [name: string, run: (host: string, holdMs: number) => Promise<unknown>];

export class LabNemesis {
  readonly counts = new Map<string, number>();
  readonly #options: LabNemesisOptions;
  readonly #direct: LabFaults;
  readonly #faults: readonly Fault[];

  constructor(options: LabNemesisOptions) {
    this.#options = options;
    const { lab } = options;
    const direct = new LabFaults(lab);
    this.#direct = direct;
    const other = (host: string): string => this.#pick(lab.hosts.filter((one) => one !== host));
    const kill: Fault = ['kill -9', async (host) => direct.signal(host, 'SIGKILL')];
    const pause: Fault = [
      'pause',
      async (host, holdMs) => {
        direct.signal(host, 'SIGSTOP');
        await delay(holdMs);
        direct.signal(host, 'SIGCONT');
      },
    ];
    const cut: Fault = [
      'cut',
      async (host, holdMs) => {
        await direct.cut(host);
        await delay(holdMs);
        await direct.heal(host);
      },
    ];
    const powerCut: Fault = [
      'power cut',
      async (host) => {
        direct.cutPower(host);
        await direct.boot(host);
      },
    ];
    this.#faults = [
      ...[kill, kill, pause, pause, pause, cut, cut, powerCut],
      [
        'incoming packets of one host dropped',
        (host, holdMs) => this.#dropIncoming(host, [other(host)], holdMs),
      ],
      [
        'incoming packets dropped',
        (host, holdMs) => this.#dropIncoming(host, this.#others(host), holdMs),
      ],
      ['outgoing packets dropped', (host, holdMs) => this.#dropOutgoing(host, holdMs)],
    ];
  }

  /** Injects faults, mostly into the leader. All faults are healed at the end. */
  async run(durationMs: number): Promise<void> {
    const { random, say, lab, leader } = this.#options;
    const startedAt = performance.now();
    const end = startedAt + durationMs;
    while (performance.now() < end) {
      const leading = random.below(3) > 0 ? await leader() : undefined;
      const host = leading ?? this.#pick(lab.hosts);
      const [name, run] = this.#faults[random.below(this.#faults.length)] as Fault;
      const holdMs = 300 + random.below(3_000);
      say(`${Math.round(performance.now() - startedAt)} ms: ${name} ${host} ${holdMs}`);
      this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
      // The signal fails if the daemon is restarting.
      await run(host, holdMs).catch((error: unknown) => say(String(error)));
      await delay(200 + random.below(1_500));
    }
  }

  get summary(): string {
    return [...this.counts].map(([name, count]) => `${count} ${name}`).join(', ');
  }

  #pick(hosts: readonly string[]): string {
    return hosts[this.#options.random.below(hosts.length)] ?? '';
  }

  #others(host: string): readonly string[] {
    return this.#options.lab.hosts.filter((one) => one !== host);
  }

  /** Drops packets to `host`, but not those from it. */
  async #dropIncoming(host: string, to: readonly string[], holdMs: number): Promise<void> {
    await this.#direct.dropFrom(host, to);
    await delay(holdMs);
    await this.#direct.dropFrom(host, []);
  }

  /** Drops packets from `host`, but not those to it. */
  async #dropOutgoing(host: string, holdMs: number): Promise<void> {
    const others = this.#others(host);
    await Promise.all(others.map((one) => this.#direct.dropFrom(one, [host])));
    await delay(holdMs);
    await Promise.all(others.map((one) => this.#direct.dropFrom(one, [])));
  }
}
