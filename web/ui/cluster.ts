/** The live store in the form that views use, computed once for all of them. */
import { computed, signal } from '@preact/signals';
import type { Alert } from '#proto';
import { live } from '../api/index.ts';
import type { Query } from '../api/index.ts';
import { nodeRows, serviceRows, stackRows } from '../model/cluster.ts';
import { problemsOf } from '../model/problems.ts';
import type { Tone } from '../model/tone.ts';

export const services = computed(() =>
  serviceRows(live.services.value.values(), live.serviceSummaries.value),
);

export const stacks = computed(() => stackRows(live.stacks.value.values(), services.value));

export const nodes = computed(() => nodeRows(live.nodes.value.values(), live.nodeSummaries.value));

export const nodesById = computed(() => new Map(nodes.value.map((row) => [row.node.id, row])));

/** Written by the shell, which polls them. */
export const alerts = signal<Query<readonly Alert[]>>({ data: undefined, error: undefined });

export const problems = computed(() =>
  problemsOf(alerts.value.data ?? [], services.value, nodes.value),
);

/** The problems that nobody has silenced, for counters. */
export const openProblems = computed(() => {
  const open = problems.value.filter(({ isSilenced }) => !isSilenced);
  const tone: Tone = open.some((one) => one.tone === 'bad') ? 'bad' : 'warn';
  return { count: open.length, tone };
});
