/**
 * A user who deploys, rolls back and removes a stack during faults. All services and the secret of a revision contain its
 * number, so every commit shows whether a revision was applied atomically.
 */
import { ClusterError, messageOf, withDeadline } from '#lib';
import type { Random } from '#lib';
import type { ManagerHandlers } from '#manager';
import {
  ContainerSpec,
  DependencyCondition,
  DeployStackRequest,
  FailureAction,
  FileReference,
  ReplicatedMode,
  RemoveStackRequest,
  RestartPolicy,
  RollbackStackRequest,
  SecretSpec,
  ServiceDependency,
  ServiceSpec,
  StackSecret,
  StackSpec,
  StackState,
  StackStateNames,
  TaskSpec,
  UpdateConfig,
} from '#proto';
import type { CallContext, Secret, Service, Stack, StackRevision } from '#proto';
import type { VirtualClock } from '#test/_support/virtual-clock';
import type { SimHost } from './cluster-host.ts';
import { check } from './sim-failure.ts';

const stackLabel = 'com.docker.stack.namespace';
const name = 'shop';
const secretName = 'shop_key';
const callDeadlineMs = 5_000;
const { HEALTHY, STARTED } = DependencyCondition;

/** Services of a version: all have its number in their environment. `isBroken`: one of them exits right after it starts. */
function specOf(version: number, isBroken: boolean, random: Random): StackSpec {
  const names = ['shop_a', 'shop_b', 'shop_c', 'shop_d'].filter(() => random.below(3) > 0);
  const broken = isBroken ? random.below(Math.max(1, names.length)) : -1;
  const services = names.map((one, at) =>
    ServiceSpec.create({
      name: one,
      task: TaskSpec.create({
        containers: [
          ContainerSpec.create({
            image: 'web:1',
            env: [
              `VERSION=${version}`,
              ...(at === broken ? ['SIM_EXIT_AFTER_MS=50', 'SIM_EXIT_CODE=1'] : []),
            ],
            secrets: [FileReference.create({ source: secretName })],
            stopGracePeriodMs: 1_000,
          }),
        ],
        restart: RestartPolicy.create({ delayMs: 200, delayMaxMs: 2_000 }),
      }),
      mode: {
        kind: 'replicated',
        replicated: ReplicatedMode.create({ replicas: 1 + random.below(3) }),
      },
      update: UpdateConfig.create({
        parallelism: random.below(3),
        monitorMs: 500,
        failureAction: FailureAction.PAUSE,
      }),
      dependsOn: names.slice(0, at).flatMap((service) => {
        const condition = random.below(2) === 0 ? HEALTHY : STARTED;
        return random.below(2) === 0 ? [] : ServiceDependency.create({ service, condition });
      }),
    }),
  );
  const secret = SecretSpec.create({ name: secretName });
  const secrets = [StackSecret.create({ spec: secret, data: Buffer.from(`${version}`) })];
  return StackSpec.create({ name, services, secrets });
}

export interface StoredStacks {
  readonly stacks: ReadonlyMap<string, Stack>;
  readonly stackRevisions: ReadonlyMap<string, StackRevision>;
  readonly services: ReadonlyMap<string, Service>;
  readonly secrets: ReadonlyMap<string, Secret>;
}

const versionOf = (spec: ServiceSpec | undefined): string | undefined =>
  spec?.task?.containers[0]?.env.find((line) => line.startsWith('VERSION='));

/** Whether the stack's objects are removed or about to be. */
const isGoing = ({ status, revision, deployment }: Stack): boolean =>
  status?.state === StackState.REMOVING ||
  (status?.state === StackState.FAILED &&
    status.failedRevision === revision &&
    deployment?.keepsFailed !== true);

/** After every commit the services and the secret match the stack's revision exactly. */
export function checkStacks(state: StoredStacks): void {
  const services = new Map([...state.services.values()].map((one) => [one.spec?.name ?? '', one]));
  for (const stack of state.stacks.values()) {
    if (isGoing(stack)) continue;
    const what = `revision ${stack.revision} of stack ${stack.name}`;
    const revision = [...state.stackRevisions.values()].find(
      ({ stackId, number }) => stackId === stack.id && number === stack.revision,
    );
    check(revision !== undefined, () => `${what} is missing`);
    for (const spec of StackSpec.decode(revision?.spec ?? new Uint8Array(0)).services) {
      const found = services.get(spec.name);
      const isThere = found?.isRemoving === false && versionOf(found.spec) === versionOf(spec);
      check(isThere, () => `${what}: ${spec.name} has ${versionOf(found?.spec) ?? 'no version'}`);
      const secret = [...state.secrets.values()].find(
        (one) => !one.isReplaced && one.spec?.name === secretName,
      );
      const isOfVersion =
        `VERSION=${Buffer.from(secret?.data ?? []).toString()}` === versionOf(spec);
      check(isOfVersion, () => `${what}: the secret has another version than ${spec.name}`);
    }
  }
}

const find = ({ stacks }: StoredStacks): Stack | undefined =>
  [...stacks.values()].find((one) => one.name === name);

