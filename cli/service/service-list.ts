/** The output of `service ls` and `stack services`. */
import type { Command } from 'commander';
import { shortId } from '#lib';
import { ProtocolNames, PublishMode, Service, mainContainer, toJson } from '#proto';
import type { PortConfig, ServiceCounts } from '#proto';
import type { Cli } from '../cli.ts';
import type { ListedServices } from '#client/lists';
import { filtered, matchesLabel } from '../flags/filters.ts';
import { addListFlags, collect } from '../flags/shared-flags.ts';
import { printList } from '../output/list.ts';
import type { ListOptions } from '../output/list.ts';
import { publishedPorts } from '#spec/service/published-ports';
import { boundAddress } from '#spec/service/bound-address';
import { completedWord, modeName } from './pretty-job.ts';

export interface ServiceListOptions extends ListOptions {
  readonly filter?: readonly string[];
  readonly trunc: boolean;
}

interface Row {
  readonly service: Service;
  readonly counts: ServiceCounts | undefined;
}

export function addServiceListFlags(command: Command, examples: readonly string[]): void {
  command
    .option(
      '-f, --filter <key=value>',
      'filter by id=, label=, mode= or name= (repeatable)',
      collect,
    )
    .option('--no-trunc', 'do not truncate output');
  addListFlags(command, examples);
}

export function printServices(
  cli: Cli,
  { services, counts }: ListedServices,
  options: ServiceListOptions,
): void {
  const rows = services
    .map((service): Row => ({ service, counts: counts.get(service.id) }))
    .toSorted((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }));
  const items = filtered(rows, options.filter, {
    id: ({ service }, value) => service.id.startsWith(value),
    label: ({ service }, value) => matchesLabel(service.spec?.labels ?? {}, value),
    mode: {
      values: ['replicated', 'global', 'replicated-job', 'global-job'],
      of: ({ service }) => modeName(service.spec),
    },
    name: (row, value) => nameOf(row).startsWith(value),
  });
  printList(cli, options, {
    headers: ['ID', 'NAME', 'MODE', 'REPLICAS', 'IMAGE', 'PORTS'],
    items,
    row: (row) => serviceRow(row.service, row.counts, options.trunc),
    id: ({ service }) => (options.trunc ? shortId(service.id) : service.id),
    name: nameOf,
    json: ({ service, counts: one }) => ({
      ...(toJson(Service, service) as object),
      running: one?.running ?? 0,
      desired: one?.desired ?? 0,
      completed: one?.completed ?? 0,
    }),
    fields: {
      Labels: ({ service }) => new Map(Object.entries(service.spec?.labels ?? {})),
    },
  });
}

const nameOf = ({ service }: Row): string => service.spec?.name ?? '';

export function serviceRow(
  service: Service,
  counts: ServiceCounts | undefined,
  isTruncated: boolean,
): readonly string[] {
  const { spec } = service;
  const perNode = spec?.task?.placement?.replicasMaxPerNode ?? 0;
  const limit = perNode > 0 ? ` (max ${perNode} per node)` : '';
  const range = spec?.autoscale ? ` (auto ${spec.autoscale.min}-${spec.autoscale.max})` : '';
  return [
    isTruncated ? shortId(service.id) : service.id,
    spec?.name ?? '',
    modeName(spec),
    `${counts?.running ?? 0}/${counts?.desired ?? 0}${service.isStopped ? ' (stopped)' : completedWord(service, counts)}${range}${limit}`,
    (mainContainer(spec?.name ?? '', spec?.task)?.image ?? '').replace(/@sha256:[0-9a-f]+$/, ''),
    portsOf(service),
  ];
}

function portsOf(service: Service): string {
  return publishedPorts(service)
    .map((port) => {
      const protocol = (ProtocolNames[port.protocol] ?? '').toLowerCase();
      return `${boundTo(port)}:${port.publishedPort}->${port.targetPort}/${protocol}`;
    })
    .join(', ');
}

/** The bound address, `*` for all; "host" for ports that are only published on the nodes of the tasks. */
function boundTo(port: PortConfig): string {
  const address = boundAddress(port);
  if (port.mode !== PublishMode.HOST) return address || '*';
  return address === '' ? 'host' : `host:${address}`;
}
