import test from 'ava';
import { splitManifests } from '#spec/kubernetes/index';
import { chartSwitch } from '#spec/kubernetes/switches';
import { convert, object, refusal, service, workload, yamlOf } from '#test/_support/manifests';

const config = object('ConfigMap', 'conf', { data: { 'app.ini': 'a = 1\nb = 2\n', n: '1.10' } });
const shop = [workload('web'), service('web'), config];

test('manifests give the same stack however they were saved', (t) => {
  const text = yamlOf(shop);
  const list = { apiVersion: 'v1', kind: 'List', items: shop };
  const forms = {
    reversed: yamlOf(shop.toReversed()),
    separators: `--- # first\n${text.replaceAll('---\n', '---\n# nothing\n---\n')}...\n---`,
    windows: `\ufeff${text.replaceAll('\n', '\r\n')}`,
    list: yamlOf([list]),
    json: JSON.stringify(list, undefined, '\t'),
    jq: shop.map((one) => JSON.stringify(one, undefined, 2)).join('\n'),
    lines: shop.map((one) => JSON.stringify(one)).join('\n'),
    split: JSON.stringify({
      ...list,
      items: splitManifests([{ file: 'f', text }]).map(({ value }) => value),
    }),
  };
  for (const [name, form] of Object.entries(forms)) t.deepEqual(convert(form), convert(text), name);
});

test('what a cluster adds to objects changes nothing', (t) => {
  const saved = {
    namespace: 'default',
    uid: '5d1c',
    resourceVersion: '812',
    creationTimestamp: '2025-01-01T00:00:00Z',
    managedFields: [{ manager: 'kubectl', fieldsV1: { 'f:spec': { '.': {} } } }],
    annotations: {
      'kubectl.kubernetes.io/last-applied-configuration': '{}',
      'deployment.kubernetes.io/revision': '3',
    },
  };
  const ownedBy = (kind: string, name: string) => ({
    ...saved,
    ownerReferences: [{ kind, name, controller: true }],
  });
  const container = {
    name: 'web',
    image: 'app:1',
    ports: [{ name: 'http', containerPort: 8080, protocol: 'TCP' }],
    imagePullPolicy: 'IfNotPresent',
    resources: {},
    terminationMessagePath: '/dev/termination-log',
    terminationMessagePolicy: 'File',
  };
  const pod = {
    containers: [container],
    dnsPolicy: 'ClusterFirst',
    restartPolicy: 'Always',
    schedulerName: 'default-scheduler',
    securityContext: {},
    terminationGracePeriodSeconds: 30,
  };
  const spec = {
    replicas: 1,
    progressDeadlineSeconds: 2_147_483_647,
    revisionHistoryLimit: 10,
    strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } },
  };
  const assigned = {
    clusterIP: '10.96.4.7',
    clusterIPs: ['10.96.4.7'],
    internalTrafficPolicy: 'Cluster',
    ipFamilies: ['IPv4'],
    ipFamilyPolicy: 'SingleStack',
    ports: [{ port: 80, protocol: 'TCP', targetPort: 'http' }],
    sessionAffinity: 'None',
    type: 'ClusterIP',
  };
  const items = [
    object('Pod', 'web-7d9f-x2k4p', { spec: pod }, ownedBy('ReplicaSet', 'web-7d9f')),
    service('kubernetes', { selector: undefined }, saved),
    { ...service('web', assigned, saved), status: { loadBalancer: {} } },
    object('Endpoints', 'web', { subsets: [{ addresses: [{ ip: '10.244.0.5' }] }] }, saved),
    { ...workload('web', { spec, pod, metadata: saved }), status: { readyReplicas: 1 } },
    workload('web-7d9f', { kind: 'ReplicaSet', metadata: ownedBy('Deployment', 'web') }),
    { ...config, metadata: { name: 'conf', ...saved } },
    object('ConfigMap', 'kube-root-ca.crt', { data: { 'ca.crt': 'x' } }, saved),
    object(
      'Secret',
      'sh.helm.release.v1.web.v1',
      { type: 'helm.sh/release.v1', data: { release: 'eA==' } },
      saved,
    ),
  ];
  const list = (all: readonly object[]) => [
    { apiVersion: 'v1', kind: 'List', items: all, metadata: { resourceVersion: '' } },
  ];
  t.deepEqual(convert(list(items)), convert(shop));
  t.deepEqual(convert(list(items.filter(({ kind }) => kind !== 'ReplicaSet'))), convert(shop));
});

