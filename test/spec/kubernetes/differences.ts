import test from 'ava';
import { Service } from '#proto';
import { convert, object, service, workload } from '../../_support/manifests.ts';

const main = { name: 'main', image: 'app:1' };
const data = [
  object('ConfigMap', 'settings', { data: { a: '1' } }),
  object('PersistentVolumeClaim', 'data', { spec: { accessModes: ['ReadWriteOnce'] } }),
];
const envFrom = [{ configMapRef: { name: 'settings' } }];

const podWith = (container: object, rest: object = {}) => ({
  automountServiceAccountToken: false,
  containers: [{ ...main, ...container }],
  ...rest,
});

const mounting = (volume: object, mount: object = {}) =>
  podWith(
    { volumeMounts: [{ name: 'v', mountPath: '/v', ...mount }] },
    { volumes: [{ name: 'v', ...volume }] },
  );

function namesOf(...objects: readonly object[]): readonly string[] {
  const line = convert([...data, ...objects]).differences.join('\n');
  return /^differs from Kubernetes: (.*) \(docs\/.*\)$/.exec(line)?.[1]?.split(', ') ?? [];
}

test('one line names the differences to which the pods are exposed', (t) => {
  const plain = workload('web', { pod: podWith({}) });
  const always = ['shorter back-off', 'faster failover'];
  t.deepEqual(namesOf(plain), always);
  const added = (...objects: readonly object[]): string =>
    namesOf(...objects)
      .filter((name) => !always.includes(name))
      .join(', ');
  const probe = { tcpSocket: { port: 80 } };
  const configMap = { name: 'settings' };
  const replaced = 'changed ConfigMaps and Secrets replace pods';
  const cases: readonly (readonly [object, string])[] = [
    [{}, 'no service account files'],
    [podWith({ envFrom }), replaced],
    [mounting({ emptyDir: {} }), 'a reboot or failed start clears emptyDirs'],
    [mounting({ configMap }), `${replaced}, no ..data links`],
    [mounting({ configMap }, { subPath: 'a' }), replaced],
    [mounting({ persistentVolumeClaim: { claimName: 'data' } }), 'one writer per claim'],
    [podWith({ livenessProbe: probe }), 'readiness waits for liveness'],
    [podWith({ livenessProbe: { ...probe, initialDelaySeconds: 5 } }), ''],
    [podWith({}, { containers: [main, { ...main, name: 'b' }] }), 'no shared System V IPC'],
    [podWith({}, { initContainers: [{ ...main, name: 'b' }] }), ''],
  ];
  for (const [pod, names] of cases) t.is(added(workload('web', { pod })), names);
  const spec = { podSelector: { matchLabels: { app: 'web' } } };
  t.is(added(plain, object('NetworkPolicy', 'p', { spec })), 'selectors cover only this stack');
  t.regex(added(workload('web'), service('web')), /Services forward all ports/);
  t.notRegex(added(workload('web'), service('web', { clusterIP: 'None' })), /all ports/);
  const held = { updateStrategy: { rollingUpdate: { partition: 1 } } };
  t.is(
    added(workload('db', { kind: 'StatefulSet', spec: held, pod: podWith({ envFrom }) })),
    `${replaced}, a partition keeps the old ones, pods stop if cut off from the managers`,
  );
});

const job = (container: object, metadata: object = {}) => {
  const template = { spec: podWith(container, { restartPolicy: 'Never' }) };
  return object('Job', 'once', { spec: { template } }, metadata);
};

test('manifests that are exposed to none get no line', (t) => {
  t.deepEqual(convert([...data, job({ envFrom })]).differences, []);
});

test('a pre-rollback hook with variables from a ConfigMap is reported', (t) => {
  const metadata = { annotations: { 'helm.sh/hook': 'pre-rollback' } };
  t.regex(convert([...data, job({ envFrom }, metadata)]).differences.join(), /restored revision/);
  t.deepEqual(convert([job({}, metadata)]).differences, []);
});

test('a change that replaces pods here, but not in Kubernetes, is reported', (t) => {
  const changed = (before: readonly object[], after: readonly object[]): string => {
    const services = convert(before).spec.services.map((spec) => Service.create({ spec }));
    const existing = { secrets: [], configs: [], volumes: [], services };
    return convert(after, { existing }).differences.slice(0, -1).join();
  };
  const [web, open] = [workload('web'), service('web', { type: 'NodePort' })];
  t.regex(changed([web], [web, open]), /^Deployment\/web: .* first published port .* pods$/);
  t.is(changed([web, open], [web, open]), '');
  t.is(changed([web], [web, service('web')]), '');
  const pod = (a: string) =>
    object('Pod', 'p', { spec: mounting({ emptyDir: {} }) }, { annotations: { a } });
  t.regex(changed([pod('1')], [pod('2')]), /^Pod\/p: .*annotations .* clears their emptyDirs$/);
  t.is(changed([pod('1')], [pod('1')]), '');
});
