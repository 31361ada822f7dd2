/** Runs the contract of DRBD on the kernels of two machines. */
import { setTimeout as sleep } from 'node:timers/promises';
import { kernelDrbd } from '#agent/volumes/mirror/drbd-io';
import type { RunProgram } from '#agent/volumes/mirror/drbd-io';
import { kernelTunnel } from '#agent/volumes/mirror/tunnel-io';
import { MirrorOrder, WorkMirrors, volumeTunnelPort } from '#proto';
import { contractVolume, drbdContract } from '#test/_support/drbd-contract';
import type { DrbdHarness, DrbdHost } from '#test/_support/drbd-contract';
import type { Machine } from './machines.ts';

const directory = '/var/tmp/drbd-contract';
const runDirectory = '/run/drbd-contract';
const device = `/dev/drbd$(<${runDirectory}/${contractVolume}/minor)`;
const waitMaxMs = 120_000;
const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;

const runOn =
  (machine: Machine): RunProgram =>
  (_, argv) =>
    machine.run(argv.map(quoted).join(' '));

function hostOf(machine: Machine): DrbdHost {
  const read = async (paths: readonly string[]): Promise<readonly string[]> => {
    const text = await machine.run(
      `for path in ${paths.join(' ')}; do [ ! -e $path ] || echo "$(<$path)"; echo @; done`,
    );
    return text.split('@').slice(0, -1);
  };
  const nodeId = machine.name;
  return {
    nodeId,
    drbd: kernelDrbd({ nodeId, directory, runDirectory, run: runOn(machine), read }),
    async createFile() {
      const folder = `${directory}/${contractVolume}`;
      await machine.run(`mkdir -p ${folder}; fallocate -l 32M ${folder}/_copy`);
    },
    async beginWrite(block, value) {
      const file = `${runDirectory}/write-${value}`;
      await machine.run(`printf %-4096s ${value} >${file}
        (dd if=${file} of=${device} bs=4096 seek=${block} oflag=direct,dsync conv=nocreat,notrunc &&
          : >${file}.done) </dev/null &>/dev/null &`);
      return async () => (await machine.run(`[ ! -e ${file}.done ] || echo done`)) === 'done';
    },
    async read(block) {
      const options = `bs=4096 skip=${block} count=1 iflag=direct status=none`;
      return Number((await machine.run(`dd if=${device} ${options}`)).replaceAll('\0', ''));
    },
  };
}

/** Each learns its key first, and then that of the other. Without `isUp` the tunnels are removed. */
async function setTunnels(machines: readonly Machine[], isUp: boolean): Promise<void> {
  const orders = [MirrorOrder.create({ volumeId: contractVolume })];
  const apply = (keys: readonly string[]): Promise<readonly string[]> => {
    const peers = machines.map(({ name: nodeId, address }, at) => ({
      nodeId,
      address,
      publicKey: keys[at] ?? '',
    }));
    const work = WorkMirrors.create(isUp ? { orders, peers } : {});
    return Promise.all(
      machines.map((one) => kernelTunnel(one.name, runOn(one), () => undefined).apply(work)),
    );
  };
  const keys = await apply([]);
  if (isUp) await apply(keys);
}

/**
 * Calls `passed` after each case, and throws at the first that fails. The machines must have no volume with two copies,
 * since this takes over their tunnel.
 */
export async function testDrbdContract(
  machines: readonly [Machine, Machine],
  passed: (title: string) => void,
): Promise<void> {
  const [first, second] = machines;
  const uncut = 'nft delete table inet drbd_contract';
  const cut = `nft 'table inet drbd_contract { chain input {
    type filter hook input priority raw - 20; udp dport ${volumeTunnelPort} drop; }; }'`;
  const harness: DrbdHarness = {
    a: hostOf(first),
    b: hostOf(second),
    setCut: async (isCut) => void (await second.run(isCut ? cut : uncut)),
    async until(what, condition) {
      const endMs = performance.now() + waitMaxMs;
      for (let pauseMs = 500; !(await condition()); pauseMs = Math.min(2 * pauseMs, 4_000)) {
        if (performance.now() > endMs) throw new Error(`${what} was not reached`);
        await sleep(pauseMs);
      }
    },
  };
  await Promise.all(machines.map((machine) => machine.run('modprobe -a drbd loop wireguard')));
  await setTunnels(machines, true);
  try {
    for (const one of drbdContract) {
      await one.run(harness).catch(async (cause: unknown) => {
        const states = await Promise.all(machines.map((host) => host.run('cat /proc/drbd')));
        throw new Error(`${one.title}: ${String(cause)}\n${states.join('\n')}`, { cause });
      });
      passed(one.title);
    }
  } finally {
    // After a failure, some of these steps do not apply.
    for (const { drbd } of [harness.a, harness.b])
      for (const step of ['resume', 'demote', 'down'] as const)
        await drbd[step](contractVolume).catch(() => undefined);
    await second.run(`${uncut} 2>/dev/null || :`);
    await setTunnels(machines, false);
    await Promise.all(machines.map((one) => one.run(`rm -rf ${directory} ${runDirectory}`)));
  }
}
