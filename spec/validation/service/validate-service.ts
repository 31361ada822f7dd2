import { FailureAction, ServiceSpec, UpdateOrder, clusterMountsOf, mainContainer } from '#proto';
import { service } from '../../catalogue/service.ts';
import { validateRanges } from '../../catalogue/walk.ts';
import {
  fillText,
  fillTemplates,
  hasTemplates,
  sampleFacts,
} from '../../template/task-templates.ts';
import type { TaskSpec, ResourceRequirements } from '#proto';
import type { TaskFacts } from '../../template/task-templates.ts';
import { invalid, quoted } from '../invalid.ts';
import { limits } from '../../limits.ts';
import { validateAttachments, validateEndpoint } from './validate-attachments.ts';
import { validateContainer } from './validate-container.ts';
import { hasHooks } from './validate-hooks.ts';
import { validateJob } from './validate-job.ts';
import { validateLabels } from '../validate-labels.ts';
import {
  validatePlacement,
  validateRequirements,
  validateRestart,
} from '../placement/validate-placement.ts';
import { validatePorts } from './validate-ports.ts';
import { validateRoutes } from './validate-routes.ts';
import { validateTaskMounts } from './validate-task-mounts.ts';
import { validateAutoscale } from './validate-autoscale.ts';
import { validateDockerSockets } from './validate-docker-socket.ts';

/** Settings of services whose tasks are not interchangeable. */
function validateSlots(spec: ServiceSpec): void {
  const isReplicated = spec.mode?.kind === 'replicated';
  if (spec.startOrder !== 0 && !isReplicated)
    throw invalid('spec.start_order', '--start-order ordered requires --mode replicated');
  if (spec.task?.isAtMostOne !== true) return;
  if (!isReplicated)
    throw invalid('spec.task.is_at_most_one', '--at-most-one requires --mode replicated');
  for (const [name, config] of [
    ['update', spec.update],
    ['rollback', spec.rollback],
  ] as const)
    if (config?.order === UpdateOrder.START_FIRST)
      throw invalid(
        `spec.${name}.order`,
        `--${name}-order start-first cannot be used with --at-most-one: it runs two tasks of a slot`,
      );
}

