/** A value outside of its range is refused under the name that its front end uses, and at its line. */
import test from 'ava';
import { LineCounter, parseDocument, stringify } from 'yaml';
import type { Node } from 'yaml';
import { specFromFlags } from '#cli/service/flag-spec';
import { ClusterError, UsageError, messageOf } from '#lib';
import { reworded } from '#spec/catalogue/faults';
import { byFlag } from '#spec/catalogue/settings';
import { checkStack, locatedInProject } from '#spec/compose/check-stack';
import { convertProject } from '#spec/compose/convert/stack-spec';
import { optionKey, settings } from '#spec/service/settings/settings';
import { checkedServiceSpec } from '#spec/validation';
import { readFiles } from '#test/_support/compose';
import { tsctl } from '#test/_support/fake-cli';
import { convert, object, refusal, workload, yamlOf } from '#test/_support/manifests';
import { aCheckout, aManager, detached } from '#test/_support/stack-cli';

/** Longer than a year, also as a number of seconds. */
const [long, seconds] = ['9000h', 32_400_000];
const container = 'spec.template.spec.containers[0]';
const pod = 'spec.template.spec';

/** The attribute of Compose, if it is not in x-tessera; the kind of a manifest, its field and its value. */
interface Case {
  readonly bad: string;
  readonly compose?: string;
  readonly manifest?: readonly [kind: string, field: string, bad: unknown];
}

const inDeployment = (field: string, bad: unknown): Pick<Case, 'manifest'> => ({
  manifest: ['Deployment', field, bad],
});
const inCronJob = (field: string, bad: unknown): Pick<Case, 'manifest'> => ({
  manifest: ['CronJob', `spec.${field}`, bad],
});

function checkCases(prefix: string, probe: string): Record<string, Case> {
  const of = (bad: string, attribute: string | undefined, field: string, value: number): Case => ({
    bad,
    ...(prefix === 'health' && attribute && { compose: `healthcheck.${attribute}` }),
    ...inDeployment(`${container}.${probe}.${field}`, value),
  });
  return {
    [`${prefix}-tcp`]: of('70000', undefined, 'tcpSocket.port', 70_000),
    [`${prefix}-interval`]: of('25h', 'interval', 'periodSeconds', 90_000),
    [`${prefix}-timeout`]: of('25h', 'timeout', 'timeoutSeconds', 90_000),
    [`${prefix}-initial-delay`]: of('25h', undefined, 'initialDelaySeconds', 90_000),
    [`${prefix}-retries`]: of('5000000000', 'retries', 'failureThreshold', -1),
  };
}

const updateCases = (which: string, at = `deploy.${which}_config`): Record<string, Case> => ({
  [`${which}-parallelism`]: { bad: '100001', compose: `${at}.parallelism` },
  [`${which}-delay`]: { bad: long, compose: `${at}.delay` },
  [`${which}-monitor`]: { bad: long, compose: `${at}.monitor` },
  [`${which}-start-timeout`]: { bad: long },
  [`${which}-max-failure-ratio`]: { bad: '1.5', compose: `${at}.max_failure_ratio` },
  [`${which}-order`]: { bad: 'random', compose: `${at}.order` },
  [`${which}-failure-action`]: { bad: 'panic', compose: `${at}.failure_action` },
});

const resource = (bad: string, attribute: string, field: string, value: unknown): Case => ({
  bad,
  compose: `deploy.resources.${attribute}`,
  ...inDeployment(`${container}.resources.${field}`, value),
});

