/** Compose services that become tasks with several containers. */
import test from 'ava';
import { Service, ServiceSpec, Task } from '#proto';
import { changedSpec } from '#cli/service/flag-spec';
import { serviceRow } from '#cli/service/service-list';
import { taskRow } from '#cli/service/task-list';
import type { ComposeService } from '#spec/compose/model';
import { aProject, aService, convert, one, started } from '#test/_support/compose-project';

test("a service that shares another's network is a container in its tasks", (t) => {
  const vpn = aService({ image: 'gluetun', depends_on: { dns: started } });
  const torrent = aService({
    image: 'torrent',
    network_mode: 'service:vpn',
    depends_on: { vpn: started },
  });
  const ui = aService({ depends_on: { torrent: started } });
  const { services } = convert(aProject({ dns: aService(), vpn, torrent, ui })).spec;
  const ofVpn = services[1];
  t.deepEqual(
    services.map(({ name }) => name),
    ['shop_dns', 'shop_vpn', 'shop_ui'],
  );
  t.deepEqual(
    ofVpn?.task?.containers.map(({ name, image }) => [name, image]),
    [
      ['main', 'gluetun'],
      ['torrent', 'torrent'],
    ],
  );
  t.deepEqual(
    services.map(({ dependsOn }) => dependsOn.map(({ service }) => service)),
    [[], ['shop_dns'], ['shop_vpn']],
  );
  const waiting = { ...torrent, depends_on: { vpn: { ...started, condition: 'service_healthy' } } };
  const [first] = convert(aProject({ vpn: aService(), torrent: waiting as ComposeService })).spec
    .services;
  t.like(first?.task?.initContainers[0], { name: 'vpn', isSidecar: true });
  t.is(first?.task?.containers[0]?.name, 'torrent');
  t.throws(() => convert(aProject({ torrent })), { message: /: no such service/ });
});

test('lists and service update refer to the main container, even if others wait for it', (t) => {
  const torrent = aService({
    image: 'torrent',
    network_mode: 'service:vpn',
    depends_on: { vpn: { condition: 'service_healthy', required: true } },
  });
  const [spec] = convert(aProject({ vpn: aService({ image: 'vpn:1' }), torrent })).spec.services;
  t.is(spec?.task?.containers[0]?.image, 'torrent');
  t.true(serviceRow(Service.create({ spec }), undefined, true).includes('vpn:1'));
  const task = Task.create({ serviceName: 'shop_vpn', slot: 1, spec: spec?.task });
  const context = { nowMs: 0, isTruncated: true, nodeName: String };
  t.true(taskRow(task, false, context).includes('vpn:1'));
  const updated = changedSpec(spec ?? ServiceSpec.create(), { image: 'vpn:2' }, {});
  t.is(updated.task?.initContainers[0]?.image, 'vpn:2');
  t.is(updated.task?.containers[0]?.image, 'torrent');
});

test("pre_start passes arguments to the service's image or to another one", (t) => {
  const pre_start = [
    { command: ['migrate'], environment: { STEP: '1' } },
    { command: ['-R', '5', '/data'], image: 'chown:1' },
  ];
  const { task } = one({ environment: { A: 'b', NONE: null }, user: 'app', pre_start });
  t.like(task?.initContainers[0], { image: 'app:1', command: [], args: ['migrate'], user: '' });
  t.deepEqual(task?.initContainers[0]?.env, ['A=b', 'STEP=1']);
  t.like(task?.initContainers[1], { image: 'chown:1', args: ['-R', '5', '/data'], user: '' });
});
