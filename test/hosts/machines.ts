/**
 * Virtual machines with a stock Debian, emulated by QEMU so that no /dev/kvm is needed. Their network is a bridge in a
 * network namespace: they reach each other and nothing else.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { must, run } from '../../scripts/steps.ts';

const imageCache = '/var/cache/tessera-tests/machines';
/** Runs with different names can go on at the same time. */
const namespace = process.env['HOSTS_NAME'] ?? 'tessera-hosts';
const stateFolder = join('/var/tmp', namespace);
export const inStateFolder = (path: string): string => join(stateFolder, path);
/** Emulated programs run about 30 times slower. Only what hangs takes this long. */
const timeoutMs = 600_000;
const kernelOptions = [
  'root=/dev/vda console=ttyS0 systemd.default_timeout_start_sec=600',
  // These only make the emulation faster: with fixed addresses, QEMU translates each program once.
  'norandmaps mitigations=off init_on_alloc=0 cryptomgr.notests systemd.show_status=false',
].join(' ');
export const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

/** The command that runs `argv` on the machines' network, as a client that is no node. */
export const outside = (...argv: readonly string[]): readonly string[] => [
  ...['ip', 'netns', 'exec', namespace],
  ...argv,
];

/** The folder of an image with these Debian packages; built once, which takes minutes. */
export async function provideImage(suite: string, packages: readonly string[]): Promise<string> {
  const script = join(import.meta.dirname, 'build-image.sh');
  const list = [...new Set(packages)].sort().join(',');
  const hash = createHash('sha256').update(readFileSync(script)).update(list).digest('hex');
  const folder = join(imageCache, `${suite}-${hash.slice(0, 12)}`);
  mkdirSync(imageCache, { recursive: true });
  if (!existsSync(folder)) await must([script, suite, folder, list], { timeoutMs: 3 * timeoutMs });
  return folder;
}

/** Repeats `attempt` until it succeeds, or throws its last error. */
export async function retry<T>(attempt: () => Promise<T>, limitMs = timeoutMs / 2): Promise<T> {
  const deadline = performance.now() + limitMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await sleep(3000);
    }
  }
}

export class Machine {
  readonly name: string;
  readonly address: string;
  /** False while its power or its cable is cut. */
  isReachable = true;
  readonly #number: number;
  readonly #image: string;
  readonly #memory: string;

  constructor(number: number, image: string, memory = '2G') {
    this.#memory = memory;
    this.name = `host${number}`;
    this.address = `192.168.77.1${number}`;
    this.#number = number;
    this.#image = image;
  }

