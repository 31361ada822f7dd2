/** Other versions of the programs on a host: those of another Debian suite, and tesserad. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from './command.ts';

/** bookworm has containerd 1.6 and nft 1.0.6, trixie 1.7 and 1.1, sid 2.x and the newest nft. */
export type Suite = 'bookworm' | 'trixie' | 'sid';

const cache = '/var/cache/tessera-tests';
const runtimePrograms = 'containerd containerd-shim-runc-v2 runc';

async function unpack(
  name: string,
  suite: Suite | 'experimental',
  packages: string,
  programs: string,
): Promise<string> {
  mkdirSync(cache, { recursive: true });
  const folder = join(cache, name);
  const script = [join(import.meta.dirname, 'unpack-suite.sh'), suite, folder, packages, programs];
  await run(['flock', `${folder}.lock`, 'sh', ...script], { deadlineMs: 600_000 });
  return join(folder, 'bin');
}

/**
 * A folder to put first on PATH, with the containerd, containerd-shim-runc-v2, ctr, runc, crun and nft of the suite. The
 * first call on a machine downloads them, while other callers wait. Remove the suite's folder in `cache` to get newer ones.
 * The agent searches fixed folders instead of PATH: give the folder to `Lab.up` or use `runsInOwnNamespaces`.
 */
export const programsOf = (suite: Suite): Promise<string> =>
  unpack(suite, suite, 'containerd runc crun nftables', `${runtimePrograms} ctr crun nft`);

/** The same with the newest dockerd of Debian, and the programs that it starts. */
export const newestDockerd = (): Promise<string> =>
  unpack('dockerd', 'sid', 'docker.io', `${runtimePrograms} dockerd docker-proxy`);

/** The path of Debian's newest HAProxy. */
export const newestHaproxy = async (): Promise<string> =>
  join(await unpack('haproxy', 'experimental', 'haproxy', 'haproxy'), 'haproxy');

/** A folder for `chroot` with the files of a package of bookworm, and of all that it needs. */
export const debianRoot = async (name: string): Promise<string> =>
  join(await unpack(name, 'bookworm', name, ''), '../root');

/** Lets each host of a lab run its own version of tesserad, which can be replaced while the lab runs. */
export class HostPrograms {
  /** For `Lab.up`. */
  readonly installation: string;

  /** `version`: directory with bin/tesserad. */
  constructor(lab: string, hosts: number, version: string) {
    this.installation = join(import.meta.dirname, '../../build', `programs-${lab}`);
    this.close();
    mkdirSync(join(this.installation, 'bin'), { recursive: true });
    this.#write('bin/tesserad', 'exec "${0%/bin/*}/$(hostname)" "$@"');
    for (let i = 1; i <= hosts; i++) this.replace(`host${i}`, version);
  }

  /** Takes effect when the host's tesserad next starts. `args`: options that only this version supports. */
  replace(host: string, version: string, args: readonly string[] = []): void {
    const quoted = [join(version, 'bin/tesserad'), ...args].map((one) => `'${one}'`);
    this.#write(host, `exec ${quoted.join(' ')} "$@"`);
  }

  close(): void {
    rmSync(this.installation, { recursive: true, force: true });
  }

  #write(name: string, line: string): void {
    const path = join(this.installation, name);
    writeFileSync(`${path}.new`, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
    renameSync(`${path}.new`, path);
  }
}
