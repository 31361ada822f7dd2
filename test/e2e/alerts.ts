/** Alerts of real hosts reach a receiver on this machine, while hosts lose power. */
import test from 'ava';
import { gatewayAddress } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { startReceiver } from '#test/_support/alert-receiver';
import { backupFolder, runAlertScenario } from '#test/_support/alert-scenario';
import { Lab, labsRoot, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';

let lab: Lab;

test.before('three managers and a worker', async () => {
  lab = await Lab.up('alerts', 4, 3);
});

registerLabCleanup(test, () => lab);

test('each alert and its resolution arrive, and a repetition has the same id', async (t) => {
  const faults = new LabFaults(lab);
  // Each host has a loopback of its own, so the receiver listens on the lab's bridge.
  const receiver = await startReceiver(t, gatewayAddress(readLab(labsRoot, lab.name)?.index ?? 0));
  await runAlertScenario(
    t,
    {
      tsctl: (host, args) => lab.exec(host, ['tsctl', ...args]),
      kill: (host) => Promise.resolve(faults.cutPower(host)),
      start: (host) => faults.boot(host),
      // A file is in the way of the folder.
      breakBackups: (host, isBroken) => lab.exec(host, [isBroken ? 'touch' : 'rm', backupFolder]),
    },
    receiver,
  );
});
