import {
  ControlService,
  GetNetworkResponse,
  Network,
  NetworkDriverNames,
  NetworkEndpoint,
  TaskStateNames,
  toFields,
  toJson,
} from '#proto';
import type { CommandModule } from '../../command.ts';
import type { Connection } from '#client/connection';
import { addExamples } from '../../flags/shared-flags.ts';
import { addFormatFlag } from '../../output/format.ts';
import type { Printable } from '../../output/format.ts';
import { forEach, inspectAll } from '../../output/inspect.ts';
import { listNodes } from '#client/lists';
import { titleCase } from '#spec/units';
import { renderTable } from '../../output/table.ts';

interface Options {
  readonly pretty?: boolean;
  readonly format?: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('The output includes the tasks and nodes that are attached to the networks.')
      .argument('<NETWORK...>', 'names or IDs of networks')
      .option('--pretty', 'print the information in a human-friendly format');
    addFormatFlag(command, 'json', '-f, ');
    addExamples(command, [
      'tsctl network inspect backend',
      'tsctl network inspect --pretty ingress',
    ]);
    command.action(async (refs: readonly string[], options: Options) => {
      const connection = await cli.connect();
      const hostnames = await hostnamesOf(connection);
      const get = (ref: string): Promise<GetNetworkResponse> =>
        connection.call(ControlService.getNetwork, { ref });
      if (options.pretty === true)
        await forEach(cli, refs, async (ref) =>
          cli.terminal.out(prettyNetwork(await get(ref), hostnames)),
        );
      else
        await inspectAll(cli, options.format, refs, async (ref) =>
          whole(await get(ref), hostnames),
        );
    });
  },
};

async function hostnamesOf(connection: Connection): Promise<ReadonlyMap<string, string>> {
  const nodes = await listNodes(connection);
  return new Map(nodes.map(({ id, description }) => [id, description?.hostname ?? id]));
}

/** The network with its endpoints grouped by node. */
function whole(answer: GetNetworkResponse, hostnames: ReadonlyMap<string, string>): Printable {
  const byNode: Record<string, unknown[]> = {};
  const fieldsByNode = new Map<string, unknown[]>();
  for (const endpoint of answer.endpoints) {
    const node = hostnames.get(endpoint.nodeId) ?? endpoint.nodeId;
    (byNode[node] ??= []).push(toJson(NetworkEndpoint, endpoint));
    const fields = toFields(NetworkEndpoint, endpoint);
    fieldsByNode.set(node, [...(fieldsByNode.get(node) ?? []), fields]);
  }
  const network = answer.network ?? Network.create();
  const { serviceIds } = answer;
  return {
    json: { ...(toJson(Network, network) as object), endpoints: byNode, serviceIds },
    fields: Object.assign(toFields(Network, network), { endpoints: fieldsByNode, serviceIds }),
  };
}

type Line = readonly [string, string];

function headLines({ id, spec, allocation, error, isIngress }: Network): readonly Line[] {
  const yes = (is: boolean | undefined): string => (is === true ? 'yes' : '');
  return [
    ['ID', id],
    ['Name', spec?.name ?? ''],
    ['Driver', (NetworkDriverNames[spec?.driver ?? 0] ?? '').toLowerCase()],
    ['VNI', allocation?.vni ? String(allocation.vni) : ''],
    ...(allocation?.subnets ?? []).map(
      ({ subnet, gateway }): Line => ['Subnet', `${subnet}, gateway ${gateway}`],
    ),
    ['MTU', spec?.mtu ? String(spec.mtu) : ''],
    ['Namespace', spec?.namespace ?? ''],
    ['Ingress', yes(isIngress)],
    ['Internal', yes(spec?.isInternal)],
    ['Attachable', yes(spec?.isAttachable)],
    ['Isolated', yes(spec?.isIsolated)],
    ['Encrypted', yes(spec?.isEncrypted)],
    ['Error', error],
  ];
}

const joined = (address: string, addressV6: string): string =>
  addressV6 === '' ? address : `${address}, ${addressV6}`;

function taskName({ serviceName, slot, taskId }: NetworkEndpoint): string {
  return slot > 0 ? `${serviceName}.${slot}` : `${serviceName}.${taskId}`;
}

/** The output of `network inspect --pretty`. `hostnames`: host names by node ID. */
function prettyNetwork(
  { network, endpoints }: GetNetworkResponse,
  hostnames: ReadonlyMap<string, string>,
): string {
  if (network === undefined) return '';
  const nameOf = (nodeId: string): string => hostnames.get(nodeId) ?? nodeId;
  const head = headLines(network)
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${`${name}:`.padEnd(12)}${value}\n`)
    .join('');
  const nodes = Object.entries(network.hosts).map(([nodeId, host]) => [
    nameOf(nodeId),
    joined(host.address, host.addressV6),
  ]);
  const tasks = endpoints.map((endpoint) => [
    taskName(endpoint),
    nameOf(endpoint.nodeId),
    joined(endpoint.address?.address ?? '', endpoint.address?.addressV6 ?? ''),
    titleCase(TaskStateNames[endpoint.state] ?? ''),
  ]);
  const byFirst = (a: readonly string[], b: readonly string[]): number =>
    (a[0] ?? '').localeCompare(b[0] ?? '', 'en', { numeric: true });
  return [
    head,
    nodes.length === 0 ? '' : `\n${renderTable(['NODE', 'ADDRESS'], nodes.toSorted(byFirst))}`,
    tasks.length === 0
      ? ''
      : `\n${renderTable(['TASK', 'NODE', 'ADDRESS', 'STATE'], tasks.toSorted(byFirst))}`,
    '\n',
  ].join('');
}
