import { CoalescingTimer, messageOf } from '#lib';
import type { Clock, Counter, Logger, Metrics, Ms } from '#lib';
import { dataPathPortDefault, volumeTunnelPort } from '#proto';
import type { OnTableWritten } from '../../host/problems/rejected-tables.ts';
import { volumeLinkPrefix } from '../../volumes/mirror/addresses.ts';
import type { NetworkConsumer } from '../view/consumer.ts';
import type { NetworkView } from '../view/view.ts';
import type { FirewallHost, ForeignTable } from './firewall-host.ts';
import { chainNames } from './foreign-table.ts';
import type { ForeignChains, ForeignRule } from './foreign-table.ts';
import { iptablesChange, iptablesRemoval } from './iptables.ts';
import { nftChange, nftRemoval } from './nft.ts';
import { acceptRulesOf, dataPathsOf } from './accept-rules.ts';
import type { AcceptRules, DataPath } from './accept-rules.ts';
import { userTable, userTableRemoval, userTableText } from './user-chains.ts';

export interface OtherFirewallsOptions {
  readonly nodeId: string;
  readonly host: FirewallHost;
  /** The address that a data-path address has on this host; differs behind NAT. Default: the same. */
  readonly localAddress?: (dataPathAddress: string) => Promise<string>;
  /** All rules of the host have been flushed, for example by a reload of /etc/nftables.conf. */
  readonly onFlushed: () => void;
  /** For the table with the administrator's chains. */
  readonly onTableWritten?: OnTableWritten;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Polling interval: changes made with iptables-legacy trigger no notification. */
const checkEveryMs: Ms = 15_000;
/** First check after a new watch, which needs a moment to start. */
const firstCheckMs: Ms = 1_000;
/** Minimum time between checks: a starting firewall changes its rules a hundred times. */
const pauseMs: Ms = 150;

/**
 * Maintains accept rules for task traffic in the tables of other firewalls (dockerd, ufw, firewalld), because a packet has
 * to be accepted by every table. Our own rules decide what is allowed.
 */
export class OtherFirewalls implements NetworkConsumer {
  readonly name = 'firewalls';
  readonly #options: OtherFirewallsOptions;
  readonly #checkTimer: CoalescingTimer;
  readonly #changes: Counter;
  #dataPaths: readonly DataPath[] = [];
  #tunnelAddress = '';
  /** The network state is known; until then the rules of a previous run stay unchanged. */
  #hasManagerState = false;
  /** Tables that this run has changed, as `TOOL NAME`. */
  readonly #changedTables = new Set<string>();
  #lastCheckMs = Number.NEGATIVE_INFINITY;
  #check: Promise<void> = Promise.resolve();
  #isStopped = false;
  /** The chains that jump to the administrator's chains have been written by this version. */
  #isCurrent = false;
  /** firewalld owns its table: changes go through firewall-cmd. */
  #isFirewalldOwner = false;
  /** Errors of the last check, by table; each is logged once. */
  #errors: ReadonlyMap<string, string> = new Map();

  constructor(options: OtherFirewallsOptions) {
    this.#options = options;
    this.#checkTimer = new CoalescingTimer(options.clock, () => void this.#checkNow());
    this.#changes = options.metrics.counter(
      'tessera_firewall_changes_total',
      'Changes to the accept rules for tasks in the tables of other firewalls.',
    );
    options.metrics.observedGauge(
      'tessera_firewall_problems',
      'Tables of other firewalls in which accept rules for tasks could not be set.',
      () => this.#errors.size,
    );
  }

  /** Resolves after the first check; failures are logged. */
  async start(): Promise<void> {
    await this.#checkNow();
  }

