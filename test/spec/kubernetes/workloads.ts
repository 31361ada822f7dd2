import test from 'ava';
import { ConcurrencyPolicy, RestartCondition, StartOrder, UpdateOrder } from '#proto';
import { convert, object, refusal } from '../../_support/manifests.ts';
import { web, webService } from '../../_support/pods.ts';

const { START_FIRST, STOP_FIRST } = UpdateOrder;
const containers = [{ name: 'web', image: 'app:1' }];
const serviceWith = (kind: string, spec: object, pod = {}) =>
  webService(convert([web({}, pod, { kind, spec })]));

const autoscaler = (spec: object) => ({
  ...object('HorizontalPodAutoscaler', 'web', {
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      maxReplicas: 5,
      ...spec,
    },
  }),
  apiVersion: 'autoscaling/v2',
});

test('a rolling update rounds the surge up and the unavailable pods down', (t) => {
  const paceOf = (replicas: number, strategy: object, pod = {}) => {
    const { update, rollback } = serviceWith('Deployment', { replicas, strategy }, pod);
    t.deepEqual(rollback, update);
    return [update?.order, update?.parallelism];
  };
  t.deepEqual(paceOf(1, {}), [START_FIRST, 1]);
  t.deepEqual(paceOf(10, {}), [START_FIRST, 3]);
  t.deepEqual(paceOf(10, { rollingUpdate: { maxSurge: 0 } }), [STOP_FIRST, 2]);
  t.deepEqual(paceOf(10, { type: 'Recreate' }), [STOP_FIRST, 0]);
  const alone = [
    { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'web' } } },
  ];
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: alone } };
  t.deepEqual(paceOf(4, {}, { affinity }), [STOP_FIRST, 1]);
});

test('a StatefulSet starts in order, and never has two pods of a name', (t) => {
  t.like(serviceWith('StatefulSet', { serviceName: 'peers' }), {
    mode: { replicated: { replicas: 1 } },
    startOrder: StartOrder.ORDERED,
    update: { order: STOP_FIRST, parallelism: 1 },
    task: { isAtMostOne: true, domainName: 'peers.default.svc.cluster.local' },
  });
  t.is(
    serviceWith('StatefulSet', { podManagementPolicy: 'Parallel' }).startOrder,
    StartOrder.PARALLEL,
  );
  const updateStrategy = { rollingUpdate: { partition: 2 } };
  t.is(serviceWith('StatefulSet', { updateStrategy }).update?.partition, 2);
  t.is(serviceWith('DaemonSet', {}).mode?.kind, 'global');
});

test('a Job runs one pod at a time, with six retries', (t) => {
  const jobWith = (spec: object) => serviceWith('Job', spec, { restartPolicy: 'Never' });
  t.like(jobWith({ completions: 20 }), {
    mode: { replicatedJob: { completions: 20, maxConcurrent: 1 } },
    job: { backoffLimit: 6, ttlMs: undefined },
    task: { restart: { condition: RestartCondition.ON_FAILURE, delayMs: 10_000 } },
  });
  t.like(
    jobWith({
      parallelism: 3,
      backoffLimit: 0,
      activeDeadlineSeconds: 9,
      ttlSecondsAfterFinished: 0,
    }),
    {
      mode: { replicatedJob: { completions: 3, maxConcurrent: 3 } },
      job: { backoffLimit: 0, deadlineMs: 9_000, ttlMs: 0 },
    },
  );
  t.like(jobWith({ suspend: true }), { mode: { replicatedJob: { completions: 0 } } });
});

