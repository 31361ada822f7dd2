/** What is read back of containers. */
import { at, filters, lean, omit, pick } from '#test/_support/docker-scenarios/fields';
import type {
  Observations,
  ScenarioRun,
  Scenarios,
} from '#test/_support/docker-scenarios/scenario';
import { poll } from '#test/_support/poll';

const inspect = (s: ScenarioRun): Promise<Observations> => s.api(`GET /containers/${s.name}/json`);

const listed = async (s: ScenarioRun): Promise<unknown> =>
  at(await s.api(`GET /containers/json?all=1&${filters({ name: [s.name] })}`), '0');

/** The order of variables, binds and mounts has no meaning, nor has where a node keeps a volume. */
function seeSettings(s: ScenarioRun, container: Observations): void {
  const Env = (at(container, 'Config.Env') as string[] | null)?.toSorted();
  const Binds = (at(container, 'HostConfig.Binds') as string[] | null)?.toSorted() ?? null;
  const mounts = (container['Mounts'] as Observations[])
    .map((one) => (one['Type'] === 'volume' ? omit(one, 'Source') : one))
    .toSorted((a, b) => String(a['Destination']).localeCompare(String(b['Destination'])));
  s.see('command', pick(container, 'Path Args'));
  s.see('Config', { ...(container['Config'] as object), Env });
  s.see(
    'HostConfig',
    lean({
      ...omit(container['HostConfig'], 'MaskedPaths ReadonlyPaths CgroupnsMode Runtime'),
      Binds,
    }),
  );
  s.see('Mounts', mounts);
}

/** `line`: the arguments of `docker create`, in which NAME is the scenario's. */
const created = (line: string) => ({
  async run(s: ScenarioRun) {
    await s.docker('create', '--name', s.name, ...line.replaceAll('NAME', s.name).split(' '));
    seeSettings(s, await inspect(s));
  },
});

const posted = (body: object) => ({
  async run(s: ScenarioRun) {
    await s.api(`POST /containers/create?name=${s.name}`, body);
    seeSettings(s, await inspect(s));
  },
});

const started = (s: ScenarioRun, line: string): Promise<string> =>
  s.docker('run', '-d', '--name', s.name, ...line.replaceAll('NAME', s.name).split(' '));

