/** Makes the host follow the managers' plans for floating addresses, and reports what it holds. */
import { CoalescingTimer, messageOf } from '#lib';
import type { Clock, Logger, Ms } from '#lib';
import { AddressProbe, AddressReport } from '#proto';
import type { AddressPlan, WorkProbeAddress } from '#proto';
import type { AddressHost, InterfaceAddress } from './address-host.ts';
import { instanceOf, isPlainAddress, keepalivedConfig, lanList } from './keepalived-config.ts';
import { localAddressOf, neighboursOf } from './keepalived-config.ts';
import type { Instance } from './keepalived-config.ts';
import type { FloatingAddresses } from './port.ts';

const checkEveryMs: Ms = 1_000;
/** A proxy that is restarted at once does not count as dead. */
const proxyMissesMax = 2;
/** Between starts of keepalived. One that does not run by the second start is reported. */
const startEveryMs: Ms = 5_000;
/** Between hand-overs of one address, in case the wanted node does not take it. */
const handOverEveryMs: Ms = 10_000;

const obstacles = {
  noSubnet: 'it has no address in that subnet',
  notInstalled: "keepalived is not installed: run 'apt install keepalived' there",
  notRunning: "keepalived does not start: see 'journalctl -u tessera-addresses' there",
} as const;

export interface AddressKeeperOptions {
  readonly nodeId: string;
  readonly host: AddressHost;
  readonly clock: Clock;
  readonly log: Logger;
}

export class AddressKeeper implements FloatingAddresses {
  onReports: (() => void) | undefined;
  isRemoved = (): boolean => false;
  readonly #options: AddressKeeperOptions;
  readonly #timer: CoalescingTimer;
  #plans: readonly AddressPlan[] = [];
  #reports: readonly AddressReport[] = [];
  #pass: Promise<void> = Promise.resolve();
  #isBusy = false;
  #isDue = false;
  #isClosed = false;
  /** Undefined: an earlier agent may have left some. */
  #instances: readonly Instance[] | undefined;
  #routed: string | undefined;
  #needsReload = true;
  #starts = { count: 0, atMs: -Infinity };
  #handedOverAtMs: Ms = -Infinity;
  #proxyMisses = Infinity;
  #failure = '';

  constructor(options: AddressKeeperOptions) {
    this.#options = options;
    this.#timer = new CoalescingTimer(options.clock, () => this.#check());
  }

  apply(plans: readonly AddressPlan[]): void {
    this.#plans = plans.filter(({ address }) => isPlainAddress(address));
    this.#check();
  }

  reports(): readonly AddressReport[] {
    return this.#reports;
  }

  async probe({ address, isLan }: WorkProbeAddress): Promise<AddressProbe> {
    const { host } = this.#options;
    const own = host.addresses();
    const hasIt = (one: InterfaceAddress): boolean => one.address === address;
    if (!isLan) {
      // The manuals of providers tell users to add it to the host themselves, which does no harm.
      return AddressProbe.create({ machineId: host.machineId() });
    }
    if (own.some(hasIt)) return AddressProbe.create({ usedBy: 'self' });
    const [local] = isPlainAddress(address) ? neighboursOf(address, own) : [];
    if (local === undefined) return AddressProbe.create({ obstacle: obstacles.noSubnet });
    return AddressProbe.create({
      localAddress: local.address,
      obstacle: host.isInstalled() ? '' : obstacles.notInstalled,
      usedBy: await host.whoHas(address, local.device),
    });
  }

  async leave(): Promise<void> {
    await this.close();
    await this.#options.host.clear();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer.cancel();
    await this.#pass;
    this.#options.host.forward([]);
  }

  #check(): void {
    this.#isDue = true;
    if (this.#isBusy || this.#isClosed) return;
    this.#isBusy = true;
    this.#pass = this.#run();
  }