test('all problems are reported, each with file, line and field', (t) => {
  const text = `apiVersion: v1
kind: Service
metadata: {name: a}
spec:
  port: 80
---
apiVersion: v1
kind: Service
metadata:
  name: b
spec:
  ports:
    - port: many
---
apiVersion: serving.knative.dev/v1
kind: Service
metadata: {name: c}
---
apiVersion: apps/v1
kind: Deploymnet
metadata: {name: d}
`;
  t.deepEqual(refusal(text.replaceAll('\n', '\r\n')).split('\n'), [
    'a.yaml:5:9: Service/a: spec.port: unknown field: did you mean ports?',
    'a.yaml:13:13: Service/b: spec.ports[0].port: expected a whole number from 1 to 65535',
    'a.yaml:15:1: Service/c: not supported: there is no Kubernetes API for the kinds of serving.knative.dev',
    'a.yaml:19:1: Deploymnet/d: not supported: did you mean Deployment?',
  ]);
  t.regex(refusal('a: 1\n---\nb: "open\n'), /^a\.yaml:3:4: not valid YAML/);
  t.regex(refusal('services:\n  web: {image: a}\n'), /this is a Compose file/);
  t.regex(refusal([config, config]), /ConfigMap\/conf: is also at a\.yaml:1:1/);
});

test("the managers' objections name the object", (t) => {
  const big = object('Secret', 'big', { stringData: { key: 'x'.repeat(600_000) } });
  t.regex(refusal([workload('web'), big]), /^a\.yaml:\d+:\d+: Secret\/big: .*512/);
});

test('a note about one place in the quiet file is omitted, and one about several is not', (t) => {
  const local = { externalTrafficPolicy: 'Local' };
  const one = [workload('a'), service('a', local)];
  const count = (objects: readonly object[], quietFile: string): number =>
    convert(objects, { quietFile }).warnings.length;
  t.deepEqual([count(one, 'a.yaml'), count(one, 'b.yaml')], [0, 1]);
  t.is(count([...one, workload('b'), service('b', local)], 'a.yaml'), 1);
});

test('a kind of field causes one note, and the last of two equal keys counts', (t) => {
  const local = { externalTrafficPolicy: 'Local' };
  const { warnings } = convert([
    workload('a'),
    workload('b'),
    service('a', local),
    service('b', local),
  ]);
  t.is(warnings.length, 1);
  t.regex(
    warnings.join(),
    /Service\/a: spec\.externalTrafficPolicy: ignored: .* \(and 1 more like it\)$/,
  );
  const twice = convert(
    'apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: c\ndata:\n  k: a\n  k: b\n',
  );
  t.deepEqual(twice.spec.configs[0]?.data, new TextEncoder().encode('b'));
  t.deepEqual(twice.warnings, ["a.yaml:7:3: duplicate key 'k': the one at line 6 is ignored"]);
});

test('a stack has one namespace', (t) => {
  const containers = [{ name: 'a', image: 'a:1', args: ['a.default.svc', 'db.data.svc:5432'] }];
  t.regex(convert([workload('web', { pod: { containers } })]).warnings.join(), /namespace data, /);
  const objects = [workload('web', { metadata: { namespace: 'prod' } }), service('web')];
  t.is(convert(objects).spec.services[0]?.task?.networks[0]?.network, 'prod_namespace');
  t.regex(
    refusal(objects, { namespace: 'test' }),
    /metadata\.namespace: is 'prod', but the stack's namespace is 'test'/,
  );
});

