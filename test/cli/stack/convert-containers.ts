/** Converts the variables, checks and limits of single containers in Compose projects. */
import test from 'ava';
import { stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { ComposeProject, ComposeService } from '#spec/compose/model';

const aService = (init: Partial<ComposeService> = {}): ComposeService => ({
  image: 'app:1',
  command: null,
  entrypoint: null,
  networks: { default: null },
  ...init,
});

const aProject = (
  services: ComposeProject['services'],
  init: Partial<ComposeProject> = {},
): ComposeProject => ({
  name: 'shop',
  services,
  networks: { default: { name: 'shop_default', ipam: {} } },
  ...init,
});

const convert = (project: ComposeProject) =>
  stackSpecOf(project, { files: new Map(), env: new Map(), isLocal: () => false });

test("a service in another one's network keeps its own limits and checks", (t) => {
  const torrent = aService({
    network_mode: 'service:vpn',
    mem_limit: String(32 << 20),
    'x-tessera': { 'startup-tcp': 80 },
  });
  const { task } = convert(aProject({ vpn: aService(), torrent })).spec.services[0] ?? {};
  t.is(task?.resources, undefined);
  t.like(task?.containers[1], {
    resources: { limits: { memoryBytes: 32 << 20 } },
    startup: { test: { tcpPort: 80 } },
  });
});

test('a secret can be a variable, which pre_start expands too', (t) => {
  const withSecret = (extension: unknown) => {
    const web = aService({
      secrets: [{ source: 'db', target: '/run/secrets/db', 'x-tessera': extension }],
      pre_start: [{ command: ['migrate'] }],
      'x-tessera': { 'expand-env': true },
    });
    return convert(aProject({ web }, { secrets: { db: { name: 'db', external: true } } })).spec;
  };
  t.like(withSecret({ env: 'A' }).services[0]?.task?.initContainers[0], {
    secrets: [{ source: 'db', env: 'A', target: '' }],
    expandsVariables: true,
  });
  t.throws(() => withSecret({ evn: 'A' }), {
    message: /secrets\[0\].x-tessera: use \{env: NAME\}/,
  });
});
