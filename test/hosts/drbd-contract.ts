/** Runs the contract of DRBD on the kernels of two machines. */
import { setTimeout as sleep } from 'node:timers/promises';
import { volumeTunnelPort } from '#proto';
import { contractVolume, drbdContract } from '#test/_support/drbd-contract';
import type { DrbdHarness, DrbdHost } from '#test/_support/drbd-contract';
import type { Machine } from './machines.ts';
import { connectTunnels, directory, drbdOf, runDirectory } from './remote-drbd.ts';

const device = `/dev/drbd$(<${runDirectory}/${contractVolume}/minor)`;
const waitMaxMs = 120_000;

function hostOf(machine: Machine): DrbdHost {
  return {
    nodeId: machine.name,
    drbd: drbdOf(machine),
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
  await connectTunnels(machines, [contractVolume]);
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
    await connectTunnels(machines, []);
    await Promise.all(machines.map((one) => one.run(`rm -rf ${directory} ${runDirectory}`)));
  }
}
