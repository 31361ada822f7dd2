import { humanMemory } from '#lib';
import {
  AvailabilityNames,
  ControlService,
  Node,
  NodeRoleNames,
  NodeStateNames,
  ReachabilityNames,
} from '#proto';
import type { Volume } from '#proto';
import { mirrorSupportText } from '#spec/mirror-text';
import { roomText } from '#spec/volume-troubles';
import { taintText } from '#spec/placement/taint';
import { genericText, titleCase } from '#spec/units';
import { nodeRefOf } from '../../cluster/host-commands.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { clusterVolumes } from '../../node/drain-volumes.ts';
import { pressureWords } from '../../node/pressure.ts';
import { copyLines } from '../../node/volume-copies.ts';
import { addFormatFlag } from '../../output/format.ts';
import { forEach, inspectAll, printableMessage } from '../../output/inspect.ts';

interface Options {
  readonly pretty?: boolean;
  readonly format?: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<NODE...>', "names or IDs of nodes, or 'self'")
      .option('--pretty', 'print the information in a human-friendly format');
    addFormatFlag(command, 'json', '-f, ');
    addExamples(command, ['tsctl node inspect host2', 'tsctl node inspect --pretty self']);
    command.action(async (refs: readonly string[], options: Options) => {
      const connection = await cli.connect();
      const get = async (given: string): Promise<Node> => {
        const ref = await nodeRefOf(connection, given);
        return (await connection.call(ControlService.getNode, { ref })).node ?? Node.create();
      };
      if (options.pretty === true)
        await forEach(cli, refs, async (ref) => {
          const node = await get(ref);
          const hasCopies = Boolean(node.description?.volumeReport?.copies.length);
          cli.terminal.out(prettyNode(node, hasCopies ? await clusterVolumes(connection) : []));
        });
      else
        await inspectAll(cli, options.format, refs, async (ref) =>
          printableMessage(Node, await get(ref)),
        );
    });
  },
};

function availabilityWord({ spec }: Node): string {
  const word = titleCase(AvailabilityNames[spec?.availability ?? 0] ?? '');
  return spec?.drainIgnoresBudgets === true ? `${word} (ignores disruption budgets)` : word;
}

/** The output of `node inspect --pretty`. */
function prettyNode(node: Node, volumes: readonly Volume[]): string {
  const { description, spec, status, managerStatus: manager } = node;
  const lines: (readonly [string, string])[] = [
    ['ID', node.id],
    ['Hostname', description?.hostname ?? ''],
    ['Role', titleCase(NodeRoleNames[node.role] ?? '')],
    ['State', titleCase(NodeStateNames[status?.state ?? 0] ?? '')],
    ['Message', status?.message ?? ''],
    ['Availability', availabilityWord(node)],
    ['Address', status?.address ?? ''],
    ['Manager address', manager?.address ?? ''],
    [
      'Raft status',
      manager === undefined ? '' : titleCase(ReachabilityNames[manager.reachability] ?? ''),
    ],
    ['Leader', manager === undefined ? '' : manager.isLeader ? 'Yes' : 'No'],
    ['Operating system', description?.platform?.os ?? ''],
    ['Architecture', description?.platform?.architecture ?? ''],
    ['CPUs', String((description?.resources?.cpuNano ?? 0) / 1e9)],
    ['Memory', humanMemory(description?.resources?.memoryBytes ?? 0)],
    ['Allocatable', allocatableText(node)],
    ['Resources', genericText(description?.resources?.generic ?? {})],
    ['Sized volumes', roomText(node)],
    ['Two copies', mirrorSupportText(node)],
    ['Runtime', `${description?.runtimeName ?? ''} ${description?.runtimeVersion ?? ''}`.trim()],
    ['Engine version', description?.tesseraVersion ?? ''],
    ['Kernel', description?.kernelVersion ?? ''],
  ];
  const taints = (spec?.taints ?? []).map((taint) => ` ${taintText(taint)}`);
  const labels = Object.entries(spec?.labels ?? {}).map(([key, value]) => ` ${key}=${value}`);
  const copies = copyLines(node, volumes).map((line) => ` ${line}`);
  const words = pressureWords(description);
  const pressures = (description?.pressures ?? []).map(
    ({ what }, at) => ` ${words[at]}, no new tasks are placed here: ${what}`,
  );
  const problems = (description?.problems ?? []).map(
    ({ what, remedy }) => ` ${what}${remedy === '' ? '' : `; ${remedy}`}`,
  );
  const shown = lines
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${`${name}:`.padEnd(18)}${value}`);
  return `${[
    ...shown,
    ...(labels.length > 0 ? ['Labels:', ...labels] : []),
    ...(taints.length > 0 ? ['Taints:', ...taints] : []),
    ...(copies.length > 0 ? ['Cluster volumes:', ...copies] : []),
    ...(problems.length + pressures.length > 0 ? ['Problems:', ...pressures, ...problems] : []),
  ].join('\n')}\n\n`;
}

function allocatableText({ description }: Node): string {
  if (description?.allocatable === undefined) return '';
  const { cpuNano, memoryBytes } = description.allocatable;
  return `${cpuNano / 1e9} CPUs, ${humanMemory(memoryBytes)}`;
}
