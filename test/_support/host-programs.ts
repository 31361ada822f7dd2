/** Lets each host of a lab run its own version of tesserad, which can be replaced while the lab runs. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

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