test('a workload with the token of an account that has a role is refused, unless roles are ignored', (t) => {
  const bound = (verbs: readonly string[], pod: object = {}, account: object = {}) => [
    workload('web', { pod: { serviceAccountName: 'sa', ...pod } }),
    workload('other'),
    object('ServiceAccount', 'sa', account),
    object('Role', 'r', { rules: [{ verbs, resources: ['pods'] }] }),
    object('RoleBinding', 'b', {
      roleRef: { kind: 'Role', name: 'r' },
      subjects: [{ kind: 'ServiceAccount', name: 'sa' }],
    }),
  ];
  t.regex(
    refusal(bound(['get']), { switchOf: () => 'rbac.create=false', rolesFlag: '--x' }),
    /^a\.yaml:1:1: Deployment\/web: needs the Kubernetes API.*RoleBinding\/b grants pods.*set rbac\.create=false, or use --x$/,
  );
  t.regex(
    convert(bound(['get']), { ignoresRoles: true }).warnings.join(),
    /web: is bound to a role/,
  );
  const [off, on] = [false, true].map((automountServiceAccountToken) => ({
    automountServiceAccountToken,
  }));
  t.is(
    refusal(bound(['use'])) + refusal(bound(['get'], off)) + refusal(bound(['get'], {}, off)),
    '',
  );
  t.not(refusal(bound(['get'], on, off)), '');
});

test('hooks and tests are not deployed as services, and a test that cannot work is left out', (t) => {
  const hook = (events: string, more: object = {}) => ({
    annotations: { 'helm.sh/hook': events, ...more },
  });
  const job = (name: string, metadata: object, pod: object = {}) =>
    workload(name, { kind: 'Job', metadata, pod: { restartPolicy: 'Never', ...pod } });
  const { spec, hooks, kept, installedOnce, warnings } = convert([
    workload('web'),
    job('a', hook('pre-install, pre-upgrade')),
    job('b', hook('pre-install', { 'helm.sh/hook-weight': '-5' })),
    job('good', hook('test-success')),
    job('bad', hook('test'), { hostPID: true }),
    object('Secret', 's', { stringData: { k: 'v' } }, hook('pre-install')),
    object(
      'PersistentVolumeClaim',
      'c',
      { spec: {} },
      { annotations: { 'helm.sh/resource-policy': 'keep' } },
    ),
  ]);
  const names = (list: readonly { readonly name: string }[]) => list.map(({ name }) => name).join();
  t.deepEqual(
    [spec.services, spec.tests, hooks.map((one) => one.service), kept, installedOnce].map(names),
    ['shop_web', 'shop_good', 'shop_b,shop_a', 'shop_c', 'shop_s.k'],
  );
  t.regex(warnings.join(), /Job\/bad: .*hostPID: not supported.*this test is left out/);
  t.regex(refusal([workload('web', { metadata: hook('post-install') })]), /a hook must end/);
});

test('a refusal names the value that every object of the template depends on', (t) => {
  const switchOf = (condition: string, rest = '') =>
    chartSwitch(
      'shop/charts/db/templates/a.yaml',
      `{{- if ${condition} }}\nkind: Role\n{{- end }}\n${rest}`,
    );
  t.is(switchOf('.Values.rbac.create'), 'db.rbac.create=false');
  t.is(
    switchOf('and .Values.rbac.create (not .Values.x.enabled) .Values.db.enabled'),
    'db.rbac.create=false',
  );
  t.is(switchOf('or .Values.a.enabled .Values.b.enabled'), undefined);
  t.is(chartSwitch('a/charts/b/charts/c/templates/d.yaml', 'kind: Pod', 'c.on'), 'b.c.on=false');
  t.is(switchOf('not .Values.a.enabled'), undefined);
  t.is(switchOf('.Values.a.enabled', 'kind: Role\n'), undefined);
  t.is(switchOf('.Values.a.enabled }}{{ else'), undefined);
  t.regex(
    refusal([object('IngressClass', 'x')], { switchOf: () => 'class.enabled=false' }),
    /^a\.yaml:1:1: IngressClass\/x: not supported: .*; class\.enabled=false turns this object off$/,
  );
});
