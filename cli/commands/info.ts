import {
  InfoResponse,
  LocalState,
  LocalStateNames,
  NodeRole,
  NodeRoleNames,
  SchedulingSpec,
  toFields,
  toJson,
} from '#proto';
import type { Cli } from '../cli.ts';
import type { CommandModule } from '../command.ts';
import type { Connection } from '#client/connection';
import { daemonInfo } from '#client/daemon-info';
import { addExamples } from '../flags/shared-flags.ts';
import { addFormatFlag, formatOf, printValue, withDockerNames } from '../output/format.ts';
import type { Printable } from '../output/format.ts';
import { listFormats } from '../output/list.ts';
import { titleCase } from '#spec/units';
import {
  expiryLines,
  readRotation,
  rotationLines,
  withRotation,
} from '../cluster/root-rotation.ts';
import type { RotationView } from '../cluster/root-rotation.ts';
import { ingressLines } from '../cluster/ingress-flags.ts';
import { schedulingLines } from '../cluster/scheduling-flags.ts';

export const command: CommandModule = {
  configure(command, cli) {
    addFormatFlag(command, 'table, json', '-f, ');
    addExamples(command, [
      'tsctl info',
      'tsctl info --format json',
      "tsctl info --format '{{.Swarm.LocalNodeState}}'",
    ]);
    command.action(async (options: { readonly format?: string }) => {
      const format = formatOf(options.format, listFormats);
      const connection = await cli.connect();
      const info = await daemonInfo(connection);
      const cluster = await clusterOf(cli, connection, info);
      const { rotation, scheduling } = cluster;
      if (format === 'table' || format === 'name') printInfo(cli, connection.target, info, cluster);
      else printValue(cli, format, withRotation(shownInfo(info, scheduling), rotation));
    });
  },
};

const clusterDeadlineMs = 2_000;

interface ClusterInfo {
  readonly scheduling?: SchedulingSpec;
  readonly ingress?: readonly string[];
  readonly rotation?: RotationView | undefined;
  /** Rotation or upcoming expiry of the root certificate. */
  readonly root?: readonly string[];
}

/** Cluster settings; empty unless this node is a manager and there is a leader. */
async function clusterOf(
  { clock }: Cli,
  connection: Connection,
  info: InfoResponse,
): Promise<ClusterInfo> {
  if (info.state !== LocalState.ACTIVE || info.role !== NodeRole.MANAGER) return {};
  try {
    const { cluster, view } = await readRotation(connection, { deadlineMs: clusterDeadlineMs });
    const scheduling = cluster?.spec?.scheduling ?? SchedulingSpec.create();
    const root = view === undefined ? expiryLines(cluster, clock.now()) : rotationLines(view);
    return { scheduling, rotation: view, root, ingress: ingressLines(cluster?.spec?.ingress) };
  } catch {
    // The daemon's own information is still shown.
    return {};
  }
}

function shownInfo(info: InfoResponse, scheduling: SchedulingSpec | undefined): Printable {
  const fields = withDockerNames(toFields(InfoResponse, info), {
    ServerVersion: info.tesseraVersion,
    Swarm: {
      NodeID: info.nodeId,
      NodeAddr: info.address.replace(/:\d+$/, ''),
      LocalNodeState: (LocalStateNames[info.state] ?? '').toLowerCase(),
      ControlAvailable: info.state === LocalState.ACTIVE && info.role === NodeRole.MANAGER,
      Error: info.error,
    },
  });
  const json = toJson(InfoResponse, info) as object;
  if (scheduling === undefined)
    return { json, fields: withDockerNames(fields, { scheduling: null }) };
  return {
    json: { ...json, scheduling: toJson(SchedulingSpec, scheduling) },
    fields: Object.assign(fields, { scheduling: toFields(SchedulingSpec, scheduling) }),
  };
}

function printInfo(
  cli: Cli,
  { host, context = 'default' }: Connection['target'],
  info: InfoResponse,
  { scheduling, root = [], ingress = [] }: ClusterInfo,
): void {
  // A locked manager cannot read its role.
  const isMember = info.state !== LocalState.INACTIVE && info.state !== LocalState.LOCKED;
  const lines: (readonly [string, string])[] = [
    ['Context', context],
    ['Host', host],
    ['State', titleCase(LocalStateNames[info.state] ?? '')],
    ['Error', info.error],
    ...info.problems.map(
      ({ what, remedy }) => ['Problem', remedy === '' ? what : `${what}; ${remedy}`] as const,
    ),
    ['Node ID', info.nodeId],
    ['Cluster ID', info.clusterId],
    ['Role', isMember ? titleCase(NodeRoleNames[info.role] ?? '') : ''],
    ['Address', info.address],
    [
      'Leader',
      isMember && info.leaderId !== '' ? (info.isLeader ? 'this node' : info.leaderId) : '',
    ],
    ['Managers', info.managerAddresses.join(', ')],
    ...(scheduling === undefined ? [] : schedulingLines(scheduling)),
    ['Ingress', ingress.join(`\n${' '.repeat(13)}`)],
    ['Root CA', root.join(`\n${' '.repeat(13)}`)],
    ['Version', info.tesseraVersion],
    ['Daemon pid', info.pid === 0 ? '' : String(info.pid)],
  ];
  for (const [name, value] of lines)
    if (value !== '') cli.terminal.out(`${`${name}:`.padEnd(13)}${value}\n`);
}
