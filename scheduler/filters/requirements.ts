/** What the tasks of one service version require of a node, compiled once for all nodes. */
import {
  HostProblemImpact,
  MountKind,
  askingContainers,
  dockerSocketsOf,
  hasContentMounts,
  payloadVariablesOf,
} from '#proto';
import { clusterVolumesOf, mountDisksOf } from '#spec/template/task-templates';
import type { ContainerSpec, PortConfig, Task, TaskSpec, Toleration, NeededDisk } from '#proto';
import { knownConstraints } from './constraint.ts';
import { architectureName } from '#spec/placement/constraint';
import type { Constraint } from '#spec/placement/constraint';
import { wantedHostPorts } from '../view/host-ports.ts';
import { compileNodeAffinity } from './node-affinity.ts';
import type { CompiledNodeAffinity } from './node-affinity.ts';
import { demandOf, noDemand } from '../view/resources.ts';
import type { Demand } from '../view/resources.ts';

export interface Requirements {
  readonly demand: Demand;
  /** Undefined: one is invalid, so no node satisfies them. */
  readonly constraints: readonly Constraint[] | undefined;
  readonly platforms: readonly { readonly os: string; readonly architecture: string }[];
  readonly ports: readonly PortConfig[];
  /** Named volumes that must exist on the node. */
  readonly volumes: readonly string[];
  /** Cluster volumes: the task runs on the node that has their data. */
  readonly clusterVolumes: readonly string[];
  /** The disks that its mounts ask for, by the names of their volumes. */
  readonly volumeDisks: ReadonlyMap<string, NeededDisk>;
  /** Containers that the node must explicitly allow: privileged ones, devices. */
  readonly hostAccessContainers: ReturnType<typeof askingContainers>;
  /** The minimum store version that the agent must report: older agents would ignore part of the task's spec. */
  readonly agentVersion: number;
  /** 0 = no limit. */
  readonly perNodeMax: number;
  readonly tolerations: readonly Toleration[];
  readonly nodeAffinity: CompiledNodeAffinity;
  /** Host problems of this impact or worse prevent the task from running. */
  readonly stoppedBy: HostProblemImpact;
}

export function requirementsOf(task: Task): Requirements {
  const placement = task.spec?.placement;
  const demand = demandOf(task);
  const isFree =
    demand.cpuNano + demand.memoryBytes + demand.pids === 0 && demand.generic === undefined;
  return {
    demand: isFree ? noDemand : demand,
    constraints: knownConstraints(placement?.constraints ?? []),
    platforms: (placement?.platforms ?? []).map(({ os, architecture }) => ({
      os: os.toLowerCase(),
      architecture: architectureName(architecture),
    })),
    ports: wantedHostPorts(task),
    volumes: existingVolumes(task),
    clusterVolumes: clusterVolumesOf(task),
    volumeDisks: mountDisksOf(task),
    hostAccessContainers: askingContainers(task.spec),
    agentVersion: Math.max(agentVersionFor(task), agentVersionForNames(task)),
    perNodeMax: placement?.replicasMaxPerNode ?? 0,
    tolerations: placement?.tolerations ?? [],
    nodeAffinity: compileNodeAffinity(placement),
    stoppedBy: stoppingImpact(task),
  };
}

function agentVersionForNames({ spec, usesNames, usesSelectors }: Task): number {
  if (usesSelectors || spec?.hasServiceLinks === true) return 6;
  return usesNames || Boolean(spec?.domainName) ? 5 : 0;
}

/** A task on the host network does not need container networks. */
function stoppingImpact({ spec, networks }: Task): HostProblemImpact {
  if (networks.length > 0) return HostProblemImpact.OVERLAY_NETWORKS;
  const mode = spec?.networks[0]?.network;
  if (mode === 'host' || mode === 'none') return HostProblemImpact.ALL_TASKS;
  return HostProblemImpact.NETWORKS;
}

function agentVersionFor({ spec }: Task): number {
  if (spec === undefined) return 0;
  if (hasPodOptions(spec)) return 6;
  if (spec.standalone !== undefined) return 6;
  if (hasVersion5Mounts(spec) || hasNewProcessOptions(spec)) return 5;
  if (dockerSocketsOf(spec).length > 0) return 5;
  if (hasContentMounts(spec)) return 3;
  const isNew =
    spec.isAtMostOne || [...spec.containers, ...spec.initContainers].some(needsVersion1);
  return isNew ? 1 : 0;
}

const hasPodOptions = ({ containerRestart, containers, initContainers }: TaskSpec): boolean =>
  containerRestart !== undefined ||
  [...containers, ...initContainers].some(
    ({ terminationMessagePath, mounts, health, readiness, startup }) =>
      terminationMessagePath !== '' ||
      mounts.some(({ isOpenToAll }) => isOpenToAll) ||
      [health, readiness, startup].some(
        (check) =>
          check?.usesTaskAddress === true ||
          (check?.test?.kind === 'http' && check.test.http.followsRedirects),
      ),
  );

const hasVersion5Mounts = (spec: TaskSpec): boolean =>
  spec.fsGroup !== undefined ||
  spec.isPidShared ||
  [...spec.containers, ...spec.initContainers].some(({ mounts }) =>
    mounts.some(({ kind, subpath }) => kind === MountKind.SCRATCH || subpath !== ''),
  );

/** An older agent would leave a template with one of these fields unexpanded. */
const newTemplateField = /\{\{[^}]*\.(?:Task\.(?:Index|Address)|Node\.Address)\b/;

function hasNewProcessOptions({ hostname, containers, initContainers }: TaskSpec): boolean {
  const isNew = (container: ContainerSpec): boolean => {
    const { env, mounts, postStart, preStop, health, readiness } = container;
    const templates = [
      ...[{ env }, ...postStart, ...preStop].flatMap((one) => one.env),
      ...mounts.flatMap(({ source, target }) => [source, target]),
    ];
    return (
      payloadVariablesOf(container).length > 0 ||
      container.expandsVariables ||
      container.startup !== undefined ||
      container.resources !== undefined ||
      container.security?.isNonRoot === true ||
      container.user.startsWith(':') ||
      [health, readiness].some((check) => check?.initialDelayMs || check?.successes) ||
      templates.some((text) => newTemplateField.test(text))
    );
  };
  return newTemplateField.test(hostname) || containers.some(isNew) || initContainers.some(isNew);
}

function needsVersion1(container: ContainerSpec): boolean {
  const { secrets, configs, health, readiness, mounts, isSidecar } = container;
  const hasClusterVolume = mounts.some(({ kind }) => kind === MountKind.CLUSTER);
  const hasChecks = health !== undefined || readiness !== undefined;
  return hasClusterVolume || hasChecks || isSidecar || secrets.length + configs.length > 0;
}

const none: readonly string[] = [];

function existingVolumes({ spec }: Task): readonly string[] {
  const mounts = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(
    (container) => container.mounts,
  );
  const existing = mounts.filter(({ kind, isExisting }) => kind === MountKind.VOLUME && isExisting);
  return existing.length === 0 ? none : [...new Set(existing.map(({ source }) => source))];
}
