/** Faults of lab hosts without the delay of starting `tsctl lab fault`. */
import { readFileSync } from 'node:fs';
import { processesOf } from '#cli/lab/cgroups-io';
import { initPid } from '#cli/lab/host-io';
import { hostAddress, hostNumber, linkName } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { run } from './command.ts';
import { labsRoot } from './lab.ts';
import type { Lab } from './lab.ts';
import { poll } from './poll.ts';

/**
 * From /proc/PID/status: the PID of a process inside its lab host. Undefined for processes of containers, which
 * have another PID namespace.
 */
export function pidOnHost(status: string): string | undefined {
  return /^NSpid:\s+\d+\s+(\d+)$/m.exec(status)?.[1];
}

export class LabFaults {
  readonly #lab: Lab;

  constructor(lab: Lab) {
    this.#lab = lab;
  }

  /** Signals the daemon only; the host's init restarts it half a second after its exit. */
  signal(host: string, signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    process.kill(this.daemonPid(host), signal);
  }

  /** Kills all processes of the host at once. */
  cutPower(host: string): void {
    const pid = initPid(this.#lab.name, this.#number(host));
    if (pid === undefined) throw new Error(`${host} is off`);
    process.kill(pid, 'SIGKILL');
    // As in 'tsctl lab fault kill'.
    this.cut(host).catch(() => undefined);
  }

  /** Boots the host after `cutPower`, once the remaining processes have exited. */
  boot(host: string): Promise<boolean> {
    return poll(`${host} boots`, async () => {
      await this.#lab.fault('kill', host);
      await this.#lab.start(host);
      return true;
    });
  }

  async cut(host: string): Promise<void> {
    await this.#link(host, 'down');
  }

  async heal(host: string): Promise<void> {
    await this.#link(host, 'up');
  }

  /** The host drops packets from these other hosts only: a one-way partition. */
  async dropFrom(host: string, others: readonly string[]): Promise<void> {
    const pid = initPid(this.#lab.name, this.#number(host));
    if (pid === undefined) throw new Error(`${host} is off`);
    const index = readLab(labsRoot, this.#lab.name)?.index ?? 0;
    const rules = others.map((other) => {
      const address = hostAddress(index, this.#number(other));
      return `add rule inet partition in ip saddr ${address} drop`;
    });
    const chain = 'add chain inet partition in { type filter hook input priority -10; }';
    const lines = ['add table inet partition', 'delete table inet partition'];
    if (rules.length > 0) lines.push('add table inet partition', chain, ...rules);
    const enter = ['nsenter', '--target', String(pid), '--net', '/usr/sbin/nft', '-f', '-'];
    await run(enter, { input: `${lines.join('\n')}\n` });
  }

  #number(host: string): number {
    return hostNumber(host, this.#lab.hosts.length);
  }

  #link(host: string, state: 'up' | 'down'): Promise<string> {
    const index = readLab(labsRoot, this.#lab.name)?.index ?? 0;
    return run(['ip', 'link', 'set', linkName(index, this.#number(host)), state]);
  }

  /** PID on this machine, outside the host's PID namespace. */
  daemonPid(host: string): number {
    const inside = readFileSync(`${this.#lab.stateOf(host)}/run/lab/tesserad.pid`, 'utf8').trim();
    for (const pid of processesOf(this.#lab.name, host)) {
      try {
        const status = readFileSync(`/proc/${pid}/status`, 'utf8');
        if (pidOnHost(status) === inside) return pid;
      } catch {
        // The process has already exited.
      }
    }
    throw new Error(`no tesserad runs on ${host}`);
  }
}