  async #run(): Promise<void> {
    while (this.#isDue && !this.#isClosed) {
      this.#isDue = false;
      const plans = this.isRemoved() ? [] : this.#plans;
      const failure = await this.#follow(plans).then(() => '', messageOf);
      if (failure !== '' && failure !== this.#failure)
        this.#options.log.warn('floating addresses cannot be set up', { err: failure });
      this.#failure = failure;
      this.#report(plans);
    }
    this.#isBusy = false;
    if (!this.#isClosed && (this.#plans.length > 0 || this.#failure !== ''))
      this.#timer.fireWithin(checkEveryMs);
  }

  async #follow(plans: readonly AddressPlan[]): Promise<void> {
    const { host, nodeId } = this.#options;
    const joined = plans.filter(({ members }) => members.some((one) => one.nodeId === nodeId));
    if (joined.length === 0) {
      host.forward([]);
      if (this.#routed !== '' || this.#instances?.length !== 0) await host.clear();
      this.#instances = [];
      this.#routed = '';
      return;
    }
    const own = host.addresses();
    const has = (address: string): boolean => own.some((one) => one.address === address);
    // A manager's own server listens on the port.
    const forwarded = joined.filter(
      ({ address, apiPort, managers }) =>
        apiPort > 0 && has(address) && !managers.some((one) => one.nodeId === nodeId),
    );
    host.forward(
      forwarded.map(({ address, apiPort, managers }) => ({
        address,
        port: apiPort,
        managers: managers.map(({ localAddress }) => localAddress),
      })),
    );
    this.#proxyMisses = (await host.isProxyUp()) ? 0 : this.#proxyMisses + 1;
    await this.#steer(
      joined.filter(({ routerId }) => routerId > 0),
      own,
    );
    const routed = joined.flatMap(({ routerId, address }) => (routerId === 0 ? address : []));
    if (routed.join() !== this.#routed || !routed.every(has)) await host.route(routed);
    this.#routed = routed.join();
  }

  async #steer(plans: readonly AddressPlan[], own: readonly InterfaceAddress[]): Promise<void> {
    const { host, nodeId } = this.#options;
    const instances = host.isInstalled()
      ? plans.flatMap((plan) => instanceOf(plan, nodeId, own) ?? [])
      : [];
    if (instances.length === 0) {
      if (this.#instances?.length !== 0) await host.stop();
      this.#instances = [];
      return;
    }
    await this.#handOver(plans, instances, own);
    this.#instances = instances;
    host.write('needs-proxy', `${Number(plans.some(({ needsProxy }) => needsProxy))}\n`);
    for (const { routerId, isExcluded } of instances) {
      host.write(`${routerId}.off`, `${Number(isExcluded)}\n`);
      host.resetPulse(`${routerId}.pulse`);
    }
    if (host.write('keepalived.conf', keepalivedConfig(host.directory, instances)))
      this.#needsReload = true;
    host.write('lan', lanList(instances));
    await this.#keepRunning();
  }

  async #handOver(
    plans: readonly AddressPlan[],
    instances: readonly Instance[],
    own: readonly InterfaceAddress[],
  ): Promise<void> {
    const { host, nodeId, clock } = this.#options;
    const isEarly = clock.monotonic() - this.#handedOverAtMs < handOverEveryMs;
    const held = instances.filter(({ address }) => own.some((one) => one.address === address));
    const leaving = held.filter(({ address, isExcluded }) => {
      const wanted = plans.find((plan) => plan.address === address)?.wantedNodeId ?? '';
      return isExcluded || (wanted !== '' && wanted !== nodeId && !isEarly);
    });
    if (plans.every(({ wantedNodeId }) => wantedNodeId === '')) this.#handedOverAtMs = -Infinity;
    if (leaving.length === 0) return;
    this.#handedOverAtMs = clock.monotonic();
    await host.handOver(leaving.map(({ address }) => address));
  }

  async #keepRunning(): Promise<void> {
    const { host, clock } = this.#options;
    if (host.isRunning()) {
      if (this.#needsReload) host.reload();
      this.#needsReload = false;
      this.#starts = { count: 0, atMs: -Infinity };
    } else if (clock.monotonic() - this.#starts.atMs >= startEveryMs) {
      this.#starts = { count: this.#starts.count + 1, atMs: clock.monotonic() };
      await host.start();
    }
  }

  #obstacleTo({ routerId }: AddressPlan, local: InterfaceAddress | undefined): string {
    if (routerId === 0) return this.#failure;
    if (local === undefined) return obstacles.noSubnet;
    if (!this.#options.host.isInstalled()) return obstacles.notInstalled;
    return this.#failure || (this.#starts.count > 1 ? obstacles.notRunning : '');
  }

  #report(plans: readonly AddressPlan[]): void {
    const { host, nodeId, log } = this.#options;
    const own = plans.length === 0 ? [] : host.addresses();
    const reports = plans.map((plan) => {
      const { address, routerId } = plan;
      const local = routerId === 0 ? undefined : localAddressOf(plan, nodeId, own);
      return AddressReport.create({
        address,
        localAddress: local?.address ?? '',
        obstacle: this.#obstacleTo(plan, local).slice(0, 300),
        isHeld: own.some((one) => one.address === address),
        isProxyUp: this.#proxyMisses <= proxyMissesMax,
        machineId: routerId === 0 ? host.machineId() : '',
      });
    });
    if (JSON.stringify(reports) === JSON.stringify(this.#reports)) return;
    for (const { address, isHeld } of reports)
      if (isHeld !== this.#reports.some((one) => one.address === address && one.isHeld))
        log.info(isHeld ? 'floating address taken' : 'floating address given up', { address });
    this.#reports = reports;
    this.onReports?.();
  }
}