const cases: Readonly<Record<string, Case>> = {
  replicas: {
    bad: '100001',
    compose: 'deploy.replicas',
    ...inDeployment('spec.replicas', 100_001),
  },
  'limit-cpu': resource('5000', 'limits.cpus', 'limits.cpu', 5_000),
  'reserve-cpu': resource('5000', 'reservations.cpus', 'requests.cpu', 5_000),
  // A manifest's small amounts of memory are raised to the minimum.
  'limit-memory': resource('1m', 'limits.memory', 'limits.memory', '-1Mi'),
  'reserve-memory': resource('1m', 'reservations.memory', 'requests.memory', '-1Mi'),
  'limit-pids': { bad: '5000000', compose: 'pids_limit' },
  'reserve-pids': { bad: '5000000' },
  'oom-score-adj': { bad: '1001', compose: 'oom_score_adj' },
  'cpu-shares': { bad: '262145', compose: 'cpu_shares' },
  'stop-grace-period': {
    bad: long,
    compose: 'stop_grace_period',
    ...inDeployment(`${pod}.terminationGracePeriodSeconds`, seconds),
  },
  'fs-group': { bad: '3000000000', ...inDeployment(`${pod}.securityContext.fsGroup`, 3e9) },
  ...checkCases('health', 'livenessProbe'),
  ...checkCases('ready', 'readinessProbe'),
  ...checkCases('startup', 'startupProbe'),
  'health-start-period': { bad: '25h', compose: 'healthcheck.start_period' },
  'health-start-interval': { bad: '25h', compose: 'healthcheck.start_interval' },
  'ready-successes': {
    bad: '5000000000',
    ...inDeployment(`${container}.readinessProbe.successThreshold`, -1),
  },
  'endpoint-mode': { bad: 'none', compose: 'deploy.endpoint_mode' },
  'session-affinity': {
    bad: '25h',
    manifest: ['Service', 'spec.sessionAffinityConfig.clientIP.timeoutSeconds', 90_000],
  },
  'replicas-max-per-node': { bad: '100001', compose: 'deploy.placement.max_replicas_per_node' },
  priority: { bad: '-2000000000', ...inDeployment(`${pod}.priority`, -2e9) },
  'preemption-policy': { bad: 'all', ...inDeployment(`${pod}.preemptionPolicy`, 'All') },
  'max-unavailable': {
    bad: '100001',
    manifest: ['PodDisruptionBudget', 'spec.maxUnavailable', 100_001],
  },
  'on-volume-loss': { bad: 'panic' },
  'start-order': { bad: 'random', manifest: ['StatefulSet', 'spec.podManagementPolicy', 'Any'] },
  'restart-condition': {
    bad: 'often',
    compose: 'deploy.restart_policy.condition',
    ...inDeployment(`${pod}.restartPolicy`, 'Often'),
  },
  'restart-delay': { bad: long, compose: 'deploy.restart_policy.delay' },
  'restart-max-delay': { bad: long },
  'restart-max-attempts': { bad: '1000001', compose: 'deploy.restart_policy.max_attempts' },
  'restart-window': { bad: long, compose: 'deploy.restart_policy.window' },
  ...updateCases('update'),
  ...updateCases('rollback'),
  'update-parallelism': {
    bad: '100001',
    compose: 'deploy.update_config.parallelism',
    ...inDeployment('spec.strategy.rollingUpdate.maxSurge', 100_001),
  },
  'update-delay': {
    bad: long,
    compose: 'deploy.update_config.delay',
    ...inDeployment('spec.minReadySeconds', seconds),
  },
  'update-start-timeout': { bad: long, ...inDeployment('spec.progressDeadlineSeconds', -1) },
  'update-canary': { bad: '100001' },
  'update-canary-percent': { bad: '100' },
  'max-concurrent': { bad: '100001', ...inCronJob('jobTemplate.spec.parallelism', 100_001) },
  'backoff-limit': { bad: '1000001', ...inCronJob('jobTemplate.spec.backoffLimit', -1) },
  deadline: { bad: long, ...inCronJob('jobTemplate.spec.activeDeadlineSeconds', seconds) },
  ttl: { bad: long, manifest: ['Job', 'spec.ttlSecondsAfterFinished', seconds] },
  concurrency: { bad: 'queue', ...inCronJob('concurrencyPolicy', 'Queue') },
  'starting-deadline': { bad: long, ...inCronJob('startingDeadlineSeconds', seconds) },
  'completed-runs-kept': { bad: '101', ...inCronJob('successfulJobsHistoryLimit', -1) },
  'failed-runs-kept': { bad: '101', ...inCronJob('failedJobsHistoryLimit', -1) },
  autoscale: {
    bad: 'max=2,cpu=1,down-window=2h',
    manifest: [
      'HorizontalPodAutoscaler',
      'spec.behavior.scaleDown.stabilizationWindowSeconds',
      7_200,
    ],
  },
};

test('every setting with a range has a case, for each front end that has the setting', (t) => {
  for (const { name } of settings) {
    const { value, compose, kubernetes } = byFlag.get(name)?.row ?? {};
    if (value?.check === undefined) continue;
    t.truthy(cases[name], `add a case for ${name}`);
    if (compose !== undefined) t.truthy(cases[name]?.compose, `${name} in Compose`);
    if (kubernetes !== undefined) t.truthy(cases[name]?.manifest, `${name} in a manifest`);
  }
});

const stepsOf = (path: string): readonly (string | number)[] =>
  (path.match(/[^.[\]]+/g) ?? []).map((step) => (/^\d+$/.test(step) ? Number(step) : step));

/** The YAML of `base` with the value at `path`, and the line of that value. */
function withValue(base: object, path: string, value: unknown): readonly [string, number] {
  const document = parseDocument(stringify(base, { aliasDuplicateObjects: false }));
  document.setIn(stepsOf(path), value);
  const [text, lineCounter] = [String(document), new LineCounter()];
  const node = parseDocument(text, { lineCounter }).getIn(stepsOf(path), true) as Node;
  return [text, lineCounter.linePos(node.range?.[0] ?? 0).line];
}

