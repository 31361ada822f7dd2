import type { Command } from 'commander';
import { AddedNodes, ControlService, Resources, ScaledService, SimulateResponse } from '#proto';
import type { NodeUse, SimulationStep } from '#proto';
import { UsageError, humanMemory } from '#lib';
import { parseBytes, parseCpu } from '#spec/scalars/bytes';
import { parseInteger } from '#spec/scalars/integer';
import { parseFields, parseLabel, splitPair } from '#spec/scalars/key-value';
import { replicasMax } from '#spec/service/settings/setting';
import type { CommandModule } from '../command.ts';
import { addExamples } from '../flags/shared-flags.ts';
import { addFormatFlag, formatOf, printValue } from '../output/format.ts';
import { printableMessage } from '../output/inspect.ts';
import { locateError } from '../service/flag-spec.ts';
import { loseEach, lossesText } from '../simulate/lose-each.ts';
import { describedCluster } from '../simulate/simulation-file.ts';
import { readInput } from '../files/input-file-io.ts';
import { renderTable } from '../output/table.ts';

interface Options {
  readonly from?: string;
  readonly loseEach?: boolean;
  readonly format?: string;
}

/** Simulating a large cluster takes several seconds. */
const deadlineMs = 120_000;

export const command: CommandModule = {
  configure(command, cli) {
    const steps = addStepFlags(command);
    command.description(
      'Show where tasks would run after nodes are drained, removed, lost or added, or services are ' +
        'scaled. Flags can be repeated and are applied in the order given.',
    );
    command.option('--lose-each', 'list what the loss of each node alone would stop');
    command.option(
      '--from <file>',
      'simulate a cluster described in a YAML file instead of the live one',
    );
    addFormatFlag(command, 'table, json');
    addExamples(command, [
      'tsctl simulate --drain host2',
      'tsctl simulate --lose-each',
      'tsctl simulate --scale web=30 --remove host3',
      '# Lose a zone, then add two nodes to another one',
      'tsctl simulate --lose zone=a --add-nodes 2,cpu=8,memory=16GiB,label=zone=b',
      '# Scale a service in the cluster described in plan.yaml',
      'tsctl simulate --from plan.yaml --scale web=10',
    ]);
    command.addHelpText(
      'after',
      `
Example plan.yaml. Services use the long flag names of 'service create' as keys:
  nodes:
    - {name: a, count: 3, cpu: 4, memory: 8GiB, labels: {zone: a}}
  services:
    - {name: web, replicas: 6, reserve-cpu: 0.5, spread: [node.labels.zone]}`,
    );
    command.action(async (options: Options) => {
      const format = formatOf(options.format, ['table', 'json']);
      if (options.loseEach === true) {
        if (steps.length > 0 || options.from !== undefined)
          throw new UsageError('--lose-each cannot be combined with other steps, or with --from');
        const losses = await loseEach(await cli.connect(), deadlineMs);
        cli.terminal.out(
          format === 'table' ? lossesText(losses) : `${JSON.stringify({ losses })}\n`,
        );
        return;
      }
      if (steps.length === 0 && options.from === undefined)
        throw new UsageError(
          'nothing to simulate: use --drain, --remove, --lose, --add-nodes, --scale or --from',
        );
      const described =
        options.from === undefined
          ? undefined
          : describedCluster(options.from, await readInput(cli, '--from', options.from));
      const connection = await cli.connect();
      const request = { steps, cluster: described?.cluster };
      const answer = await connection
        .call(ControlService.simulate, request, { deadlineMs })
        .catch((error: unknown) => {
          throw locateError(described?.locations ?? new Map(), error);
        });
      if (format === 'table') cli.terminal.out(simulationText(answer));
      else printValue(cli, format, printableMessage(SimulateResponse, answer));
    });
  },
};

/** The API limit. */
const nodesMax = 10_000;

/**
 * The steps of `simulate`: repeatable flags that are simulated in the given order.
 * Adds the flags to the command. The returned list is filled when the command line is parsed.
 */
