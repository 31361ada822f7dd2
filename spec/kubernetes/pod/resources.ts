/** Requests and limits. */
import { ResourceRequirements, Resources } from '#proto';
import { limits } from '../../limits.ts';
import { quantityOf } from '../quantity.ts';
import type { Field } from '../read/field.ts';

export interface Amounts {
  readonly limit: number;
  /** Kubernetes' default is the limit. */
  readonly request: number;
}

/** 0 = none. CPU is in millicores. */
export function amountsOf(container: Field, name: string): Amounts {
  const parts = name === 'cpu' ? 1_000 : 1;
  const limit = quantityOf(container.get('resources', 'limits', name), parts) ?? 0;
  const field = container.get('resources', 'requests', name);
  const request = quantityOf(field, parts) ?? limit;
  if (limit > 0 && request > limit) throw field.problem('is above the limit: lower it');
  return { limit, request };
}

/** CPU and memory of one container; undefined if it has neither. */
export function resourcesOf(container: Field): ResourceRequirements | undefined {
  const [cpu, memory] = [amountsOf(container, 'cpu'), amountsOf(container, 'memory')];
  for (const key of ['limits', 'requests']) {
    const field = container.get('resources', key, 'memory');
    const [, digits] = /^(\d{1,5})m$/.exec(field.text() ?? '') ?? [];
    if (digits !== undefined)
      field.note(
        `m means thousandths of a byte, so this is raised to 4Mi: did you mean ${digits}Mi?`,
      );
  }
  const part = (key: keyof Amounts): Resources | undefined =>
    cpu[key] + memory[key] === 0
      ? undefined
      : Resources.create({
          cpuNano: cpu[key] * 1e6,
          memoryBytes: memory[key] && Math.max(memory[key], limits.memoryBytesMin),
        });
  const [limited, reserved] = [part('limit'), part('request')];
  return (
    (limited ?? reserved) &&
    ResourceRequirements.create({ limits: limited, reservations: reserved })
  );
}

/** Extended resources, such as `nvidia.com/gpu`, of all containers together. */
export function genericOf(containers: readonly Field[]): Resources['generic'] {
  const counts = new Map<string, number>();
  for (const container of containers) {
    const fields = ['requests', 'limits'].flatMap((key) =>
      container.get('resources', key).entries(),
    );
    for (const [name, field] of new Map(fields)) {
      if (!name.includes('/')) continue;
      const { request } = amountsOf(container, name);
      if (request === 0) continue;
      counts.set(name, (counts.get(name) ?? 0) + request);
      field.note('needs a node with this generic resource, and adds no device to the container');
    }
  }
  return Object.fromEntries(counts);
}
