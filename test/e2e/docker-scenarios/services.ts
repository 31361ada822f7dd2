/** What is read back of services and their tasks. */
import { at, filters, lean, omit, pick } from '#test/_support/docker-scenarios/fields';
import type {
  Observations,
  ScenarioRun,
  Scenarios,
} from '#test/_support/docker-scenarios/scenario';
import { poll } from '#test/_support/poll';

const inspect = (s: ScenarioRun, query = ''): Promise<Observations> =>
  s.api(`GET /services/${s.name}${query}`);

async function seeSpec(s: ScenarioRun): Promise<void> {
  s.see('spec', at(await inspect(s), 'Spec'));
  s.see('with defaults', at(await inspect(s, '?insertDefaults=true'), 'Spec'));
}

const create = (s: ScenarioRun, line: string): Promise<string> =>
  s.docker(
    ...`service create -d --no-resolve-image --name NAME ${line}`
      .replaceAll('NAME', s.name)
      .split(' '),
  );

const created = (line: string) => ({
  async run(s: ScenarioRun) {
    await create(s, `--replicas 0 ${line}`);
    await seeSpec(s);
  },
});

const ContainerSpec = { Image: 'box:1' };
const Mode = { Replicated: { Replicas: 0 } };

const posted = (spec: object) => ({
  async run(s: ScenarioRun) {
    await s.api('POST /services/create', { Name: s.name, Mode, EndpointSpec: {}, ...spec });
    await seeSpec(s);
  },
});

const update = (s: ScenarioRun, change: (spec: Observations) => object): Promise<unknown> =>
  poll('no other write comes in between', async () => {
    const { Version, Spec } = await inspect(s);
    const line = `POST /services/${s.name}/update?version=${String(at(Version, 'Index'))}`;
    const answer = await s.tryApi(line, change(Spec as Observations));
    return !answer.text.includes('out of sequence') && lean(pick(answer, 'status body'));
  });

const taskIn = (s: ScenarioRun, state: string): Promise<Observations> =>
  poll(`a task is ${state}`, async () => {
    const tasks = await s.api<Observations[]>(`GET /tasks?${filters({ service: [s.name] })}`);
    return tasks.find((one) => at(one, 'Status.State') === state);
  });

