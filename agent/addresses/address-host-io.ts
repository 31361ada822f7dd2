/** Runs keepalived outside this process: by the package's systemd unit, or else detached. */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { statSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { ClusterError } from '#lib';
import type { Clock, Ms } from '#lib';
import { scriptFile } from '#lib/script-file-io';
import { PortState } from '#proto';
import { probePort } from '#proto/port-probe-io';
import { runCommand, toolEnvironment } from '../host/command-io.ts';
import type { AddressHost, InterfaceAddress } from './address-host.ts';
import { apiForwarder } from './api-forwarder-io.ts';

const script = scriptFile(import.meta.url, 'floating.sh');
const unit = 'tessera-addresses.service';
/** As in packaging/tessera-addresses.service. */
const unitDirectory = '/run/tessera/addresses';
/** keepalived's configuration has no quoting that is safe for every name. */
const directoryPattern = /^\/[\w./-]+$/;
const ownDevice = /^(?:ts[bv]|tswg|tessera\d)/;
/** No hand-over takes this long. */
const pulseMaxMs: Ms = 15_000;

/** Empty if the file cannot be read. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

async function output(argv: readonly string[], exitCodeMax = 0): Promise<string> {
  const { exitCode, stdout, stderr } = await runCommand(argv);
  if (exitCode <= exitCodeMax) return stdout;
  throw new ClusterError('INTERNAL', `${argv[0]} has failed: ${stderr.trim().split('\n')[0]}`);
}

const addresses = (): readonly InterfaceAddress[] =>
  Object.entries(networkInterfaces()).flatMap(([label, infos = []]) =>
    (ownDevice.test(label) ? [] : infos).map(({ address, cidr }) => ({
      device: label.replace(/:.*/, ''),
      address,
      prefixLength: Number(cidr?.split('/')[1] ?? (address.includes(':') ? 128 : 32)),
    })),
  );

/** Both tools exit with 1 for one of the two answers. A machine that ignores pings still answers for its address. */
async function whoHas(address: string, device: string): Promise<string> {
  const hardwareIn = (text: string): string =>
    /\b(?:[\da-f]{2}:){5}[\da-f]{2}\b/.exec(text.toLowerCase().replace(address, ''))?.[0] ?? '';
  if (!address.includes(':'))
    return hardwareIn(
      await output(['arping', '-D', '-c', '2', '-w', '3', '-I', device, address], 1),
    );
  await output(['ip', '-6', 'neighbour', 'flush', 'to', address, 'dev', device]);
  await output(['ping', '-6', '-c', '1', '-w', '2', '-I', device, address], 1);
  return hardwareIn(await output(['ip', '-6', 'neighbour', 'show', 'to', address, 'dev', device]));
}

export function addressHost(directory: string, clock: Clock): AddressHost {
  const at = (name: string): string => join(directory, name);
  const replace = (name: string, text: string): boolean => {
    if (existsSync(at(name)) && textOf(at(name)) === text) return false;
    writeFileSync(at(`${name}.new`), text, { mode: 0o600 });
    renameSync(at(`${name}.new`), at(name));
    return true;
  };
  let isPrepared = false;
  const prepare = (): void => {
    if (isPrepared && existsSync(directory)) return;
    if (!directoryPattern.test(directory))
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `keepalived cannot use ${directory}: choose a --run-dir without special characters`,
      );
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    replace('floating.sh', script);
    if (!existsSync(at('lan'))) replace('lan', '');
    isPrepared = true;
  };
  const run = async (...words: readonly string[]): Promise<void> => {
    prepare();
    await output(['bash', at('floating.sh'), ...words]);
  };
  const hasUnit = async (): Promise<boolean> =>
    directory === unitDirectory &&
    existsSync('/run/systemd/system') &&
    (await output(['systemctl', 'show', '--property=LoadState', '--value', unit])).trim() ===
      'loaded';
  /** The number in the file may belong to another process by now. */
  const pidIn = (name: string): number | undefined => {
    const pid = Number.parseInt(textOf(at(name)), 10);
    return textOf(`/proc/${pid}/cmdline`).includes(at('keepalived.conf')) ? pid : undefined;
  };
  const stop = async (): Promise<void> => {
    if (!existsSync(at('keepalived.conf'))) return;
    if (await hasUnit()) await output(['systemctl', 'stop', unit]);
    await run('stop');
  };
  return {
    directory,
    addresses,
    whoHas,
    machineId: () =>
      textOf('/sys/class/dmi/id/sys_vendor').trim() === 'Hetzner'
        ? textOf('/sys/class/dmi/id/product_serial').trim()
        : '',
    isInstalled: () =>
      toolEnvironment.PATH.split(':').some((folder) => existsSync(join(folder, 'keepalived'))),
    async isProxyUp() {
      // As in floating.sh: another program may have the port, and the file is empty during a reload.
      const file = join(directory, '../proxy/haproxy.pid');
      if (!existsSync(file) || !existsSync(`/proc/${textOf(file).trim()}`)) return false;
      return (await probePort('127.0.0.1', 80)) === PortState.OPEN;
    },
    write(name, text) {
      prepare();
      return replace(name, text);
    },
    resetPulse(name) {
      const changedAtMs = statSync(at(name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
      if (Math.abs(clock.now() - changedAtMs) > pulseMaxMs) replace(name, '0\n');
    },
    // The parent ignores SIGHUP until it starts its child.
    isRunning: () => pidIn('keepalived.pid') !== undefined && pidIn('vrrp.pid') !== undefined,
    async start() {
      // The unit starts after tesserad, which may itself be starting.
      if (await hasUnit()) await output(['systemctl', 'start', '--no-block', unit]);
      else if (pidIn('keepalived.pid') === undefined) await run('detach');
    },
    reload() {
      const pid = pidIn('keepalived.pid');
      if (pid !== undefined) process.kill(pid, 'SIGHUP');
    },
    stop,
    handOver: (held) => run('hand-over', ...held),
    route: (routed) => run('route', ...routed),
    forward: apiForwarder(),
    async clear() {
      if (!existsSync(directory)) return;
      await stop();
      await run('route');
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
