/** The scenarios of `make test-hosts` besides that of the package. Each boots its own machines. */
import { assertProtected, surviveHogs } from './busy-hosts.ts';
import { testDrbdContract } from './drbd-contract.ts';
import * as address from './floating-address.ts';
import { writeWithLittleMemory } from './low-memory.ts';
import { Machine } from './machines.ts';
import type { Report, Step } from './report.ts';
import { install, onEach, purge } from './scenario.ts';
import * as shared from './shared-volumes.ts';
import { clusterOf, createSite, formCluster, requestSite } from './survival.ts';
import * as copies from './two-copies.ts';

export interface Setting {
  readonly report: Report;
  readonly image: string;
  readonly deb: string;
}

const boot = (report: Report, hosts: readonly Machine[]): Step =>
  report.step('the machines boot', [], () => onEach(hosts, (host) => host.boot()));

/** One after the other, since each begins where the last one has ended. */
async function survival({ report, image, deb }: Setting): Promise<void> {
  const hosts = [new Machine(1, image), new Machine(2, image), new Machine(3, image)] as const;
  const cluster = clusterOf(hosts);
  const steps: Readonly<Record<string, () => Promise<unknown>>> = {
    'apt install': () => onEach(hosts, (host) => install(host, deb)),
    'init and join': () => formCluster(cluster),
    'a site with a route': () => createSite(cluster),
    'a floating address': () => address.createAddress(cluster),
    'PostgreSQL on two copies': () => copies.createDatabase(cluster),
    'a power cut of each host in turn': () => copies.switchOffEach(cluster, requestSite),
    'a partition': () => copies.cutOffPrimary(cluster),
    // First, since a node gets no tasks for a while after its disk was full.
    'a drain': () => copies.drainPrimary(cluster),
    'a full disk under the secondary': () => copies.fillSecondary(cluster),
    'the volume grows, and loses and regains its second copy': () => copies.changeInUse(cluster),
    'a reboot of all': () => copies.rebootAll(cluster),
    'the volume is removed': () => copies.removeDatabase(cluster),
    'two hosts write to one volume': () => shared.writeOnTwoHosts(cluster),
    'a host without a task has no access to it': () => shared.assertThirdHasNoAccess(cluster),
    'it is restored, moved and removed': () => shared.restoreMoveAndRemove(cluster),
    'a writer outlasts the server of its volume': () => shared.failOverUnderWrites(cluster),
    'each node can hold the address': () => address.moveAddress(cluster),
    'the address moves without tesserad': () => address.failWithoutDaemon(cluster, hosts[0]),
    'the address leaves before an upgrade': () => address.handOverForUpgrade(cluster, hosts[1]),
    'the address leaves before a shutdown': () => address.rebootHolder(cluster, hosts[2]),
    'the address is removed': () => address.removeAddress(cluster),
    'systemd protects the daemons': () => assertProtected(cluster),
    'ten minutes of hogs': () => surviveHogs(cluster),
    'apt purge leaves nothing': () => onEach(hosts, purge),
  };
  let last = boot(report, hosts);
  for (const [title, body] of Object.entries(steps)) last = report.step(title, [last], body);
  await last;
  await cluster.writer.stop();
}

async function drbd({ report, image }: Setting): Promise<void> {
  const hosts = [new Machine(1, image), new Machine(2, image)] as const;
  await report.step("the kernel's DRBD keeps the model's contract", [boot(report, hosts)], () =>
    testDrbdContract(hosts, (title) => console.log(`      ${title}`)),
  );
}

async function lowMemory({ report, image }: Setting): Promise<void> {
  const hosts = [new Machine(1, image, '512M'), new Machine(2, image, '512M')] as const;
  await report.step('an hour of writes with little memory', [boot(report, hosts)], () =>
    writeWithLittleMemory(hosts, 60, 40),
  );
}

export const scenarios: Readonly<Record<string, (setting: Setting) => Promise<void>>> = {
  survival,
  drbd,
  'low-memory': lowMemory,
};
