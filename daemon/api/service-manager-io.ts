import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { messageOf } from '#lib';
import type { Logger } from '#lib';

/** As in sd_notify(3). */
export type ServiceState = 'READY=1' | 'STOPPING=1';

/**
 * Reports the daemon's state to systemd, if systemd started it. Node.js has no unix datagram sockets, so
 * systemd-notify sends the message. Run as root, it names its parent as the sender: the unit needs no NotifyAccess=all.
 */
export function notifyServiceManager(state: ServiceState, log: Logger): void {
  if (!process.env['NOTIFY_SOCKET']) return;
  execFile('systemd-notify', [state], (error) => {
    if (error !== null) log.warn('systemd was not notified', { state, reason: messageOf(error) });
  });
}

/** The job list is queried during shutdown, so no answer is better than a late one. */
const jobsDeadlineMs = 1_000;

/**
 * Whether systemd is stopping this service to restart it, e.g. after a package upgrade. False if the service is being
 * stopped for good, if the host is shutting down, or without systemd.
 */
export async function isServiceRestart(): Promise<boolean> {
  if (!process.env['NOTIFY_SOCKET']) return false;
  try {
    const unit = unitOf(await readFile('/proc/self/cgroup', 'utf8'));
    const argv = ['list-jobs', '--no-legend', '--plain', unit];
    const { stdout } = await promisify(execFile)('systemctl', argv, { timeout: jobsDeadlineMs });
    return hasRestartJob(stdout);
  } catch {
    return false;
  }
}

/** The unit in /proc/self/cgroup; if there is none, the name that the Debian package uses. */
export const unitOf = (cgroups: string): string =>
  /\/([^/\n]+\.service)(?:\/|$)/m.exec(cgroups)?.[1] ?? 'tesserad.service';

/** `jobs` has a line such as `31 tesserad.service restart running` for each job. */
export const hasRestartJob = (jobs: string): boolean => /^\s*\d+\s+\S+\s+restart\s/m.test(jobs);
