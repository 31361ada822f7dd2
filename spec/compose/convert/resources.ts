/** The limits and reservations of a service's container. */
import { ResourceRequirements, Resources } from '#proto';
import type { ComposeResource } from '../model.ts';
import type { ServiceContext } from './context.ts';

const nanoOf = (cpus: number): number => Math.round(cpus * 1e9);

/** Converts a CPU quota and period to a number of CPUs. */
function cpusOf({ service }: ServiceContext): number {
  const { cpus = 0, cpu_quota: quota = 0, cpu_period: period = 100_000 } = service;
  return cpus > 0 || quota <= 0 ? cpus : quota / period;
}

function resourcesOf(
  given: ComposeResource,
  own: { readonly cpus?: number; readonly memory?: string | undefined; readonly pids?: number },
): Resources {
  const generic = (given.generic_resources ?? []).flatMap(({ discrete_resource_spec: one }) =>
    one === undefined ? [] : [[one.kind, one.value] as const],
  );
  // Compose's -1 means unlimited, which is 0 here.
  return Resources.create({
    cpuNano: nanoOf(given.cpus ?? own.cpus ?? 0),
    memoryBytes: Math.max(0, Number(given.memory ?? own.memory ?? 0)),
    pids: Math.max(0, given.pids ?? own.pids ?? 0),
    generic: Object.fromEntries(generic),
  });
}

const isEmpty = ({ cpuNano, memoryBytes, pids, generic }: Resources): boolean =>
  cpuNano + memoryBytes + pids + Object.keys(generic).length === 0;

export function requirementsOf(context: ServiceContext): ResourceRequirements | undefined {
  const { service } = context;
  const { limits = {}, reservations = {} } = service.deploy?.resources ?? {};
  const limited = resourcesOf(limits, {
    cpus: cpusOf(context),
    memory: service.mem_limit,
    pids: service.pids_limit ?? 0,
  });
  const reserved = resourcesOf(reservations, { memory: service.mem_reservation });
  const swap = service.memswap_limit === undefined ? 0 : Number(service.memswap_limit);
  if (isEmpty(limited) && isEmpty(reserved)) return undefined;
  return ResourceRequirements.create({
    ...(isEmpty(limited) ? {} : { limits: limited }),
    ...(isEmpty(reserved) ? {} : { reservations: reserved }),
    // Swap can be limited only together with memory.
    ...(swap === 0 || limited.memoryBytes === 0 ? {} : { memorySwapBytes: swap }),
  });
}
