/** The limits and reservations of a task, or of one of its containers. Quotas count them. */
import { ResourceRequirements, Resources } from '#proto';
import { limits } from '../limits.ts';
import { parseBytes } from '../scalars/bytes.ts';
import { checked, coded, onStacks, open, setting, table } from './table.ts';
import type { Access } from './table.ts';
import { countUpTo, cpus, memory } from './values.ts';
import type { Value } from './values.ts';

const pids = countUpTo(limits.pidsMax);
const pidsMax = 16_384;

const fewPids: Access<number, unknown> = {
  ...open,
  set: (count) => count > pidsMax && onStacks(`--limit-pids above ${pidsMax}`, 'lower it'),
};

const swap: Value<number> = {
  kind: 'other',
  placeholder: 'bytes',
  parse: (name, text) => (text === '-1' ? -1 : parseBytes(name, text) || undefined),
};

export const resources = table(ResourceRequirements, {
  limits: table(Resources, {
    cpuNano: setting('limit-cpu', cpus, checked, {
      help: 'limit CPUs, e.g. 0.5',
      label: 'Limit CPU',
      compose: ['deploy.resources.limits.cpus', 'cpus', 'cpu_quota'],
      kubernetes: 'container.resources.limits.cpu',
      docker: 'Resources.Limits.NanoCPUs',
      dockerRun: 'HostConfig.NanoCpus',
    }),
    memoryBytes: setting('limit-memory', memory, checked, {
      help: 'limit memory, e.g. 64m or 1GiB',
      label: 'Limit memory',
      compose: ['deploy.resources.limits.memory', 'mem_limit'],
      kubernetes: 'container.resources.limits.memory',
      docker: 'Resources.Limits.MemoryBytes',
      dockerRun: 'HostConfig.Memory',
    }),
    pids: setting('limit-pids', pids, fewPids, {
      help: 'maximum number of processes; 0 = unlimited (default 0)',
      label: 'Limit pids',
      compose: ['deploy.resources.limits.pids', 'pids_limit'],
      docker: 'Resources.Limits.Pids',
      dockerRun: 'HostConfig.PidsLimit',
    }),
    generic: checked,
  }),
  reservations: table(Resources, {
    cpuNano: setting('reserve-cpu', cpus, checked, {
      help: 'reserve CPUs, e.g. 0.5',
      label: 'Reserved CPU',
      compose: 'deploy.resources.reservations.cpus',
      kubernetes: 'container.resources.requests.cpu',
      docker: 'Resources.Reservations.NanoCPUs',
    }),
    memoryBytes: setting('reserve-memory', memory, checked, {
      help: 'reserve memory, e.g. 64m or 1GiB',
      label: 'Reserved memory',
      compose: ['deploy.resources.reservations.memory', 'mem_reservation'],
      kubernetes: 'container.resources.requests.memory',
      docker: 'Resources.Reservations.MemoryBytes',
      dockerRun: 'HostConfig.MemoryReservation',
    }),
    pids: setting('reserve-pids', pids, fewPids, {
      help: 'number of processes to reserve',
      label: 'Reserved pids',
    }),
    generic: coded('generic-resource', checked, {
      compose: 'deploy.resources.reservations.generic_resources',
      docker: 'Resources.Reservations.GenericResources',
    }),
  }),
  memorySwapBytes: setting('memory-swap', swap, open, {
    help: 'limit for memory plus swap, used with --limit-memory; -1 = unlimited (default: twice the memory limit)',
    compose: 'memswap_limit',
    dockerRun: 'HostConfig.MemorySwap',
  }),
});
