import test from 'ava';
import { ServiceSpec } from '#proto';
import type { ConvertedManifests } from '#spec/kubernetes/index';
import { fillTemplates, sampleFacts } from '#spec/template/task-templates';
import { withVariables } from '../../../agent/task/variables.ts';
import { convert, refusal } from '../../_support/manifests.ts';
import { configMap, secret, web, webContainer, webService, webTask } from '../../_support/pods.ts';

/** What the process in slot 2 gets, after the node has done its part. */
function started(converted: ConvertedManifests) {
  const facts = { ...sampleFacts('shop_web', {}), slot: 2 };
  const { containers, hostname } = fillTemplates(webTask(converted), facts);
  const [container = webContainer(converted)] = containers;
  const dataOf = (name: string): string =>
    new TextDecoder().decode(converted.spec.secrets.find(({ spec }) => spec?.name === name)?.data);
  const values = new Map(container.secrets.map(({ env, source }) => [env, dataOf(source)]));
  const { env, command, args } = withVariables(container, values);
  const pairs = env.map((entry) => entry.split(/=(.*)/s, 2));
  return { env: Object.fromEntries(pairs) as Record<string, string>, command, args, hostname };
}

const fromSecret = (name: string, key: string, more: object = {}) => ({
  name,
  valueFrom: { secretKeyRef: { name: 'db', key, ...more } },
});
const fromField = (name: string, fieldPath: string) => ({
  name,
  valueFrom: { fieldRef: { fieldPath } },
});

/** By the rules of Kubernetes' API reference, for A=a and REF=$(A) as literal values. */
const expansions = {
  '$(A)-$(A)': 'a-a',
  '$$(A)': '$(A)',
  '$$$(A)': '$a',
  '$$$$(A)': '$$(A)',
  '$(REF)': '$(A)',
  '$(MISSING) $(date +%s $$)': '$(MISSING) $(date +%s $$)',
  '$(A$(A))': '$(A$(A))',
  '$A ${A} $$ $': '$A ${A} $ $',
  '$(A) $(A $$': 'a $(A $',
  '$()': '$()',
  '{{ .Values }} {{{$(A)}}}': '{{ .Values }} {{{a}}}',
};

for (const source of ['values', 'secrets'])
  test(`$(NAME) follows Kubernetes' rules, with variables from ${source}`, (t) => {
    const given =
      source === 'secrets'
        ? [fromSecret('A', 'a'), fromSecret('REF', 'ref')]
        : [
            { name: 'A', value: 'a' },
            { name: 'REF', value: '$$(A)' },
          ];
    const words = Object.keys(expansions);
    const env = [...given, ...words.map((value, at) => ({ name: `V${at}`, value }))];
    const converted = convert([secret('db', { a: 'a', ref: '$(A)' }), web({ env, args: words })]);
    const process = started(converted);
    t.deepEqual(process.args, Object.values(expansions));
    t.deepEqual(
      words.map((_, at) => process.env[`V${at}`]),
      Object.values(expansions),
    );
    t.is(webContainer(converted).expandsVariables, source === 'secrets');
  });

test('a variable sees only earlier ones, and the last definition wins', (t) => {
  const objects = [
    secret('db', { PASSWORD: 'from-secret', MODE: 'secret' }),
    configMap('settings', { MODE: 'map', PASSWORD: 'from-map', PRICE: '$$(5) $(MODE)' }),
    web({
      envFrom: [
        { configMapRef: { name: 'settings' } },
        { secretRef: { name: 'db' } },
        { prefix: 'X_', secretRef: { name: 'db' } },
      ],
      env: [
        { name: 'EARLY', value: '$(LATE) $(PASSWORD)' },
        fromSecret('LATE', 'MODE'),
        { name: 'MODE', value: 'plain' },
        { name: 'MODE', value: '$(MODE)er' },
        { name: 'EMPTY' },
      ],
      command: ['run', '$(LATE)', '$(EARLY)'],
    }),
  ];
  const { env, command } = started(convert(objects));
  t.deepEqual(env, {
    PASSWORD: 'from-secret',
    X_MODE: 'secret',
    X_PASSWORD: 'from-secret',
    LATE: 'secret',
    PRICE: '$$(5) $(MODE)',
    EARLY: '$(LATE) from-secret',
    MODE: 'plainer',
    EMPTY: '',
  });
  t.deepEqual(command, ['run', 'secret', '$(LATE) from-secret']);
});

