/**
 * The user of the world `volumes`, who runs one command at a time. The services are `db` with a created volume and
 * start-first updates, `kv` with a volume per slot, `cache` with `--on-volume-loss empty`, and the stack `shop`. If
 * volumes have sizes, there is also `pg` with two volumes and `--on-volume-loss standby`.
 */
import type { Random } from '#lib';
import { decodeBackup } from '#manager';
import type { State } from '#manager/store/state';
import * as wire from '#proto';
import { readBackup } from '#proto/backup-io';
import { check } from './sim-failure.ts';
import { SimTsctl } from './sim-tsctl.ts';
import type { Outcome } from './sim-tsctl.ts';
import { folderOf } from './volumes-cluster.ts';
import type { Machine, VolumesCluster } from './volumes-cluster.ts';
import { longMs } from './volumes-faults.ts';
import type { VolumeFaults } from './volumes-faults.ts';
import { textOf } from './volumes-records.ts';
import { SizedUser } from './volumes-sized-user.ts';
import { pairNames } from './volumes-states.ts';

const { ControlService } = wire;
const slotCount = 2;
const common = '--detach --no-resolve-image --restart-delay 200ms --env SIM_STOP_AFTER_MS=300';
const mount = (name: string): string =>
  `--env VOLUME=${name} --mount type=cluster,source=${name},target=/data`;
const flagsByService: Readonly<Record<string, string>> = {
  db: `${mount('db')} --update-order start-first`,
  kv: `${mount('kv-{{.Task.Slot}}')} --replicas ${slotCount}`,
  cache: `${mount('cache')} --on-volume-loss empty --env ACCEPTS_LOSS=1`,
  pg: `${mount('pg')} --env WAL=wal --mount type=cluster,source=wal,target=/wal --on-volume-loss standby`,
};
const withStandby = '--size 256M --standby-every 10s';
const storageChoices = [
  '',
  '--size 256M --filesystem ext4',
  '--size 256M',
  withStandby,
  withStandby,
];
const serviceByVolume: Readonly<Record<string, string>> = { shop_data: 'shop_db', wal: 'pg' };
const serviceOf = (name: string): string => serviceByVolume[name] ?? name.replace(/-\d$/, '');

export class VolumeUser {
  readonly volumeNames: readonly string[];
  readonly sized: SizedUser;
  readonly #services: readonly string[];
  readonly #cluster: VolumesCluster;
  readonly #faults: VolumeFaults;
  readonly #random: Random;
  readonly #tsctl: SimTsctl;
  readonly #clusterBackups: State[] = [];
  #version = 0;