/** Also of the check that managers run. */
async function composeError(text: string): Promise<string> {
  try {
    const read = await readFiles(text, { name: 'shop' });
    const options = { readFile: () => Promise.reject(new Error('no files')), warn: () => {} };
    const { spec } = await convertProject(read, options);
    try {
      checkStack(read.project, spec);
    } catch (error) {
      throw error instanceof UsageError ? read.errorWithLocation(error) : error;
    }
    return 'accepted';
  } catch (error) {
    return messageOf(error);
  }
}

function baseOf(kind: string, field: string): object {
  const probe = /\w+Probe/.exec(field)?.[0];
  const checks = probe === undefined ? {} : { [probe]: { tcpSocket: { port: 80 } } };
  const containers = [{ name: 'web', image: 'web:1', ...checks }];
  const job = { template: { spec: { restartPolicy: 'Never', containers } } };
  const selector = { app: 'web' };
  const specs: Readonly<Record<string, readonly [string, object]>> = {
    Job: ['batch/v1', job],
    CronJob: ['batch/v1', { schedule: '@daily', jobTemplate: { spec: job } }],
    Service: ['v1', { selector, ports: [{ port: 80 }], sessionAffinity: 'ClientIP' }],
    PodDisruptionBudget: ['policy/v1', { selector: { matchLabels: selector } }],
    HorizontalPodAutoscaler: [
      'autoscaling/v2',
      {
        scaleTargetRef: { kind: 'Deployment', name: 'web' },
        maxReplicas: 2,
        metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { averageValue: 1 } } }],
      },
    ],
  };
  const [apiVersion, spec] = specs[kind] ?? [];
  if (spec === undefined) return workload('web', { kind, pod: { containers } });
  return { ...object(kind, 'web', { spec }), apiVersion };
}

/** The error says what is wrong with the value, and names no flag. */
const advice = /^(?!.* --[a-z]).*\b(?:use|expected|did you mean)\b/;

for (const [name, { bad, compose, manifest }] of Object.entries(cases))
  test(`a bad value of ${name} is refused in the words of each front end`, async (t) => {
    const flags = { name: 'web', [optionKey(name)]: bad };
    const sources = { env: {}, readFile: () => '' };
    const { message } = t.throws(() => checkedServiceSpec(specFromFlags('a', [], flags, sources)));
    t.true(message.startsWith(`--${name} `), message);

    const attribute = `services.web.${compose ?? `x-tessera.${name}`}`;
    const [text, line] = withValue({ services: { web: { image: 'a' } } }, attribute, bad);
    const found = await composeError(text);
    const start = attribute.replace('x-tessera.', 'x-tessera(?:\\.|: )');
    t.regex(found, new RegExp(`^compose.yaml:${line}:\\d+: ${start}[: ]`));
    t.regex(found, advice);

    if (manifest === undefined) return;
    const [kind, field, value] = manifest;
    const [own, at] = withValue(baseOf(kind, field), field, value);
    const isWorkload = /Job|Set|Deployment/.test(kind);
    const refused = refusal(isWorkload ? own : `${own}---\n${yamlOf([workload('web')])}`);
    t.regex(refused, new RegExp(`^a.yaml:${at}:\\d+: `));
    t.true(refused.includes(`: ${kind}/web: ${field}: `), refused);
    t.regex(refused, advice);
  });

const file = (...lines: string[]): string =>
  ['services:', '  web:', '    image: a', ...lines, ''].join('\n');

const composeFaults: readonly (readonly [string, string, string])[] = [
  [
    'the attribute that the file uses',
    file('    mem_limit: 1m'),
    '4:16: services.web.mem_limit: 1MiB is too small: use at least 4MiB',
  ],
  [
    'another setting',
    file('    mem_limit: 8m', '    mem_reservation: 9m'),
    '5:22: services.web.mem_reservation: 9437184 exceeds mem_limit 8388608: lower it, or raise the limit',
  ],
  [
    'the service that shares a task',
    file('  side:', '    image: b', '    network_mode: service:web', '    user: a b'),
    '7:11: services.side.user: invalid user "a b": use uid, name, uid:gid or name:group',
  ],
  [
    'a container of pre_start',
    file('    pre_start:', '      - command: [a]', '      - user: a b'),
    '6:15: services.web.pre_start[1].user: invalid user "a b": use uid, name, uid:gid or name:group',
  ],
  [
    'the item of a list',
    file('    ports:', '      - 80:80', '      - 81:81/sctp'),
    '6:9: services.web.ports[1]: protocol sctp is not supported: use tcp or udp',
  ],
  [
    'a signal that does not exist',
    file('    stop_signal: SIGFOO'),
    '4:18: services.web.stop_signal: invalid stop_signal "SIGFOO": use a name such as SIGTERM',
  ],
  [
    'a capability that does not exist',
    file('    cap_add: [NET_ADMN]'),
    '4:14: services.web.cap_add: invalid cap_add "NET_ADMN": use a capability such as CAP_NET_ADMIN, or ALL',
  ],
  [
    'a field that x-tessera does not have',
    file('    x-tessera:', '      priority: 1', '      prioritx: 2'),
    "6:17: services.web.x-tessera: unknown field 'prioritx': did you mean 'priority'?",
  ],
];
for (const [title, text, expected] of composeFaults)
  test(`an error in a Compose file names ${title}`, async (t) => {
    t.is(await composeError(text), `compose.yaml:${expected}`);
  });

