/** Flags of `service update` that add and remove list entries. */
import test from 'ava';
import { NodeSpec, Service, ServiceSpec, Taint, TaintEffect } from '#proto';
import { UsageError } from '#lib';
import { nodeChange } from '#cli/commands/node/update';
import { serviceRow } from '#cli/service/service-list';
import { changedSpec, specFromFlags } from '#cli/service/flag-spec';
import { lists } from '#spec/service/settings/lists';
import { optionKey } from '#spec/service/settings/settings';

type Flags = Readonly<Record<string, unknown>>;

const create = (flags: Flags): ServiceSpec =>
  specFromFlags('web:1', [], { name: 'web', ...flags }, { env: {}, readFile: () => '' });
const ports = (spec: ServiceSpec): readonly string[] =>
  (spec.endpoint?.ports ?? []).map((port) => `${port.publishedPort}:${port.targetPort}`);

test('one target port can be published twice', (t) => {
  const before = create({ publish: ['8080:80'] });
  const both = changedSpec(before, { publishAdd: ['8081:80'] }, {});
  t.deepEqual(ports(both), ['8080:80', '8081:80']);
  t.deepEqual(ports(changedSpec(both, { publishAdd: ['8081:80'] }, {})), ports(both));
  t.deepEqual(ports(changedSpec(both, { publishRm: ['80'] }, {})), [], 'all of the target');
  t.deepEqual(ports(changedSpec(both, { publishRm: ['8080:80'] }, {})), ['8081:80']);
  const long = { publishRm: ['published=8081,target=80'] };
  t.deepEqual(ports(changedSpec(both, long, {})), ['8080:80']);
  const moved = { publishRm: ['8080:80'], publishAdd: ['8080:90'] };
  t.deepEqual(ports(changedSpec(both, moved, {})), ['8081:80', '8080:90']);
});

/** Two values of each flag. */
const values: Readonly<Record<string, readonly [string, string]>> = {
  '--label': ['a=1', 'b=2'],
  '--env': ['A=1', 'B=2'],
  '--container-label': ['a=1', 'b=2'],
  '--group': ['audio', 'video'],
  '--cap-add': ['NET_ADMIN', 'SYS_TIME'],
  '--cap-drop': ['NET_RAW', 'CHOWN'],
  '--sysctl': ['net.a=1', 'net.b=2'],
  '--mount': ['type=volume,src=a,dst=/a', 'type=volume,src=b,dst=/b'],
  '--secret': ['password', 'source=key,target=tls.key,mode=0400'],
  '--config': ['motd', 'source=app,target=/etc/app.yaml'],
  '--publish': ['8080:80', 'mode=host,published=53,target=53,protocol=udp,ip=127.0.0.1'],
  '--route': ['a.test=80', 'http://b.test/api=81,sticky'],
  '--network': ['front', 'name=back,alias=x'],
  '--port-map': ['80:8080', 'dns=53:5353/udp'],
  '--dns-name': ['www', 'name=peers,type=headless,task-prefix=web'],
  '--allow-from': ['shop', 'cart'],
  '--dns': ['10.0.0.1', '10.0.0.2'],
  '--dns-search': ['a.lan', 'b.lan'],
  '--dns-option': ['ndots:2', 'rotate'],
  '--host': ['a:10.0.0.1', 'b:10.0.0.2'],
  '--generic-resource': ['gpu=1', 'fpga=2'],
  '--ulimit': ['nofile=1024', 'core=-1'],
  '--device': ['/dev/fuse', '/dev/sda:/dev/disk:r'],
  '--security-opt': ['no-new-privileges', 'seccomp=unconfined'],
  '--constraint': ['node.labels.zone==a', 'node.role==worker'],
  '--placement-pref': ['spread=node.labels.zone', 'spread=node.labels.rack'],
  '--health-header': ['Host: a', 'X-Key: b'],
  '--ready-header': ['Host: a', 'X-Key: b'],
  '--startup-header': ['Host: a', 'X-Key: b'],
  '--node-selector': ['disk=ssd', 'zone=a'],
  '--node-affinity': ['zone in (a,b),disk!=hdd', '50:gpus>2'],
  '--toleration': ['disk=slow:NoExecute', '*'],
  '--affinity': ['db@node.labels.zone', '50:app=web@zone'],
  '--anti-affinity': ['self@node.hostname', '7:cache@rack'],
  '--autoscale-schedule': ['start=0 8 * * *,end=0 9 * * *,min=2', 'start=@daily,end=@hourly,min=3'],
  '--spread': ['node.labels.zone:2', 'rack:soft'],
};

for (const list of lists) {
  const flag = `--${list.name}`;
  test(`${flag}-rm removes the entries that its error lists, and rejects missing ones`, (t) => {
    const [one = '', other = ''] = values[flag] ?? [];
    t.not(one, '', 'this test has values for the flag');
    const rm = (spec: ServiceSpec, text: string): ServiceSpec =>
      changedSpec(spec, { [optionKey(`${list.name}-rm`)]: [text] }, {});
    const full = create({
      healthHttp: '80/',
      readyHttp: '80/',
      startupHttp: '80/',
      autoscale: 'max=3',
      [optionKey(list.name)]: [one, other],
    });
    const keys = list.keys(full);
    t.is(keys.length, 2);
    const [first = '', second = ''] = keys;
    const rest = rm(full, first);
    t.deepEqual(list.keys(rest), [second]);
    const missing = {
      code: 'NOT_FOUND',
      message: new RegExp(`^${flag}-rm '.*' not found in service web`),
    };
    t.true(t.throws(() => rm(rest, first), missing)?.message.endsWith(`: it has ${second}`));
    t.true(t.throws(() => rm(rm(rest, second), first), missing)?.message.endsWith(': it has none'));
  });
}

test('an invalid port for -rm is a usage error', (t) => {
  const before = create({ publish: ['8080:80'] });
  t.throws(() => changedSpec(before, { publishRm: ['web'] }, {}), { instanceOf: UsageError });
});

test('node update cannot remove a missing label or taint', (t) => {
  const taint = Taint.create({ key: 'gpu', value: 'a', effect: TaintEffect.NO_SCHEDULE });
  const spec = NodeSpec.create({ labels: { zone: 'a' }, taints: [taint] });
  t.deepEqual(nodeChange({ labelRm: ['zone'], taintRm: ['gpu'] })(spec), NodeSpec.create());
  t.throws(() => nodeChange({ labelRm: ['rack'] })(spec), {
    message: "--label-rm 'rack' not found in the node: it has zone",
  });
  t.throws(() => nodeChange({ taintRm: ['disk'] })(spec), {
    message: "--taint-rm 'disk' not found in the node: it has gpu=a:NoSchedule",
  });
});

test('service ls shows the bound address of ports', (t) => {
  const bound = (...publish: readonly string[]): string =>
    serviceRow(Service.create({ spec: create({ publish }) }), undefined, true).at(-1) ?? '';
  t.is(bound('8080:80'), '*:8080->80/tcp');
  t.is(bound('mode=host,published=53,target=53'), 'host:53->53/tcp');
  t.is(bound('mode=host,published=53,target=53,ip=10.0.0.1'), 'host:10.0.0.1:53->53/tcp');
  t.is(bound('127.0.0.1:8080:80', '[::1]:8080:80'), '127.0.0.1:8080->80/tcp, [::1]:8080->80/tcp');
});