  async apply(view: NetworkView): Promise<void> {
    const dataPaths = dataPathsOf(view, this.#options.nodeId, dataPathPortDefault);
    if (this.#hasManagerState && JSON.stringify(dataPaths) === JSON.stringify(this.#dataPaths))
      return;
    this.#hasManagerState = true;
    this.#dataPaths = dataPaths;
    await this.#checkNow();
  }

  /** `address`: this node's data-path address while it has a tunnel for volumes; else empty. */
  setVolumeTunnel(address: string): void {
    if (address === this.#tunnelAddress) return;
    this.#tunnelAddress = address;
    void this.#checkNow();
  }

  /** Keeps the rules for running containers. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#checkTimer.cancel();
    this.#options.host.close();
    await this.#check;
  }

  /** For a node that leaves the cluster: removes the rules. */
  async leave(): Promise<void> {
    await this.stop();
    await this.#adjust(true);
  }

  #checkNow(): Promise<void> {
    this.#check = this.#check.then(async () => {
      if (this.#isStopped) return;
      const { clock, host } = this.#options;
      this.#lastCheckMs = clock.monotonic();
      // Start watching before the check, so that no change is missed.
      const isNewWatch = host.watch(() => {
        if (!this.#isStopped)
          this.#checkTimer.fireWithin(Math.max(0, this.#lastCheckMs + pauseMs - clock.monotonic()));
      });
      await this.#adjust(false);
      if (!this.#isStopped) this.#checkTimer.fireWithin(isNewWatch ? firstCheckMs : checkEveryMs);
    });
    return this.#check;
  }

  async #adjust(isLeaving: boolean): Promise<void> {
    const { host, log } = this.#options;
    const errors = new Map<string, string>();
    const reading = await host.read().catch((error: unknown) => {
      errors.set('the packet filter', messageOf(error));
      return undefined;
    });
    const uplinks = reading === undefined ? [] : await host.uplinks().catch(() => []);
    for (const table of reading?.tables ?? []) {
      const name = `${table.tool} ${table.name}`;
      try {
        if (!(await this.#adjustTable(table, uplinks, isLeaving))) continue;
        this.#changes.inc();
        log.info('updated accept rules for tasks in another firewall', { table: name });
      } catch (error) {
        // This table drops everything while firewalld reloads and disappears right after.
        if (table.name !== 'inet firewalld_policy_drop') errors.set(name, messageOf(error));
      }
    }
    if (reading !== undefined)
      await this.#adjustUserTable(reading.hasUserChains, isLeaving).catch((error: unknown) =>
        errors.set(userTable, messageOf(error)),
      );
    for (const [table, err] of errors)
      if (this.#errors.get(table) !== err)
        log.warn('another firewall may drop task traffic', { table, err });
    this.#errors = errors;
    this.#options.onTableWritten?.(errors.get(userTable) ?? '');
  }

  /** False when nothing had to be changed. */
  async #adjustTable(
    table: ForeignTable,
    uplinks: readonly string[],
    isLeaving: boolean,
  ): Promise<boolean> {
    const { host } = this.#options;
    const hasRules = Object.values(chainNames).some((name) => table.chains.has(name));
    const key = `${table.tool} ${table.name}`;
    const isFromPreviousRun = hasRules && !this.#changedTables.has(key);
    if (!this.#hasManagerState && !isLeaving && isFromPreviousRun) return false;
    const { localAddress } = this.#options;
    const tunnel = {
      address: this.#tunnelAddress,
      portMin: volumeTunnelPort,
      portMax: volumeTunnelPort,
    };
    const dataPaths = await Promise.all(
      [...this.#dataPaths, ...(tunnel.address === '' ? [] : [tunnel])].map(async (one) => ({
        ...one,
        address: (await localAddress?.(one.address)) ?? one.address,
      })),
    );
    const isOwned = this.#isFirewalldOwner && table.name === firewalldTable;
    const text = isOwned
      ? firewalldChange(table.chains, uplinks, dataPaths, isLeaving ? 'remove' : 'add')
      : isLeaving
        ? removalOf(table)
        : changeOf(table, acceptRulesOf(uplinks, dataPaths));
    if (text === '') return false;
    try {
      await host.apply(isOwned ? 'firewall-cmd' : table.tool, text);
      this.#changedTables.add(key);
      return true;
    } catch (error) {
      const isRefused = /not permitted/i.test(messageOf(error));
      if (isOwned || table.name !== firewalldTable || !isRefused) throw error;
      this.#isFirewalldOwner = true;
      return await this.#adjustTable(table, uplinks, isLeaving);
    }
  }

  async #adjustUserTable(isThere: boolean, isLeaving: boolean): Promise<void> {
    const { host, log, onFlushed } = this.#options;
    if (isLeaving) {
      const table = await host.list(userTable);
      if (table !== undefined) await host.apply('nft', userTableRemoval(table.chains));
      return;
    }
    if (this.#isCurrent && isThere) return;
    // Before ports are published, so that no packet bypasses the administrator's rules.
    await host.apply('nft', userTableText);
    if (this.#isCurrent) {
      log.warn('all firewall rules of this host were flushed, restoring ours');
      onFlushed();
    }
    this.#isCurrent = true;
  }
}

const familyOf = ({ tool }: ForeignTable): 4 | 6 => (tool.startsWith('ip6') ? 6 : 4);

function changeOf(table: ForeignTable, acceptRules: AcceptRules): string {
  if (table.tool === 'nft') return nftChange(table.name, table.chains, acceptRules);
  return iptablesChange(table.chains, acceptRules, familyOf(table));
}

function removalOf(table: ForeignTable): string {
  if (table.tool === 'nft') return nftRemoval(table.name, table.chains);
  return iptablesRemoval(table.chains);
}

const firewalldTable = 'inet firewalld';

/** All traffic of tasks; our own rules filter it. */
const devices = ['tsb+', 'tessera0'] as const;

const isOf = ({ text }: ForeignRule, device: string): boolean =>
  text.includes(`"${device.replace('+', '*')}"`);

/** Zones of the uplinks. */
function outerZones(rules: readonly ForeignRule[], uplinks: readonly string[]): readonly string[] {
  const outer = rules.filter((rule) => rule.isForAll || uplinks.some((name) => isOf(rule, name)));
  const zones = outer.flatMap(({ target }) => /^filter_IN_(.+)$/.exec(target)?.[1] ?? []);
  return [...new Set(zones)].toSorted();
}

const portOf = ({ portMin, portMax }: DataPath): string =>
  portMin === portMax ? String(portMin) : `${portMin}-${portMax}`;

/**
 * Newer versions of firewalld own their table, and the kernel rejects changes by others. So it is configured with
 * `firewall-cmd`, one command per line. These settings last until the next reload and are then set again. Pure.
 * Arguments of `firewall-cmd`; empty = no change. `remove` reverts existing settings.
 */
function firewalldChange(
  chains: ForeignChains,
  uplinks: readonly string[],
  dataPaths: readonly DataPath[],
  change: 'add' | 'remove' = 'add',
): string {
  const zoneRules = chains.get('filter_INPUT_ZONES')?.rules ?? [];
  const isThere = change === 'remove';
  const hasTunnel = isThere || dataPaths.some(({ portMin }) => portMin === volumeTunnelPort);
  const interfaces = [...devices, ...(hasTunnel ? [`${volumeLinkPrefix}+`] : [])]
    .filter((device) => zoneRules.some((rule) => isOf(rule, device)) === isThere)
    .map((device) => `--${change}-interface=${device}`);
  const ports = new Set(dataPaths.map(portOf));
  const outer = outerZones(zoneRules, uplinks).flatMap((zone) => {
    const allowed = chains.get(`filter_IN_${zone}_allow`)?.rules ?? [];
    return [...ports]
      .filter((port) => allowed.some(({ text }) => text.includes(`udp dport ${port} `)) === isThere)
      .map((port) => `--zone=${zone} --${change}-port=${port}/udp\n`);
  });
  const inner = interfaces.length === 0 ? '' : `--zone=trusted ${interfaces.join(' ')}\n`;
  return inner + outer.join('');
}
