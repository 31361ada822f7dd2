/** The fields of a service. */
import * as proto from '#proto';
import { hidden } from './hidden.ts';
import { job } from './jobs.ts';
import { endpoint, networkPolicy, route } from './reach.ts';
import { checked, each, open, ruled, setting, table } from './table.ts';
import type { Pairs } from './table.ts';
import { task } from './task.ts';
import { updates } from './updates.ts';
import { choice, integer, taskCount } from './values.ts';

const mode = {
  heading: 'Placement',
  flag: 'mode',
  compose: 'deploy.mode',
  docker: 'Mode',
} as const;
const replicas = ['deploy.replicas', 'scale'];

const target = table(proto.AutoscaleTarget, each(open, 'percent amount'));
const metrics = ['autoscaler.metrics', 'autoscaler.targetCPUUtilizationPercentage'];
const window = (name: string): string => `autoscaler.behavior.${name}.stabilizationWindowSeconds`;

const autoscale = table(proto.AutoscaleSpec, {
  ...each(open, 'requests idleMs'),
  min: { ...open, kubernetes: 'autoscaler.minReplicas' },
  // Quotas count the maximum.
  max: { ...checked, kubernetes: 'autoscaler.maxReplicas' },
  ...each({ ...target, kubernetes: metrics }, 'cpu memory'),
  downWindowMs: { ...open, kubernetes: window('scaleDown') },
  upWindowMs: { ...open, kubernetes: window('scaleUp') },
  schedules: {
    ...table(proto.AutoscaleSchedule, each(open, 'start end timezone min')),
    flag: 'autoscale-schedule',
  },
});

const lossAction = choice<proto.VolumeLossAction>('action', proto.VolumeLossActionNames);
const startOrder = choice<proto.StartOrder>('order', proto.StartOrderNames);

export const service = table(proto.ServiceSpec, {
  name: { ...checked, flag: 'name', docker: 'Name' },
  labels: { ...checked, flag: 'label', compose: 'deploy.labels', docker: 'Labels' },
  replicated: {
    ...table(proto.ReplicatedMode, {
      replicas: setting('replicas', taskCount, checked, {
        compose: replicas,
        kubernetes: 'spec.replicas',
        docker: 'Mode.Replicated.Replicas',
      }),
    }),
    ...mode,
  },
  replicatedJob: {
    ...table(proto.ReplicatedJobMode, {
      completions: setting('replicas', taskCount, checked, {
        compose: replicas,
        kubernetes: 'job.completions',
        docker: 'Mode.ReplicatedJob.TotalCompletions',
      }),
      maxConcurrent: setting('max-concurrent', taskCount, checked, {
        heading: 'Jobs',
        kubernetes: 'job.parallelism',
        docker: 'Mode.ReplicatedJob.MaxConcurrent',
      }),
    }),
    ...mode,
  },
  global: { ...table(proto.GlobalMode, {}), ...mode },
  globalJob: { ...table(proto.GlobalJobMode, {}), ...mode },
  autoscale: { ...autoscale, heading: 'Placement', flag: ['autoscale', 'no-autoscale'] },
  endpoint: { ...endpoint, heading: 'Network' },
  task,
  // An admin can drain a node regardless of it.
  disruption: {
    ...table(proto.DisruptionConfig, {
      count: { ...open, value: taskCount },
      percent: { ...open, value: integer(0, 100) },
    }),
    heading: 'Placement',
    flag: 'max-unavailable',
    kubernetes: 'budget.maxUnavailable',
  },
  volumeLoss: setting('on-volume-loss', lossAction, open, {
    heading: 'Placement',
    help: "action when a volume's node is lost: wait, standby or empty; after a minute, the last two start the task elsewhere, with the standby copy or an empty volume (default wait)",
  }),
  startOrder: setting('start-order', startOrder, open, {
    heading: 'Placement',
    help: 'start order of slots: parallel or ordered; with ordered, each waits until all lower slots are ready (default parallel)',
    kubernetes: 'spec.podManagementPolicy',
  }),
  update: { ...updates.update, heading: 'Updates' },
  rollback: { ...updates.rollback, heading: 'Rollbacks' },
  automaticUpdate: table(
    proto.AutomaticUpdate,
    each(open, 'updateOrder rollbackOrder failureAction'),
  ),
  job: { ...job, heading: 'Jobs' },
  dependsOn: {
    ...table(proto.ServiceDependency, {
      ...each(open, 'condition isRestarted isOptional'),
      service: ruled((name: string) => ({ kind: 'service', name })),
    }),
    compose: 'depends_on',
  },
  // It only opens the service itself to others.
  allowFrom: { ...open, flag: 'allow-from' },
  routes: { ...route, flag: 'route' },
  networkPolicies: networkPolicy,
  dockerNotes: table(proto.DockerNotes, {
    // They may have the options of a volume.
    fields: hidden((fields: Pairs) =>
      Object.fromEntries(Object.entries(fields).filter(([path]) => !path.endsWith('.Options'))),
    ),
  }),
});