export const scenarios: Scenarios = {
  'the defaults of the CLI': created('box:1'),
  'the defaults of the API': posted({ Image: 'box:1' }),
  'the settings of the image': created('configured:1'),
  'settings that replace those of the image': created(
    '-e FROM=flag -l from=flag -u 0:0 -w /tmp --stop-signal INT --stop-timeout 0 --expose 81 configured:1 true',
  ),
  'an entrypoint drops the command of the image': created('--entrypoint true configured:1'),
  'an empty entrypoint': created('--entrypoint= configured:1 echo a'),
  'binds and tmpfs': created(
    '-v NAME:/data:rw -v NAME-b:/b -v /tmp:/host:ro,z --tmpfs /scratch --tmpfs /small:size=1m --shm-size 8m box:1',
  ),
  mounts: created(
    '--mount type=volume,src=NAME,dst=/v,volume-nocopy,volume-label=a=b --mount type=bind,src=/tmp,dst=/b,ro,bind-propagation=rprivate --mount type=tmpfs,dst=/t,tmpfs-size=1m box:1',
  ),
  'published and exposed ports': created(
    '--expose 81 --expose 53/udp -p 0.0.0.0:18099:80 -p 127.0.0.1:18098:80 -p 82 -p 18097:83/udp box:1',
  ),
  limits: created(
    '-m 64m --memory-reservation 32m --cpus 0.5 --pids-limit 50 --ulimit nofile=100:200 --oom-score-adj 5 box:1',
  ),
  security: created(
    '--cap-add net_admin --cap-drop CAP_CHOWN --security-opt no-new-privileges --security-opt seccomp=unconfined --read-only --init --group-add 5 --device /dev/null:/dev/other:r --sysctl net.core.somaxconn=99 box:1',
  ),
  'names and logs': created(
    '-h inside --dns 192.0.2.1 --dns-search example.test --dns-option ndots:2 --add-host a=192.0.2.2 --add-host b:192.0.2.3 --log-driver local --log-opt max-size=1m -it --rm box:1',
  ),
  'a health check': created('--health-cmd true --health-interval 2s --health-retries 2 box:1'),
  'zero values that a client has spelled out': posted({
    ...{ Image: 'box:1', Cmd: 'true', Env: [], Labels: {}, AttachStdout: true, OpenStdin: false },
    HostConfig: {
      ...{ Init: false, Binds: [], CapAdd: [], NetworkMode: 'default', PidsLimit: -1 },
      ...{ RestartPolicy: { Name: '' }, PortBindings: {}, MemorySwappiness: -1 },
    },
  }),
  'capabilities keep their spelling': posted({
    Image: 'box:1',
    HostConfig: { CapAdd: ['net_admin'], CapDrop: ['CHOWN'] },
  }),
  'a copy from what was read back': {
    async run(s) {
      await started(s, '-e A=b -m 64m -v NAME:/data --tmpfs /scratch -p 80 configured:1');
      const { Config, HostConfig, NetworkSettings } = await inspect(s);
      await s.docker('rm', '-f', s.name);
      const NetworkingConfig = {
        EndpointsConfig: { bridge: omit(at(NetworkSettings, 'Networks.bridge'), 'MacAddress') },
      };
      const body = { ...omit(Config, 'Hostname'), HostConfig, NetworkingConfig };
      await s.api(`POST /containers/create?name=${s.name}`, body);
      seeSettings(s, await inspect(s));
      await s.docker('start', s.name);
    },
  },
  'fields that Docker does not have are ignored': posted({
    ...{ Image: 'box:1', Name: 'other', Detach: true },
    HostConfig: { Portainer: { id: 1 } },
  }),

  'the states of a container': {
    async run(s) {
      const see = async (label: string): Promise<void> => {
        const container = await inspect(s);
        s.see(label, { ...omit(container['State'], 'Pid'), ...pick(container, 'RestartCount') });
        s.see(`${label} has a process`, at(container, 'State.Pid') !== 0);
        s.see(`${label} in the list`, pick(await listed(s), 'State Names Image Command Ports'));
      };
      await s.docker('create', '--name', s.name, 'box:1', 'sh', '-c', 'sleep 1000');
      await see('created');
      await s.docker('start', s.name);
      await see('running');
      await s.docker('kill', s.name);
      await s.docker('wait', s.name);
      await see('killed');
    },
  },
  'an ended container has its exit code and its output': {
    async run(s) {
      const args = ['run', '--name', s.name, 'box:1', 'sh', '-c', 'echo out; exit 3'];
      const { code, stdout } = await s.tryDocker(args);
      s.see('run', { code, stdout });
      s.see('state', pick(await inspect(s), 'State.Status State.ExitCode'));
    },
  },
  'the IDs and the host name of a container': {
    async run(s) {
      const id = await started(s, 'box:1 sleep 1000');
      const [container, image] = [await inspect(s), await s.api('GET /images/box:1/json')];
      s.see('id', [id, container['Id'] === id, at(await listed(s), 'Id') === id]);
      s.see('image', [
        container['Image'] === image['Id'],
        at(await listed(s), 'ImageID') === image['Id'],
      ]);
      const hostname = await s.docker('exec', s.name, 'hostname');
      s.see('host name', [
        hostname === id.slice(0, 12),
        hostname === at(container, 'Config.Hostname'),
      ]);
    },
  },
  'a container of an image that is given by its ID': {
    async run(s) {
      const { Id } = await s.api<{ Id: string }>('GET /images/box:2/json');
      s.see('output', await s.docker('run', '--name', s.name, Id, 'sh', '-c', 'echo $VERSION'));
      const container = await inspect(s);
      s.see('image', [container['Image'] === Id, at(container, 'Config.Image') === Id]);
    },
  },
  'the ports of a running container': {
    async run(s) {
      await started(s, '--expose 81 -p 127.0.0.1:18096:80 configured:1');
      s.see('inspect', at(await inspect(s), 'NetworkSettings.Ports'));
      s.see('port', await s.docker('port', s.name));
      const ports = ['ps', '--filter', `name=${s.name}`, '--format', '{{.Ports}}'];
      s.see('ps', await s.docker(...ports));
      s.see('by its exposed port', await s.docker(...ports, '--filter', 'expose=81'));
    },
  },
  'the list has the command and the labels of the image': {
    async run(s) {
      await started(s, '-l from=flag configured:1');
      s.see('list', pick(await listed(s), 'Command Labels HostConfig'));
      const ps = ['ps', '--filter', `name=${s.name}`, '--format', '{{.Names}}'];
      s.see('by label', await s.docker(...ps, '--filter', 'label=kept=image'));
    },
  },
  'a container on a network': {
    async run(s) {
      const network = await s.docker(
        'network',
        'create',
        '-d',
        'overlay',
        '--attachable',
        '--subnet',
        '10.201.0.0/24',
        s.name,
      );
      const id = await started(s, '--network NAME --network-alias other box:1 sleep 1000');
      const container = await inspect(s);
      const endpoint = at(container, `NetworkSettings.Networks.${s.name}`);
      s.see('mode', at(container, 'HostConfig.NetworkMode'));
      s.see('endpoint', pick(endpoint, 'Aliases DNSNames Links DriverOpts IPPrefixLen GwPriority'));
      s.see('network', at(endpoint, 'NetworkID') === network);
      const member = at(await s.api(`GET /networks/${s.name}`), `Containers.${id}`);
      s.see('member', pick(member, 'Name EndpointID'));
      s.see('address', at(member, 'IPv4Address') === `${String(at(endpoint, 'IPAddress'))}/24`);
    },
  },
  'a container on the default network': {
    async run(s) {
      const id = await started(s, 'box:1 sleep 1000');
      const settings = at(await inspect(s), 'NetworkSettings');
      s.see('fields', Object.keys(settings ?? {}).toSorted());
      s.see('endpoint', Object.keys(at(settings, 'Networks.bridge') ?? {}).toSorted());
      s.see('aliases', pick(at(settings, 'Networks.bridge'), 'Aliases DNSNames IPAMConfig'));
      const address = String(at(settings, 'Networks.bridge.IPAddress'));
      s.see(
        'address',
        (await s.docker('exec', s.name, 'ip', '-o', 'addr')).includes(` ${address}/`),
      );
      s.see('member', at(await s.api('GET /networks/bridge'), `Containers.${id}.Name`));
    },
  },
  'the fields of an inspected container': {
    async run(s) {
      await started(s, 'box:1 sleep 1000');
      s.see('inspect', Object.keys(await inspect(s)).toSorted());
      s.see('list', Object.keys((await listed(s)) ?? {}).toSorted());
    },
  },
  'the health of a container': {
    async run(s) {
      await started(s, '--health-cmd true --health-interval 200ms box:1 sleep 1000');
      const health = await poll('it is healthy', async () => {
        const now = at(await inspect(s), 'State.Health');
        return at(now, 'Status') === 'healthy' && now;
      });
      s.see('health', pick(health, 'Status FailingStreak'));
      s.see('list', String(at(await listed(s), 'Status')).replace(/^Up .* \(/, '('));
    },
  },
};
