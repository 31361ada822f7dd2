/** What is read back of networks, volumes, secrets, configs and images. */
import { at, filters, lean, omit, pick } from '#test/_support/docker-scenarios/fields';
import type { ScenarioRun, Scenarios } from '#test/_support/docker-scenarios/scenario';
import { poll } from '#test/_support/poll';

const vni = 'com.docker.network.driver.overlay.vxlanid_list';

/** Swarm allocates a network after it has answered. */
const network = (body: object) => ({
  async run(s: ScenarioRun) {
    await s.api('POST /networks/create', { Name: s.name, Driver: 'overlay', ...body });
    const shown = await poll('it is allocated', async () => {
      const now = await s.api(`GET /networks/${s.name}`);
      return JSON.stringify(now).includes(vni) && now;
    });
    s.see('network', lean(omit(shown, 'Options')));
    s.see('options', omit(shown['Options'], vni));
  },
});

const file = (kind: string) => ({
  async run(s: ScenarioRun) {
    const body = { Name: s.name, Data: btoa('text'), Portainer: { id: 1 } };
    s.see('created', await s.api(`POST /${kind}s/create`, body));
    s.see('inspected', omit(await s.api(`GET /${kind}s/${s.name}`), 'Version'));
    const [listed] = await s.api<unknown[]>(`GET /${kind}s?${filters({ name: [s.name] })}`);
    s.see('listed', omit(at(listed, 'Spec'), 'Data'));
    s.see('listed data', at(listed, 'Spec.Data'));
    s.see('again', (await s.tryApi(`POST /${kind}s/create`, body)).status);
  },
});

export const scenarios: Scenarios = {
  'an overlay network': network({ IPAM: { Config: [{ Subnet: '10.202.0.0/24' }] } }),
  'an overlay network with all settings': network({
    ...{ Internal: true, Attachable: true, Labels: { a: 'b' }, Unknown: 1 },
    IPAM: {
      Driver: 'default',
      Config: [{ Subnet: '10.203.0.0/24', IPRange: '10.203.0.128/25', Gateway: '10.203.0.9' }],
    },
    Options: { 'com.docker.network.driver.mtu': '1300' },
  }),
  'a bridge network': {
    async run(s) {
      await s.docker(
        'network',
        'create',
        '--subnet',
        '10.204.0.0/24',
        '--gateway',
        '10.204.0.1',
        '--label',
        'a=b',
        s.name,
      );
      const shown = await s.api(`GET /networks/${s.name}`);
      s.see('network', lean(omit(shown, 'Id Scope')));
      s.see('scope', pick(shown, 'Id Scope'));
    },
    differs: { scope: { Id: 'ID25', Scope: 'swarm' } },
  },
  'the networks of a node': {
    async run(s) {
      for (const name of ['host', 'none'])
        s.see(name, lean(omit(await s.api(`GET /networks/${name}`), 'Id Created Containers')));
    },
  },
  'a volume': {
    async run(s) {
      const body = { Name: s.name, Labels: { a: 'b' }, Unknown: 1 };
      s.see('created', lean(omit(await s.api('POST /volumes/create', body), 'Mountpoint Scope')));
      const shown = await s.api(`GET /volumes/${s.name}`);
      s.see('inspected', lean(omit(shown, 'Mountpoint Scope')));
      s.see('scope', shown['Scope']);
      await s.docker('volume', 'create', `${s.name}-plain`);
      s.see('plain', lean(pick(await s.api(`GET /volumes/${s.name}-plain`), 'Labels Options')));
    },
    differs: { scope: 'global' },
  },
  'a secret': file('secret'),
  'a config': { ...file('config'), differs: { 'listed data': null } },
  'an image': {
    async run(s) {
      const image = await s.api('GET /images/configured:1/json');
      s.see('inspected', pick(image, 'RepoTags Os'));
      s.see('Config', omit(image['Config'], 'OnBuild Volumes'));
    },
  },
  'what does not exist': {
    async run(s) {
      const paths = [
        'containers/*/json',
        'images/*:1/json',
        'networks/*',
        'services/*',
        'tasks/*',
        'secrets/*',
        'configs/*',
        'nodes/*',
      ];
      for (const path of paths)
        s.see(path, pick(await s.tryApi(`GET /${path.replace('*', s.name)}`), 'status body'));
      s.see('volume', (await s.tryApi(`GET /volumes/${s.name}`)).status);
    },
  },
  'disk usage': {
    async run(s) {
      await s.docker('volume', 'create', s.name);
      await s.docker('run', '--name', s.name, '-v', `${s.name}:/v`, 'box:2', 'true');
      const usage = await s.api<Record<string, unknown[]>>('GET /system/df');
      const own = (kind: string, name: string): unknown =>
        usage[kind]?.find((one) => JSON.stringify(one).includes(name));
      s.see('kinds', Object.keys(usage).toSorted());
      s.see('image', pick(own('Images', 'box:2'), 'RepoTags Containers'));
      s.see('container', pick(own('Containers', s.name), 'Names State'));
      s.see('volume', pick(own('Volumes', s.name), 'Name UsageData.RefCount'));
      s.see(
        'only volumes',
        pick(await s.api('GET /system/df?type=volume'), 'Images Containers LayersSize'),
      );
      s.see('unknown type', pick(await s.tryApi('GET /system/df?type=x'), 'status body'));
      s.see('table', await s.docker('system', 'df', '--format', '{{.Type}}'));
      s.see('details', (await s.docker('system', 'df', '-v')).includes(s.name));
    },
    isAlone: true,
  },
};