test('a CronJob keeps its schedule', (t) => {
  const jobTemplate = { spec: { template: { spec: { containers, restartPolicy: 'OnFailure' } } } };
  const cronJob = (spec: object) => [
    { ...object('CronJob', 'web', { spec: { jobTemplate, ...spec } }), apiVersion: 'batch/v1' },
  ];
  const spec = {
    schedule: 'CRON_TZ=Europe/Paris 0 3 ? * MON',
    concurrencyPolicy: 'Forbid',
    failedJobsHistoryLimit: 0,
  };
  t.like(webService(convert(cronJob(spec))).job?.schedule, {
    cron: '0 3 * * MON',
    timezone: 'Europe/Paris',
    concurrency: ConcurrencyPolicy.FORBID,
    completedRunsKept: 3,
    failedRunsKept: 0,
  });
  t.regex(refusal(cronJob({ schedule: '61 * * * *' })), /CronJob\/web: spec\.schedule: /);
});

test('a Pod is a service, unless it is a test', (t) => {
  const pod = (metadata = {}) =>
    convert([object('Pod', 'web', { spec: { containers, restartPolicy: 'Never' } }, metadata)]);
  t.like(webService(pod()), {
    mode: { kind: 'replicated' },
    task: { hostname: 'web', restart: { condition: RestartCondition.NONE } },
  });
  t.like(pod({ annotations: { 'helm.sh/hook': 'test' } }).spec.tests, [
    { job: { backoffLimit: 0 } },
  ]);
});

test('workloads with the same, a dotted or a long name get valid services', (t) => {
  const pod = (name: string) => object('Pod', name, { spec: { containers } });
  const objects = [web(), pod('web'), pod('web.eu'), pod('web-eu'), pod('w'.repeat(100))];
  const converted = convert(objects);
  t.is(converted.spec.services.length, 5);
  t.is(webService(converted).labels['io.kubernetes.kind'], 'Deployment');
});

test('an autoscaler sets the range and the targets that can be measured', (t) => {
  const requesting = web({ resources: { requests: { cpu: '100m' } } });
  const memory = {
    type: 'Resource',
    resource: { name: 'memory', target: { type: 'AverageValue', averageValue: '1Gi' } },
  };
  const behavior = { scaleDown: { stabilizationWindowSeconds: 0 } };
  t.like(webService(convert([requesting, autoscaler({ minReplicas: 2 })])), {
    mode: { replicated: { replicas: 2 } },
    autoscale: { min: 2, max: 5, cpu: { target: { percent: 80 } }, downWindowMs: undefined },
  });
  const custom = convert([
    requesting,
    autoscaler({ metrics: [{ type: 'Pods', pods: { metric: {} } }, memory], behavior }),
  ]);
  t.like(webService(custom).autoscale, {
    cpu: undefined,
    memory: { target: { amount: 2 ** 30 } },
    downWindowMs: 0,
  });
  t.regex(custom.warnings.join(), /metrics\[0\]: is ignored/);
  const idle = convert([web(), autoscaler({ minReplicas: 3 })]);
  t.like(webService(idle), { autoscale: undefined, mode: { replicated: { replicas: 3 } } });
  t.regex(idle.warnings.join(), /has no effect until the containers request cpu/);
  t.regex(refusal([autoscaler({})]), /no workload Deployment\/web/);
});

test('a budget is the number of pods that may be missing', (t) => {
  const budgetOf = (given: object) => {
    const spec = { selector: { matchLabels: { app: 'web' } }, ...given };
    const budget = { ...object('PodDisruptionBudget', 'web', { spec }), apiVersion: 'policy/v1' };
    return webService(convert([web({}, {}, { spec: { replicas: 7 } }), budget])).disruption
      ?.maxUnavailable;
  };
  // Kubernetes' documentation: half of 7 pods means that 4 must be available.
  t.deepEqual(budgetOf({ minAvailable: '50%' }), { kind: 'count', count: 3 });
  t.deepEqual(budgetOf({ minAvailable: 9 }), { kind: 'count', count: 0 });
  t.deepEqual(budgetOf({ maxUnavailable: '30%' }), { kind: 'percent', percent: 30 });
  t.is(budgetOf({ maxUnavailable: 1, selector: { matchLabels: { app: 'db' } } }), undefined);
});