  constructor(cluster: VolumesCluster, faults: VolumeFaults, random: Random) {
    this.#cluster = cluster;
    this.#faults = faults;
    this.#random = random;
    this.#tsctl = new SimTsctl(cluster.clock, () => cluster.leader(), cluster.trace);
    const { isSized } = cluster;
    const names = ['db', 'kv-1', 'kv-2', 'cache', 'shop_data', ...(isSized ? pairNames : [])];
    this.volumeNames = names;
    this.#services = ['db', 'kv', 'cache', ...(isSized ? ['pg'] : [])];
    const restore = (name: string): Promise<void> => this.#restore(name);
    this.sized = new SizedUser(cluster, faults, random, { tsctl: this.#tsctl, names, restore });
  }

  /** One function for each kind of operation. */
  kinds(): readonly (() => Promise<unknown>)[] {
    const [services, { volumeNames }] = [this.#services, this];
    return [
      () => this.#run(`volume move --detach ${this.#pick(volumeNames)} ${this.#machine().host.id}`),
      () => this.#moveBack(this.#pick(volumeNames)),
      () => this.#loseNodeOf(this.#pick(['cache', this.#pick(volumeNames)])),
      () => this.#run(`volume move --cancel ${this.#moving() ?? 'db'}`),
      () => this.#run(`node drain ${this.#machine().host.id}`),
      () => this.#drainAndSwitchOff(this.#machine()),
      () => this.#uncordon(),
      () =>
        this.#run(
          `service update --detach --env-add VERSION=${++this.#version} ${this.#pick(services)}`,
        ),
      () => this.#constrain(this.#pick(services), this.#machine()),
      () => this.#scale(this.#pick(services), 0),
      () => this.#run(`service rm --detach ${this.#pick(services)}`),
      () => this.#ensure(this.#pick(services)),
      () => this.#deploy(this.#pick(['good', 'broken', 'without db'])),
      () => this.#run('stack rollback --detach shop'),
      () => this.#removeStack(),
      () => this.#removeVolume(this.#pick(volumeNames)),
      () => this.#prune(),
      () => this.#backUp(this.#pick(volumeNames)),
      () => this.#restore(this.#pick(volumeNames)),
      () => this.backUpCluster(),
      () => this.#restoreCluster(),
      () => this.#replace(this.#machine()),
      () => this.#removeLostNodes(),
    ];
  }

  /** Brings all nodes and services into use; false if a command failed. */
  async runEverything(): Promise<boolean> {
    const outcomes = [...(await this.#removeLostNodes()), await this.#uncordon()];
    for (const service of this.#services) outcomes.push(await this.#ensure(service));
    outcomes.push(await this.#deploy('good'));
    return outcomes.every((outcome) => outcome === 'done');
  }

  /** Names the node that has all the data, as a person does when the managers cannot know it. */
  async adopt(name: string): Promise<void> {
    const { machines, records } = this.#cluster;
    const holder = machines.find(({ disk }) =>
      records.current(name).some((one) => disk.read(one.volumeId) === textOf(one)),
    );
    if (holder !== undefined) await this.#run(`volume adopt ${name} ${holder.host.id}`);
  }

  backUpCluster(): Promise<Outcome> {
    return this.#tsctl.call('tsctl cluster backup', async (connection) => {
      async function* chunks(): AsyncGenerator<Uint8Array> {
        for await (const { chunk } of connection.stream(ControlService.backupCluster)) yield chunk;
      }
      const parts: Uint8Array[] = [];
      const { header } = await readBackup(chunks(), { onImage: (part) => void parts.push(part) });
      this.#clusterBackups.push(await decodeBackup(header, streamOf(parts)));
    });
  }

  #pick<const T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)] as T;
  }

  #machine(): Machine {
    return this.#pick(this.#cluster.machines);
  }

  async #run(line: string): Promise<Outcome> {
    return (await this.#tsctl.run(line)).outcome;
  }

  #idOf(name: string): string | undefined {
    return this.#cluster.view((tx) => tx.byName('volume', name)?.id);
  }

  #moving(): string | undefined {
    return this.#cluster.view((tx) =>
      this.volumeNames.find((name) => tx.byName('volume', name)?.move),
    );
  }

  #specOf(service: string): wire.ServiceSpec | undefined {
    const found = this.#cluster.view((tx) => tx.byName('service', service));
    return found?.isRemoving === false ? found.spec : undefined;
  }

  async #ensure(service: string): Promise<Outcome> {
    const spec = this.#specOf(service);
    if (spec === undefined) {
      await this.#createVolumes(service);
      return await this.#run(
        `service create --name ${service} ${common} ${flagsByService[service]} web:1`,
      );
    }
    const freed = (spec.task?.placement?.constraints ?? [])
      .map((one) => ` --constraint-rm ${one}`)
      .join('');
    return await this.#run(
      `service update --detach --replicas ${service === 'kv' ? slotCount : 1}${freed} ${service}`,
    );
  }

  async #createVolumes(service: string): Promise<void> {
    const create = (name: string, flags: string): Promise<Outcome> =>
      this.#run(`volume create ${flags} ${name}`.replace('  ', ' '));
    if (service === 'pg') for (const name of pairNames) await create(name, withStandby);
    else if (this.#cluster.isSized && service !== 'kv')
      await create(service, this.#pick(storageChoices));
    else if (service === 'db') await create('db', '');
  }

  #scale(service: string, replicas: number): Promise<Outcome> {
    return this.#run(`service scale --detach ${service}=${replicas}`);
  }

  #constrain(service: string, { name }: Machine): Promise<Outcome> {
    return this.#run(`service update --detach --constraint-add node.hostname!=${name} ${service}`);
  }

  #uncordon(): Promise<Outcome> {
    return this.#run(
      `node uncordon ${this.#cluster.machines.map(({ host }) => host.id).join(' ')}`,
    );
  }

  async #removeLostNodes(): Promise<readonly Outcome[]> {
    const { machines } = this.#cluster;
    const ids = this.#cluster.view((tx) => [...tx.list('node')].map(({ id }) => id)) ?? [];
    const outcomes: Outcome[] = [];
    for (const id of ids)
      if (!machines.some(({ host }) => host.id === id))
        outcomes.push(await this.#run(`node rm --force ${id}`));
    return outcomes;
  }

  /** To a node that has an earlier copy. */
  async #moveBack(name: string): Promise<void> {
    const id = this.#idOf(name) ?? '';
    const nodeId = this.#cluster.view((tx) => tx.get('volume', id)?.nodeId);
    const earlier = this.#cluster.machines.filter(
      ({ host, disk }) => host.id !== nodeId && disk.read(id) !== undefined,
    );
    if (earlier.length > 0)
      await this.#run(`volume move --detach ${name} ${this.#pick(earlier).host.id}`);
  }

  /** The volume goes on without its node, empty or from an archive. Then the node returns, and may get it again. */
  async #loseNodeOf(name: string): Promise<void> {
    const { machines, clock } = this.#cluster;
    const nodeId = this.#cluster.view((tx) => tx.byName('volume', name)?.nodeId);
    const machine = machines.find(({ host }) => host.id === nodeId);
    if (machine === undefined || machine.isManager) return;
    this.#faults.lose(machine);
    await clock.advance(longMs / 2);
    if (name !== 'cache') await this.#restore(name);
    await clock.advance(longMs / 2 + this.#random.below(10_000));
    if (this.#random.below(2) === 0) await this.#moveBack(name);
  }

  /** Once `node drain --wait` has succeeded, the node is not needed for any volume. */
  async #drainAndSwitchOff(machine: Machine): Promise<void> {
    const { records, machines } = this.#cluster;
    const { id } = machine.host;
    if ((await this.#run(`node drain --wait --timeout 20s ${id}`)) !== 'done') return;
    const elsewhere = this.#cluster.copiesOn(machines.filter((other) => other !== machine));
    for (const name of this.volumeNames) {
      const [history, ...others] = records.current(name);
      // The user cannot tell whether `cache` has been given up until its next task starts.
      if (history === undefined || others.length > 0 || name === 'cache') continue;
      if (records.isFailingOver(history.volumeId)) continue;
      const isHere = folderOf(machine).read(history.volumeId) === textOf(history);
      check(
        !isHere || history.wasHit || elsewhere.includes(textOf(history)),
        () => `the drain of ${id} is done, but it has the only copy of ${name}`,
      );
    }
    if (this.#random.below(2) === 0) this.#faults.powerOff(machine);
    else await this.#replace(machine);
  }

  async #replace(machine: Machine): Promise<void> {
    if (machine.isManager) return;
    this.#cluster.trace(`${machine.host.id} is destroyed`);
    await this.#cluster.replace(machine);
  }

  async #restoreCluster(): Promise<void> {
    if (this.#clusterBackups.length === 0) return;
    const at = this.#random.below(this.#clusterBackups.length);
    this.#cluster.trace(`tsctl init --restore, backup ${at + 1} of ${this.#clusterBackups.length}`);
    await this.#cluster.restore(this.#clusterBackups[at] as State);
  }

  #deploy(kind: 'good' | 'broken' | 'without db'): Promise<Outcome> {
    const spec = stackOf(++this.#version, kind, this.#cluster.isSized);
    const request = { spec, isPruning: true, isImageUnresolved: true };
    return this.#tsctl.call(`tsctl stack deploy --prune shop, ${kind}`, (connection) =>
      connection.call(ControlService.deployStack, request),
    );
  }

  async #removeStack(): Promise<void> {
    if (this.#random.below(2) === 0) await this.#run('stack rm --detach shop');
    else await this.#removing(['shop_data'], 'stack rm --detach --volumes shop');
  }

  #removeVolume(name: string): Promise<void> {
    return this.#removing([name], `volume rm ${name}`);
  }

  /** The user asks for the volumes of services that no longer exist. Those of a service without replicas are not meant. */
  #prune(): Promise<void> {
    const unused = this.volumeNames.filter((name) => this.#specOf(serviceOf(name)) === undefined);
    return this.#removing(unused, 'volume prune --all --force');
  }

  /** Runs a command with which the user asks to remove these volumes. */
  async #removing(names: readonly string[], line: string): Promise<void> {
    const { records } = this.#cluster;
    const ids = names.flatMap((name) => this.#idOf(name) ?? []);
    records.removing = ids;
    if ((await this.#run(line)) !== 'refused') records.removed(ids);
    records.removing = [];
  }

  async #backUp(name: string): Promise<void> {
    const { records } = this.#cluster;
    const before = records.current(name).map((history) => ({ ...history }));
    let archive = '';
    const outcome = await this.#tsctl.call(`tsctl volume backup ${name}`, async (connection) => {
      for await (const { chunk } of connection.stream(ControlService.backupVolume, { ref: name }))
        archive += Buffer.from(chunk).toString();
    });
    if (outcome === 'done' && name !== 'cache') records.checkBackup(name, archive, before);
  }

  /** Mostly as the manual says, with the service stopped meanwhile. */
  async #restore(name: string): Promise<void> {
    const { records, clock } = this.#cluster;
    const service = serviceOf(name);
    const isStopping = this.#random.below(4) > 0;
    if (isStopping) {
      await this.#scale(service, 0);
      await clock.advance(this.#random.below(2_000));
    }
    const volumeId = this.#idOf(name);
    if (volumeId === undefined) return;
    const archive = records.offer(name, volumeId);
    this.#cluster.states.chosen(name);
    const nodeRef = this.#random.below(3) === 0 ? this.#machine().host.id : '';
    const header = wire.RestoreVolumeHeader.create({ ref: name, nodeRef });
    const uploadMs = this.#random.below(3_000);
    async function* requests(): AsyncGenerator<wire.RestoreVolumeRequest> {
      yield { part: { kind: 'header', header } };
      await clock.wait(uploadMs);
      yield { part: { kind: 'chunk', chunk: Buffer.from(`${archive.id}:0`) } };
    }
    const outcome = await this.#tsctl.call(
      `tsctl volume restore ${name} ${textOf(archive)} ${nodeRef}`,
      async (connection) => {
        for await (const _ of connection.exchange(ControlService.restoreVolume, requests()));
      },
    );
    if (outcome === 'done') records.restored(archive);
    this.#cluster.states.chosen(name);
    if (isStopping) await this.#scale(service, service === 'kv' ? slotCount : 1);
  }
}