function addStepFlags(command: Command): readonly SimulationStep[] {
  const steps: SimulationStep[] = [];
  const add = (flag: string, help: string, parse: (text: string) => SimulationStep): void => {
    command.option(flag, help, (text: string) => {
      steps.push(parse(text));
      return text;
    });
  };
  add('--drain <node>', 'drain a node', (drain) => ({ step: { kind: 'drain', drain } }));
  add('--remove <node>', 'remove a node', (remove) => ({ step: { kind: 'remove', remove } }));
  add('--lose <label=value>', 'simulate losing all nodes with a label, e.g. zone=a', (lose) => {
    const [key, value] = splitPair(lose);
    if (key === '' || value === '')
      throw new UsageError(`--lose '${lose}': use LABEL=VALUE, e.g. zone=a or node.hostname=host1`);
    return { step: { kind: 'lose', lose } };
  });
  add(
    '--add-nodes <n,...>',
    'add N nodes: N[,cpu=CPUS][,memory=BYTES][,label=KEY=VALUE] (default size: same as the largest node)',
    parseAddedNodes,
  );
  add('--scale <service=n>', 'scale a service', (text) => {
    const [service, count] = splitPair(text);
    if (service === '' || count === '')
      throw new UsageError(`--scale '${text}': use SERVICE=REPLICAS`);
    const replicas = parseInteger('--scale', count, 0, replicasMax);
    return { step: { kind: 'scale', scale: ScaledService.create({ service, replicas }) } };
  });
  return steps;
}

function parseAddedNodes(text: string): SimulationStep {
  const flag = '--add-nodes';
  const [[count] = [''], ...fields] = parseFields(flag, text);
  let resources = Resources.create();
  const labels: Record<string, string> = {};
  for (const [key, value = ''] of fields) {
    if (key === 'cpu') resources = { ...resources, cpuNano: parseCpu(`${flag} cpu`, value) };
    else if (key === 'memory')
      resources = { ...resources, memoryBytes: parseBytes(`${flag} memory`, value) };
    else if (key === 'label') {
      const [name, word] = parseLabel(`${flag} label`, value);
      labels[name] = word;
    } else
      throw new UsageError(`${flag} '${text}': use N[,cpu=CPUS][,memory=BYTES][,label=KEY=VALUE]`);
  }
  const addNodes = AddedNodes.create({
    count: parseInteger(flag, count, 1, nodesMax),
    resources,
    labels,
  });
  return { step: { kind: 'addNodes', addNodes } };
}

const rowsMax = 50;

/** The output of `simulate`. */
function simulationText(answer: SimulateResponse): string {
  const { steps, moves, moveCount, started, ended, waits, notes } = answer;
  const parts: string[] = [];
  if (steps.length > 0)
    parts.push(`Simulated: ${steps.join(', then ')}. The cluster is not changed.\n`);
  if (notes.length > 0) parts.push(notes.map((note) => `Note: ${note}.\n`).join(''));
  const counts = [
    moveCount === 0 ? 'Nothing moves' : `${tasks(moveCount)} ${moveCount === 1 ? 'moves' : 'move'}`,
    ...(started > 0 ? [`${started} more would run`] : []),
    ...(ended > 0 ? [`${ended} fewer would run`] : []),
  ];
  const shown = moves.slice(0, rowsMax);
  const table = renderTable(
    ['TASK', 'FROM', 'TO'],
    shown.map((move) => [move.taskName, move.fromHostname, move.toHostname]),
  );
  const rest = moveCount > shown.length ? `and ${moveCount - shown.length} more\n` : '';
  parts.push(`${counts.join(', ')}.\n${moveCount === 0 ? '' : `\n${table}${rest}`}`);
  if (waits.length > 0) {
    const waiting = waits.reduce((sum, { count }) => sum + count, 0);
    const lines = waits.map(
      ({ serviceName, count, summary }) => `  ${serviceName} (${tasks(count)}): ${summary}\n`,
    );
    parts.push(`${tasks(waiting)} would be pending:\n${lines.join('')}`);
  }
  parts.push(useTable(answer.nodes));
  return parts.join('\n');
}

function tasks(count: number): string {
  return count === 1 ? '1 task' : `${count} tasks`;
}

function useTable(nodes: readonly NodeUse[]): string {
  const rows = nodes.slice(0, rowsMax).map((node) => {
    const { cpuNano = 0, memoryBytes = 0 } = node.capacity ?? {};
    const cpus = (value: number): string => String(Number((value / 1e9).toFixed(2)));
    return [
      node.hostname,
      change(node.tasksBefore, node.tasksAfter, String),
      `${change(node.cpuNanoBefore, node.cpuNanoAfter, cpus)} of ${cpus(cpuNano)}`,
      `${change(node.memoryBytesBefore, node.memoryBytesAfter, humanMemory)} of ${humanMemory(memoryBytes)}`,
      node.what,
    ];
  });
  const table = renderTable(['NODE', 'TASKS', 'CPU RESERVED', 'MEMORY RESERVED', ''], rows);
  return nodes.length > rows.length ? `${table}and ${nodes.length - rows.length} more\n` : table;
}

function change(before: number, after: number, word: (value: number) => string): string {
  return before === after ? word(after) : `${word(before)} -> ${word(after)}`;
}
