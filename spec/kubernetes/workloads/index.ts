/** Converts the objects that run pods, and those that pods use. */
import type { Context, ConvertedWorkloads } from '../context.ts';

export function convertWorkloads(_context: Context): ConvertedWorkloads {
  return { workloads: [], secrets: [], configs: [], volumes: [] };
}