async function* streamOf(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}

/** In a broken version the database starts and writes, but the service that depends on it exits. */
function stackOf(
  version: number,
  kind: 'good' | 'broken' | 'without db',
  isSized: boolean,
): wire.StackSpec {
  const specOf = (
    name: string,
    env: readonly string[],
    mounts: readonly wire.Mount[],
  ): wire.ServiceSpec =>
    wire.ServiceSpec.create({
      name,
      task: wire.TaskSpec.create({
        containers: [
          wire.ContainerSpec.create({
            image: 'web:1',
            env: [`VERSION=${version}`, ...env],
            mounts,
          }),
        ],
        restart: wire.RestartPolicy.create({ delayMs: 200, delayMaxMs: 2_000 }),
      }),
      mode: { kind: 'replicated', replicated: wire.ReplicatedMode.create({ replicas: 1 }) },
      update: wire.UpdateConfig.create({ monitorMs: 500, order: wire.UpdateOrder.START_FIRST }),
    });
  const web = specOf(
    'shop_web',
    kind === 'broken' ? ['SIM_EXIT_AFTER_MS=50', 'SIM_EXIT_CODE=1'] : [],
    [],
  );
  if (kind === 'without db') return wire.StackSpec.create({ name: 'shop', services: [web] });
  const data = wire.Mount.create({
    kind: wire.MountKind.CLUSTER,
    source: 'shop_data',
    target: '/data',
  });
  const db = specOf('shop_db', ['VOLUME=shop_data', 'SIM_STOP_AFTER_MS=300'], [data]);
  const dependsOn = [
    wire.ServiceDependency.create({
      service: 'shop_db',
      condition: wire.DependencyCondition.STARTED,
    }),
  ];
  const storage = isSized ? wire.VolumeStorage.create({ sizeBytes: 2 ** 28 }) : undefined;
  const volumes = [wire.VolumeSpec.create({ name: 'shop_data', storage })];
  return wire.StackSpec.create({ name: 'shop', services: [db, { ...web, dependsOn }], volumes });
}