const isGone = (stack: Stack | undefined): boolean => stack === undefined || isGoing(stack);

function isOpen(stack: Stack | undefined): boolean {
  const { DEPLOYING, ROLLING_BACK, REMOVING } = StackState;
  const state = stack?.status?.state;
  const isInProgress = state === DEPLOYING || state === ROLLING_BACK || state === REMOVING;
  return isInProgress || stack?.deployment?.isCleaning === true;
}

function wantedOf(
  { stackRevisions }: StoredStacks,
  stack: Stack | undefined,
): readonly ServiceSpec[] {
  const revision = [...stackRevisions.values()].find(({ number }) => number === stack?.revision);
  return StackSpec.decode(revision?.spec ?? new Uint8Array(0)).services;
}

const isBrokenSpec = ({ task }: ServiceSpec): boolean =>
  task?.containers[0]?.env.some((line) => line.startsWith('SIM_EXIT_CODE')) === true;

export class StackUser {
  readonly #clock: VirtualClock;
  readonly #hosts: readonly SimHost[];
  readonly #random: Random;
  readonly #trace: (text: string) => void;
  #version = 0;

  constructor(
    { clock, hosts }: { readonly clock: VirtualClock; readonly hosts: readonly SimHost[] },
    random: Random,
    trace: (text: string) => void,
  ) {
    this.#clock = clock;
    this.#hosts = hosts;
    this.#random = random;
    this.#trace = trace;
  }

  async act(): Promise<void> {
    const kind = this.#random.below(10);
    if (kind === 0)
      await this.#call('remove', (control, context) =>
        control.removeStack(RemoveStackRequest.create({ ref: name }), context),
      );
    else if (kind < 3)
      await this.#call('roll back', (control, context) =>
        control.rollbackStack(RollbackStackRequest.create({ ref: name }), context),
      );
    else await this.#deploy(this.#random.below(3) === 0);
  }

  #deploy(isBroken: boolean): Promise<boolean> {
    const version = ++this.#version;
    const random = this.#random.fork(`version ${version}`);
    const request = DeployStackRequest.create({
      spec: specOf(version, isBroken, random),
      isPruning: true,
      isImageUnresolved: true,
    });
    return this.#call(
      `deploy ${isBroken ? 'broken ' : ''}version ${version} of`,
      (control, context) => control.deployStack(request, context),
    );
  }

  /**
   * Without faults every deployment finishes, and a broken one is rolled back. Faults may have hidden that, or made a
   * rollback fail: the next deployment repairs it.
   */
  async settle(state: StoredStacks, withinMs: number): Promise<void> {
    let isTried = false;
    for (;;) {
      await this.#clock.until(() => !isOpen(find(state)), withinMs, 'the end of all deployments');
      const stack = find(state);
      this.#trace(`stack ${StackStateNames[stack?.status?.state ?? 0]}: ${stack?.status?.message}`);
      const isMixed = stack?.status?.state === StackState.FAILED && !isGoing(stack);
      const isBroken = !isGone(stack) && wantedOf(state, stack).some(isBrokenSpec);
      check(!(isTried && isBroken), () => 'a broken revision was deployed without any fault');
      if (!isMixed && !isBroken) this.#checkEnd(state, stack);
      if (!isMixed && !isBroken && isTried) return;
      isTried = !isMixed && !isBroken;
      while (!(await this.#deploy(isTried))) await this.#clock.wait(100);
    }
  }

  /** The stack has the services of its revision, and no others. */
  #checkEnd(state: StoredStacks, stack: Stack | undefined): void {
    const wanted = isGone(stack) ? [] : wantedOf(state, stack);
    const found = [...state.services.values()].filter(
      ({ spec }) => spec?.labels[stackLabel] === name,
    );
    const namesOf = (specs: readonly (ServiceSpec | undefined)[]): string =>
      specs
        .map((spec) => spec?.name ?? '')
        .toSorted()
        .join();
    const isSame = namesOf(wanted) === namesOf(found.map(({ spec }) => spec));
    check(
      isSame,
      () => `the stack has ${namesOf(found.map(({ spec }) => spec))}, expected ${namesOf(wanted)}`,
    );
  }

  async #call(
    what: string,
    call: (control: ManagerHandlers['control'], context: CallContext) => Promise<unknown>,
  ): Promise<boolean> {
    const host = this.#hosts.find(({ manager, isPaused }) => manager?.isLeader() && !isPaused);
    if (host?.process === undefined || host.manager === undefined) return false;
    const controller = new AbortController();
    const context: CallContext = {
      caller: { kind: 'local' },
      address: '',
      signal: controller.signal,
    };
    try {
      const answer = host.process.guard(call(host.manager.handlers.control, context));
      await withDeadline(this.#clock, callDeadlineMs, what, answer);
      this.#trace(`${what} the stack: done`);
      return true;
    } catch (error) {
      controller.abort(error);
      this.#trace(`${what} the stack: ${messageOf(error)}`);
      if (!(error instanceof ClusterError) || error.code === 'INTERNAL') throw error;
      return false;
    }
  }
}