const namePattern = /^[a-zA-Z0-9](?:[-_A-Za-z0-9]*[A-Za-z0-9])?$/;
const hostnamePattern =
  /^(?=.{1,253}$)[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(?:\.[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?)*$/;

/** The name of a service or cluster. */
export function validateName(field: string, what: string, name: string): void {
  if (name.length > limits.nameLengthMax || !namePattern.test(name))
    throw invalid(
      field,
      `invalid ${what} ${quoted(name)}: use letters and digits, with - and _ between them,` +
        ` at most ${limits.nameLengthMax} characters`,
    );
}

/** Fills templates with sample values, so that `--hostname {{.Node.Hostname}}` is validated like any other host name. */
function withSampleValues({ name, labels }: ServiceSpec, task: TaskSpec): TaskSpec {
  if (!hasTemplates(task)) return task;
  for (const { mounts } of [...task.initContainers, ...task.containers])
    for (const { isExisting, source } of mounts)
      if (isExisting && source.includes('{{'))
        throw invalid(
          'spec.task.containers.mounts.source',
          `--mount source ${quoted(source)}: existing cannot be used with a template, because nodes are selected by volume name`,
        );
  const facts = sampleFacts(name, labels);
  requireNodeIndependentNames(task, facts);
  const filled = fillTemplates(task, facts);
  const addressed = fillTemplates(task, { ...facts, taskAddress: '1', nodeAddress: '2' });
  if (namesIn(filled) !== namesIn(addressed))
    throw invalid(
      'spec.task',
      '{{.Task.Address}} and {{.Node.Address}} can be used only in variables: use {{.Task.Slot}} or {{.Node.Hostname}} in --hostname and --mount',
    );
  return filled;
}

/** What a node expands before the task has an address. */
const namesIn = ({ hostname, containers, initContainers }: TaskSpec): string =>
  JSON.stringify([hostname, [...containers, ...initContainers].map(({ mounts }) => mounts)]);

/** A task's volumes determine its node, so their names cannot depend on the node. */
function requireNodeIndependentNames(task: TaskSpec, facts: TaskFacts): void {
  const other = { ...facts, nodeId: 'other', taskId: 'other', hostname: 'other' };
  for (const { source } of clusterMountsOf(task)) {
    const names = [facts, other].map((one) => fillText(source, '--mount source', one));
    if (names[0] !== names[1])
      throw invalid(
        'spec.task.containers.mounts.source',
        `--mount source ${quoted(source)}: use {{.Service.Name}} or {{.Task.Slot}}: the name cannot depend on the node or task, because the volume determines placement`,
      );
  }
}

function validateTask(task: TaskSpec): void {
  const at = 'spec.task';
  const all = [
    ...task.containers.map((container, i) => ({ container, at: `${at}.containers[${i}]` })),
    ...task.initContainers.map((container, i) => ({
      container,
      at: `${at}.init_containers[${i}]`,
    })),
  ];
  if (task.containers.length === 0)
    throw invalid(`${at}.containers`, 'the service has no container: specify an image');
  if (all.length > limits.containersMax)
    throw invalid(
      `${at}.containers`,
      `too many containers in one task (${all.length}): use at most ${limits.containersMax}`,
    );
  const names = new Set<string>();
  for (const { container, at: path } of all) {
    validateContainer(path, container);
    if (container.resources !== undefined) validateOwnResources(path, container.resources);
    if (names.has(container.name))
      throw invalid(`${path}.name`, `duplicate container name ${quoted(container.name)}`);
    names.add(container.name);
  }
  if (task.containers.some(({ isSidecar }) => isSidecar))
    throw invalid(`${at}.containers`, 'is_sidecar is only for init containers');
  if (task.initContainers.some((one) => !one.isSidecar && hasHooks(one)))
    throw invalid(
      `${at}.init_containers`,
      'post_start and pre_stop are not supported for init containers',
    );
  if (task.hostname !== '' && !hostnamePattern.test(task.hostname))
    throw invalid(
      `${at}.hostname`,
      `invalid --hostname ${quoted(task.hostname)}: use letters, digits, - and dots`,
    );
  validateAttachments(task);
  validateTaskMounts(at, task);
  if (task.resources !== undefined) validateRequirements(task.resources);
  if (task.restart !== undefined) validateRestart(task.restart);
  if (task.containerRestart !== undefined)
    validateRestart(task.containerRestart, 'spec.task.container_restart');
  if (task.placement !== undefined) validatePlacement(task.placement);
}

function validateOwnResources(at: string, resources: ResourceRequirements): void {
  validateRequirements(resources, `${at}.resources`);
  if (Object.keys({ ...resources.limits?.generic, ...resources.reservations?.generic }).length > 0)
    throw invalid(
      `${at}.resources`,
      'generic resources belong to the whole task: reserve them for its main container',
    );
}

function validateCanaryPercent({ update, rollback, routes }: ServiceSpec): void {
  if (rollback?.canaryPercent)
    throw invalid('spec.rollback.canary_percent', 'a rollback has no canary tasks');
  if (!update?.canaryPercent) return;
  const at = 'spec.update.canary_percent';
  const flag = '--update-canary-percent';
  if (!update.canary)
    throw invalid(at, `${flag} needs canary tasks: add --update-canary 1, or set it to 0`);
  if (routes.every(({ redirect }) => redirect !== undefined))
    throw invalid(at, `${flag} divides the requests to routes: add --route, or set it to 0`);
}

/** Takes a normalised spec (`normaliseSpec`). INVALID_SPEC or UNIMPLEMENTED for the first invalid field. */
export function validateServiceSpec(spec: ServiceSpec): void {
  validateName('spec.name', '--name', spec.name);
  validateLabels('spec.labels', '--label', spec.labels);
  if (spec.task === undefined)
    throw invalid('spec.task', 'the service has no task spec: specify an image');
  if (spec.rollback?.failureAction === FailureAction.ROLLBACK)
    throw invalid(
      'spec.rollback.failure_action',
      '--rollback-failure-action rollback is not supported: use pause or continue',
    );
  validateRanges(service, spec);
  validateTask(withSampleValues(spec, spec.task));
  if (mainContainer(spec.name, spec.task)?.resources !== undefined)
    throw invalid(
      'spec.task.containers.resources',
      "the main container has the task's limits and reservations: move them to spec.task.resources",
    );
  if (
    spec.mode?.kind.startsWith('global') === true &&
    (spec.task.placement?.replicasMaxPerNode ?? 0) !== 0
  )
    throw invalid(
      'spec.task.placement.replicas_max_per_node',
      '--replicas-max-per-node requires --mode replicated: a global service has one task per node',
    );
  validateDockerSockets(spec);
  validateJob(spec);
  validateSlots(spec);
  validateAutoscale(spec);
  validateCanaryPercent(spec);
  validatePorts(spec.endpoint?.ports ?? []);
  validateEndpoint(spec);
  validateRoutes(spec.routes);
  const sizeBytes = ServiceSpec.encode(spec).length;
  if (sizeBytes > limits.specBytesMax)
    throw invalid(
      'spec',
      `the spec of service ${spec.name} is too large (${sizeBytes} bytes): reduce it to at most` +
        ` ${limits.specBytesMax}`,
    );
}