export const scenarios: Scenarios = {
  'the defaults of the CLI': created('box:1'),
  'the defaults of the API': posted({ TaskTemplate: { ContainerSpec } }),
  'a service without an endpoint': {
    async run(s) {
      await s.api('POST /services/create', { Name: s.name, Mode, TaskTemplate: { ContainerSpec } });
      s.see('endpoint', at(await inspect(s), 'Spec.EndpointSpec'));
    },
    differs: { endpoint: { Mode: 'vip' } },
  },
  'empty objects get their defaults': posted({
    TaskTemplate: {
      ContainerSpec: { ...ContainerSpec, DNSConfig: {}, Healthcheck: {}, Privileges: {} },
      ...{ RestartPolicy: {}, Resources: { Limits: {} }, Placement: {}, LogDriver: {} },
    },
    ...{ UpdateConfig: {}, RollbackConfig: {}, EndpointSpec: {} },
  }),
  'partial objects get their defaults': posted({
    TaskTemplate: {
      ContainerSpec: {
        ...{ ...ContainerSpec, StopGracePeriod: 0, Isolation: '' },
        Mounts: [
          { Source: '/tmp', Target: '/a', BindOptions: {} },
          { Type: 'volume', Target: '/b', VolumeOptions: {}, Consistency: 'cached' },
        ],
      },
      RestartPolicy: { Condition: '', Delay: 5e9, Window: 0 },
    },
    UpdateConfig: { Monitor: 5e9, Order: '' },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 18_095 }] },
  }),
  'the settings of a container': created(
    '-e A=b --container-label c=d -l e=f -u app -w /tmp --hostname h --group 5 --host a:192.0.2.1 --dns 192.0.2.2 --init -t --read-only --stop-signal INT --stop-grace-period 3s --cap-add NET_ADMIN --cap-drop CHOWN --sysctl net.core.somaxconn=99 --ulimit nofile=1:2 --health-cmd true --health-retries 2 --entrypoint env box:1 true',
  ),
  'the settings of scheduling and updates': created(
    '--limit-cpu 0.5 --limit-memory 64m --limit-pids 9 --reserve-memory 8m --constraint node.role==manager --placement-pref spread=node.labels.zone --replicas-max-per-node 2 --restart-condition on-failure --restart-max-attempts 3 --update-order start-first --update-delay 1s --rollback-parallelism 2 --log-driver json-file box:1',
  ),
  mounts: created(
    '--mount type=volume,src=NAME,dst=/v,volume-label=a=b --mount type=bind,src=/tmp,dst=/b,ro --mount type=tmpfs,dst=/t,tmpfs-size=1m box:1',
  ),
  'secrets, configs and networks': {
    async run(s) {
      await s.write('file', 'text');
      for (const kind of ['secret', 'config']) await s.docker(kind, 'create', s.name, 'file');
      await s.docker('network', 'create', '-d', 'overlay', s.name);
      await create(
        s,
        '--replicas 0 --secret NAME --config src=NAME,target=/c,mode=0400 --network name=NAME,alias=a --endpoint-mode dnsrr box:1',
      );
      await seeSpec(s);
    },
  },
  'published ports': {
    async run(s) {
      await create(
        s,
        '--replicas 0 -p 18094:80 -p mode=host,target=53,published=18093,protocol=udp box:1',
      );
      const endpoint = await poll('it has ports', async () => {
        const now = at(await inspect(s), 'Endpoint');
        return at(now, 'Ports.1') !== undefined && now;
      });
      s.see('endpoint', omit(endpoint, 'VirtualIPs'));
    },
  },
  'an update with a field that Docker does not have': {
    async run(s) {
      await create(s, '--replicas 0 box:1');
      s.see('answer', await update(s, (spec) => ({ ...spec, registryId: 1, Labels: { a: 'b' } })));
      s.see('labels', pick(await inspect(s), 'Spec.Labels Spec.registryId PreviousSpec.Labels'));
    },
  },
  'an update with empty objects': {
    async run(s) {
      await create(s, '--replicas 0 --restart-condition none --update-delay 1s box:1');
      const TaskTemplate = { ContainerSpec, RestartPolicy: {} };
      await update(s, () => ({
        Name: s.name,
        Mode,
        TaskTemplate,
        UpdateConfig: {},
        EndpointSpec: {},
      }));
      await seeSpec(s);
    },
  },
  'a list has the previous spec and the counts': {
    async run(s) {
      await create(s, '--replicas 0 box:1');
      await s.docker('service', 'update', '-d', '--label-add', 'a=b', s.name);
      const [one] = await s.api<unknown[]>(
        `GET /services?status=true&${filters({ name: [s.name] })}`,
      );
      s.see('list', pick(one, 'Spec.Labels ServiceStatus UpdateStatus'));
      s.see('previous', at(one, 'PreviousSpec.Labels'));
    },
    differs: { previous: null },
  },
  'a running task and its container': {
    async run(s) {
      await create(s, '--container-label a=b -e FROM=flag configured:1');
      const task = await taskIn(s, 'running');
      s.see('task', omit(task, 'Version Status Spec Volumes'));
      s.see('spec', pick(at(task, 'Spec.ContainerSpec'), 'Image Labels Env Args Isolation'));
      s.see('status', omit(task['Status'], 'ContainerStatus'));
      const id = String(at(task, 'Status.ContainerStatus.ContainerID'));
      const container = await s.api(`GET /containers/${id}/json`);
      s.see(
        'container',
        pick(container, 'Name Path Args Config.Labels Config.User Config.Cmd Config.Entrypoint'),
      );
      s.see('variables', (at(container, 'Config.Env') as string[]).toSorted());
    },
  },
  'a failed task': {
    async run(s) {
      await create(s, '--restart-condition none box:1 false');
      const task = await taskIn(s, 'failed');
      s.see('status', pick(task['Status'], 'Err ContainerStatus'));
    },
  },
  'a job that is complete': {
    async run(s) {
      await create(s, '--mode replicated-job box:1 true');
      s.see(
        'task',
        pick(await taskIn(s, 'complete'), 'Slot DesiredState Status.Message Status.Err'),
      );
      await seeSpec(s);
    },
  },
  'the services of a stack': {
    async run(s) {
      const web = { image: 'box:1', environment: { A: 'b' }, deploy: { replicas: 0 } };
      await s.write('compose.yaml', { services: { web } });
      await s.docker('stack', 'deploy', '--resolve-image', 'never', '-c', 'compose.yaml', s.name);
      s.see('spec', at(await s.api(`GET /services/${s.name}_web`), 'Spec'));
      s.see(
        'services',
        await s.docker(
          'stack',
          'services',
          s.name,
          '--format',
          '{{.Name}} {{.Replicas}} {{.Image}}',
        ),
      );
    },
  },
};
