/** Releases: stacks that were installed from charts. */
import { ClusterError, hasCode } from '#lib';
import { ControlService } from '#proto';
import type { ChartRelease, Stack, StackSpec } from '#proto';
import type { Connection } from '../connection.ts';
import type { Values } from '#spec/chart/values';

export interface CurrentRelease {
  readonly stack: Stack;
  readonly spec: StackSpec;
  readonly chart: ChartRelease;
}

/** Undefined if no stack has this name. FAILED_PRECONDITION if the stack was not installed from a chart, or is in another namespace than a given one. */
export async function findRelease(
  connection: Connection,
  name: string,
  namespace?: string,
): Promise<CurrentRelease | undefined> {
  try {
    const { stack, spec } = await connection.call(ControlService.getStack, { ref: name });
    if (stack === undefined || spec === undefined) return undefined;
    if (spec.namespace !== '' && spec.namespace !== (namespace ?? spec.namespace))
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `${name} is in namespace ${spec.namespace}, not in ${namespace}: the names of releases are unique in the whole cluster`,
      );
    if (spec.chart !== undefined) return { stack, spec, chart: spec.chart };
    if (spec.namespace !== '')
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `stack ${name} has the objects of 'tsctl apply -f', so it cannot be a release: give the release another name, and it can still use them in namespace ${spec.namespace}`,
      );
  } catch (error) {
    if (hasCode(error, 'NOT_FOUND')) return undefined;
    throw error;
  }
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `stack ${name} was not installed from a chart: use 'tsctl stack'`,
  );
}

export async function requireRelease(
  connection: Connection,
  name: string,
  namespace?: string,
): Promise<CurrentRelease> {
  const found = await findRelease(connection, name, namespace);
  if (found !== undefined) return found;
  throw new ClusterError('NOT_FOUND', `release ${name} not found: see 'tsctl chart ls'`);
}

export const valuesOf = ({ chart }: CurrentRelease): Values =>
  (chart.values === '' ? {} : JSON.parse(chart.values)) as Values;