test('the value of a secret is in no spec and no message', (t) => {
  const env = [fromSecret('P', 'password'), { name: 'URL', value: 'pg://me:$(P)@db' }];
  const converted = convert([
    secret('db', { password: 'hunter2' }),
    web({ env, args: ['$(URL)'] }),
  ]);
  t.deepEqual(started(converted).args, ['pg://me:hunter2@db']);
  t.false(Buffer.from(ServiceSpec.encode(webService(converted))).includes('hunter2'));
  const broken = { ...secret('db', {}), data: { password: 'hunter2!' } };
  t.regex(refusal([broken]), /^a\.yaml:\d+:\d+: Secret\/db: data\.password: is not base64/);
  t.notRegex(refusal([broken]), /hunter2/);
});

test('a missing key is refused unless it is optional, and an empty one sets the variable', (t) => {
  const optional = { optional: true };
  const env = [
    { name: 'KEPT', value: 'earlier' },
    fromSecret('KEPT', 'none', optional),
    fromSecret('UNSET', 'any', { ...optional, name: 'other' }),
    fromSecret('EMPTY', 'empty'),
  ];
  const db = secret('db', { empty: '' });
  t.deepEqual(started(convert([db, web({ env })])).env, { KEPT: 'earlier', EMPTY: '' });
  t.regex(refusal([db, web({ env: [fromSecret('A', 'none')] })]), /Secret\/db has no key 'none'/);
});

test('a pod knows its name, its labels and its resources', (t) => {
  const resource = (name: string, resource: string, divisor?: string) => ({
    name,
    valueFrom: { resourceFieldRef: { resource, divisor } },
  });
  const env = [
    fromField('NAME', 'metadata.name'),
    fromField('NS', 'metadata.namespace'),
    fromField('APP', "metadata.labels['app']"),
    fromField('INDEX', "metadata.labels['apps.kubernetes.io/pod-index']"),
    { name: 'PEER', value: '$(NAME).web.$(NS)' },
    resource('CPUS', 'limits.cpu'),
    resource('MILLI', 'requests.cpu', '1m'),
    resource('MIB', 'limits.memory', '1Mi'),
  ];
  const container = { env, resources: { limits: { cpu: '1500m', memory: '1Gi' } } };
  const set = started(convert([web(container, {}, { kind: 'StatefulSet' })], { namespace: 'eu' }));
  const facts = { NS: 'eu', APP: 'web', CPUS: '2', MILLI: '1500', MIB: '1024' };
  t.deepEqual(set.env, { ...facts, NAME: 'web-1', INDEX: '1', PEER: 'web-1.web.eu' });
  t.is(set.hostname, 'web-1');
  const deployed = started(convert([web(container)]));
  t.regex(deployed.hostname, /^web-[a-z0-9]{10}$/);
  t.is(deployed.env['NAME'], deployed.hostname);
});

test('what the node could not expand as Kubernetes does is refused', (t) => {
  const twice = [fromSecret('P', 'a'), { name: 'P', value: '$(P)!' }];
  t.regex(refusal([secret('db', { a: 'a' }), web({ env: twice })]), /P is defined again/);
  const doubling = Array.from({ length: 40 }, () => ({ name: 'A', value: '$(A)$(A)' }));
  t.regex(refusal([web({ env: doubling })]), /env\[\d+\]\.value: is longer than 131072 bytes/);
});
