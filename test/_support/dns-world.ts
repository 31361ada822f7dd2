/** The control API, the DNS loop and tsctl in virtual time, with three nodes and the stand-in for Cloudflare. */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Ms } from '#lib';
import { ControlService, NodeDescription, NodeState, NodeStatus, Secret, SecretSpec } from '#proto';
import type { DnsEntry } from '#proto';
import { CloudflareZone } from '#manager/ingress/dns/cloudflare';
import { DnsLoop } from '#manager/ingress/dns/dns-loop';
import type { OpenZone } from '#manager/ingress/dns/provider';
import { dnsEntryOf } from '#manager/ingress/dns/zones';
import { tokenIn } from '#manager/base/hooks/hook';
import { storeVersion } from '#manager/store/stored-versions';
import type { WriteTransaction } from '#manager/store/types';
import { addRoutes } from './certificate-world.ts';
import { aCall, aReadyNode, makeTestControl } from './control.ts';
import type { TestControl } from './control.ts';
import { FakeDaemon, tsctl } from './fake-cli.ts';
import type { Outcome } from './fake-cli.ts';
import { FakeCloudflare, cloudflareToken } from './fake-cloudflare.ts';
import { makeTestStore } from './test-store.ts';
import { VirtualClock } from './virtual-clock.ts';

export const nodeAddresses = ['192.0.2.1', '192.0.2.2', '192.0.2.3'];

export function addSecret(tx: WriteTransaction, name: string, text: string, labels = {}): void {
  const data = new TextEncoder().encode(text);
  tx.create('secret', Secret.create({ id: name, spec: SecretSpec.create({ name, labels }), data }));
}

export class DnsWorld {
  readonly clock: VirtualClock;
  readonly provider: FakeCloudflare;
  readonly store: TestControl['store'];
  readonly #daemon = new FakeDaemon();
  #loop: DnsLoop | undefined;

  readonly #open: OpenZone = async (tx, spec, signal) =>
    new CloudflareZone(spec, tokenIn(tx, spec.secret), (one) =>
      this.provider.send({ ...one, signal }),
    );

  private constructor(clock: VirtualClock, provider: FakeCloudflare) {
    this.clock = clock;
    this.provider = provider;
    this.store = makeTestStore({ clock, commitDelayMs: 3 }).store;
  }

  /** `beside`: a cluster with the same id, time and provider. */
  static async make(hosts: readonly string[], beside?: DnsWorld): Promise<DnsWorld> {
    const clock = beside?.clock ?? new VirtualClock();
    const world = new DnsWorld(clock, beside?.provider ?? new FakeCloudflare(clock));
    const options = { clock, clusterStore: world.store, openZone: world.#open };
    const { control } = await makeTestControl(options);
    for (const name of ['listDnsZones', 'createDnsZone', 'updateDnsZone', 'removeDnsZone'] as const)
      world.#daemon.on(
        ControlService[name] as never,
        (request: never) => control[name](request, aCall()) as never,
      );
    await clock.advance(100);
    await world.write((tx) => {
      for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, storeVersion });
    });
    await world.write((tx) => {
      for (const [at, address] of nodeAddresses.entries()) {
        const status = NodeStatus.create({ state: NodeState.READY, address });
        const description = NodeDescription.create({ storeVersion });
        tx.create('node', aReadyNode(`n${at + 1}`, '', { status, description }));
      }
      addSecret(tx, 'cf', `${cloudflareToken}\n`);
      addRoutes(tx, 'shop', hosts);
    });
    await world.elect();
    return world;
  }

  async write(change: (tx: WriteTransaction) => void): Promise<void> {
    await this.clock.resolve(this.store.update(change), 1_000);
  }

  async elect(): Promise<void> {
    const { store, clock } = this;
    if (this.#loop !== undefined) await clock.resolve(this.#loop.stop(), 60_000);
    const parts = { random: seededRandom(1), log: silentLogger, metrics: silentMetrics };
    this.#loop = new DnsLoop({ ...parts, store, clock, open: this.#open });
    this.#loop.start();
  }

  /** `line`: what follows `tsctl dns-zone`. */
  tsctl(line: string): Promise<Outcome> {
    const { clock } = this;
    const args = ['dns-zone', ...line.split(' ')];
    return clock.resolve(tsctl(this.#daemon, args, { parts: { clock } }), 200_000);
  }

  create(more = ''): Promise<Outcome> {
    return this.tsctl(`create example.com --provider cloudflare --secret cf ${more}`.trim());
  }

  /** Sets the state of these nodes, and then passes time. */
  async set(state: NodeState, ids: readonly string[], forMs: Ms): Promise<void> {
    await this.write((tx) => {
      for (const node of ids.flatMap((id) => tx.get('node', id) ?? [])) {
        const status = NodeStatus.create({ ...node.status, state, changedAtMs: this.clock.now() });
        tx.update('node', { ...node, status });
      }
    });
    await this.clock.advance(forMs);
  }

  entry(host: string, stack = 'shop'): DnsEntry | undefined {
    return this.store.view((tx) => dnsEntryOf(tx, host, stack));
  }
}