  #file(extension: string): string {
    return join(stateFolder, `${this.name}.${extension}`);
  }

  #ssh(program: 'ssh' | 'scp', ...args: readonly string[]): readonly string[] {
    const options = [
      ...['BatchMode=yes', 'ConnectTimeout=30', 'LogLevel=error', 'ServerAliveInterval=30'],
      ...['StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'StreamLocalBindUnlink=yes'],
      ...['ControlMaster=auto', 'ControlPersist=yes', `ControlPath=${this.#file('ssh')}`],
    ].flatMap((option) => ['-o', option]);
    return outside(program, '-F', 'none', '-i', join(this.#image, 'key'), ...options, ...args);
  }

  /** Runs a bash script as root, with the functions of probes.sh. Throws with its output if a command fails. */
  async run(script: string): Promise<string> {
    const probes = readFileSync(join(import.meta.dirname, 'probes.sh'), 'utf8');
    const command = `bash -ec ${quoted(`${probes}\n${script}`)}`;
    const { code, output } = await run(this.#ssh('ssh', this.address, command), { timeoutMs });
    if (code === 0) return output.trim();
    throw new Error(`${this.name}: exit code ${code} of: ${script}\n${output.slice(-4000)}`);
  }

  /** A command that opens a shell on the running machine. */
  login(): string {
    return `ssh -S ${this.#file('ssh')} ${this.address}`;
  }

  /** Copies files to /root. */
  async copy(...files: readonly string[]): Promise<void> {
    await must(this.#ssh('scp', '-q', ...files, `${this.address}:`), { timeoutMs });
  }

  /** Makes a socket of the machine available here until it reboots, and returns its path. */
  async forward(socket: string): Promise<string> {
    const local = this.#file('sock');
    const argv = this.#ssh('ssh', '-O', 'forward', '-L', `${local}:${socket}`, this.address);
    await must(argv, { timeoutMs });
    return local;
  }

  /** What the kernel and systemd have printed, since the power was turned on. */
  console(): string {
    return readFileSync(this.#file('log'), 'utf8');
  }

  async boot(): Promise<void> {
    const tap = `tap${this.#number}`;
    const [base, disk] = [join(this.#image, 'disk'), this.#file('qcow2')];
    await must(outside('ip', 'tuntap', 'add', tap, 'mode', 'tap'));
    await must(outside('ip', 'link', 'set', tap, 'master', 'lan', 'up'));
    await must(['qemu-img', 'create', '-f', 'qcow2', '-F', 'raw', '-b', base, disk]);
    await this.powerOn();
  }

  /** Pulls its network cable, or plugs it in again. */
  async setLink(isUp: boolean): Promise<void> {
    this.isReachable = isUp;
    const master = isUp ? ['master', 'lan'] : ['nomaster'];
    await must(outside('ip', 'link', 'set', `tap${this.#number}`, ...master));
    if (!isUp) await run(this.#ssh('ssh', '-O', 'exit', this.address), { timeoutMs });
  }

  /** What the machine has not sent to its disk is lost. */
  async cutPower(): Promise<void> {
    this.isReachable = false;
    await must(['sh', '-c', `kill -KILL ${readFileSync(this.#file('pid'), 'utf8')}`]);
    await run(this.#ssh('ssh', '-O', 'exit', this.address), { timeoutMs });
  }

  async powerOn(): Promise<void> {
    const tap = `tap${this.#number}`;
    const disk = this.#file('qcow2');
    const image = (name: string): string => join(this.#image, name);
    await must(
      outside(
        ...['qemu-system-x86_64', '-accel', 'tcg', '-cpu', 'Westmere', '-m', this.#memory],
        ...['-nodefaults', '-display', 'none', '-device', 'virtio-rng-pci'],
        ...['-kernel', image('kernel'), '-initrd', image('initrd')],
        ...['-append', `${kernelOptions} systemd.hostname=${this.name}`],
        ...['-drive', `file=${disk},if=virtio,cache=unsafe`],
        ...['-netdev', `tap,id=lan,ifname=${tap},script=no,downscript=no`],
        ...['-device', `virtio-net-pci,netdev=lan,mac=52:54:00:00:00:0${this.#number},romfile=`],
        ...['-serial', `file:${this.#file('log')}`, '-pidfile', this.#file('pid'), '-daemonize'],
      ),
    );
    await this.#awaitBoot('none');
    this.isReachable = true;
  }

  async reboot(): Promise<void> {
    const bootId = await this.run('cat /proc/sys/kernel/random/boot_id');
    // The connection may end before the command has answered.
    await this.run('systemctl reboot').catch(() => '');
    await run(this.#ssh('ssh', '-O', 'exit', this.address), { timeoutMs });
    await this.#awaitBoot(bootId);
  }

  async #awaitBoot(previousId: string): Promise<void> {
    const isBooted = `[ "$(cat /proc/sys/kernel/random/boot_id)" != ${previousId} ]
      systemctl is-system-running --wait | grep -E 'running|degraded'`;
    await retry(() => this.run(isBooted), timeoutMs);
  }
}

/** Creates the machines' network, after stopping those that an earlier run has left. */
export async function createNetwork(): Promise<void> {
  await stopMachines();
  mkdirSync(stateFolder, { recursive: true, mode: 0o700 });
  await must(['ip', 'netns', 'add', namespace]);
  await must(outside('ip', 'link', 'add', 'lan', 'up', 'type', 'bridge'));
  await must(outside('ip', 'address', 'add', '192.168.77.1/24', 'dev', 'lan'));
}

/** Ends the processes in the namespace, which are QEMU and SSH, and deletes the disks. */
export async function stopMachines(): Promise<void> {
  if (existsSync(join('/run/netns', namespace))) {
    const pids = (await must(['ip', 'netns', 'pids', namespace])).split('\n').filter(Boolean);
    if (pids.length > 0) await run(['sh', '-c', `kill -KILL ${pids.join(' ')}`]);
    await must(['ip', 'netns', 'delete', namespace]);
  }
  rmSync(stateFolder, { recursive: true, force: true });
}