test('an error in a manifest names the container that has it', (t) => {
  const large = { name: 'b', image: 'b', resources: { limits: { cpu: 5_000 } } };
  t.regex(
    refusal([workload('web', { pod: { initContainers: [{ name: 'a', image: 'a' }, large] } })]),
    /Deployment\/web: spec.template.spec.initContainers\[1\].resources.limits.cpu: 5000 is out of/,
  );
});

test('a manifest is warned of memory in thousandths of a byte', (t) => {
  const containers = [{ name: 'a', image: 'a', resources: { limits: { memory: '128m' } } }];
  const { warnings } = convert([workload('web', { pod: { containers } })]);
  t.regex(warnings.join('\n'), /limits.memory: .*did you mean 128Mi/);
});

test('quoted values and commands keep their flags', (t) => {
  const text = `--user "--user" is the image's: see 'tsctl run --user a', or --users, or --user`;
  t.is(
    reworded(text, (flag) => (flag === 'user' ? 'User' : undefined)),
    `User "--user" is the image's: see 'tsctl run --user a', or --users, or User`,
  );
});

test("a manager's refusal of a deployment has the line, and exits with 1", async (t) => {
  const text = file('    deploy:', '      resources:', '        limits: {memory: 1m}');
  const checkout = await aCheckout(t, { 'compose.yaml': text });
  const { code, err } = await tsctl(await aManager(), [...detached, ...checkout]);
  t.regex(err, /compose.yaml:6:26: services.web.deploy.resources.limits.memory: 1MiB is too small/);
  t.is(code, 1);
});

test('a count above the limit of the cluster exits with 1, and what is no count with 2', async (t) => {
  const manager = await aManager();
  const create = ['service', 'create', '--detach', '--no-resolve-image', '--name', 'a'];
  const job = ['--mode', 'replicated-job', '--schedule', '@daily'];
  const names = `limit-pids reserve-pids fs-group restart-max-attempts backoff-limit
    completed-runs-kept failed-runs-kept`.split(/\s+/);
  for (const name of names) {
    const flags = [...create, ...(/backoff|runs/.test(name) ? job : []), `--${name}`];
    const above = await tsctl(manager, [...flags, cases[name]?.bad ?? '', 'a']);
    t.regex(above.err, new RegExp(`--${name} .* 0 to `));
    t.is(above.code, 1, name);
    t.is((await tsctl(manager, [...flags, 'many', 'a'])).code, 2, name);
  }
});

test('a refusal for the host permission has the line, and that of an older manager stays', async (t) => {
  const read = await readFiles(file('    privileged: true'), { name: 'shop' });
  const options = { readFile: () => Promise.reject(new Error('no files')), warn: () => {} };
  const { spec } = await convertProject(read, options);
  const field = 'spec.task.containers[0].is_privileged';
  const text = `service shop_web: ${field}: --privileged needs the host permission`;
  const older = new ClusterError('PERMISSION_DENIED', text, { details: { field } });
  t.is(locatedInProject(read, spec, older), older);
  const details = { field, object: 'service shop_web' };
  t.like(locatedInProject(read, spec, new ClusterError('PERMISSION_DENIED', text, { details })), {
    code: 'PERMISSION_DENIED',
    message: 'compose.yaml:4:17: services.web.privileged: needs the host permission',
  });
});

test('an error in a sidecar of a service file has the line of the sidecar', async (t) => {
  const text = 'name: web\nimage: a\nlimit-memory: 8m\nsidecars:\n- {image: b, limit-memory: 1m}\n';
  const [, path = ''] = await aCheckout(t, { 'compose.yaml': text });
  const args = ['service', 'create', '--no-resolve-image', '--from', path];
  t.regex((await tsctl(await aManager(), args)).err, /yaml:5:28: limit-memory 1MiB is too small/);
});
