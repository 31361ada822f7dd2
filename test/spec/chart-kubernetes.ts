/** Kubernetes charts render as in Helm. The long tests check the expectations of this file with the real Helm. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import fc from 'fast-check';
import { openChart } from '#client/checkout/open-chart-io';
import { chartEnvironment } from '#cli/chart/value-flags';
import type { Chart } from '#spec/chart/chart';
import { parseYaml, readPlainValues } from '#spec/chart/chart-functions-io';
import { renderChart } from '#spec/chart/render-chart';
import type { RenderOptions, RenderedChart } from '#spec/chart/render-chart';
import { resolveValues } from '#spec/chart/resolve-values';
import { chartFolder } from '#test/_support/chart-folder';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { firstDifference, helmProgram, helmTemplate } from '../../scripts/helm.ts';

type Files = Readonly<Record<string, string>>;

const object = (kind: string, rest = ''): string => `apiVersion: v1\nkind: ${kind}\n${rest}`;
const metadata = (name: string, rest = ''): string =>
  `apiVersion: v2\nname: ${name}\nversion: 1.0.0\n${rest}`;

const template = (...args: readonly string[]) =>
  tsctl(new FakeDaemon(), ['chart', 'template', ...args]);

const open = (reference: string): Promise<Chart> =>
  openChart({ reference, version: '' }, () => Promise.reject(new Error('no registry')));

async function ours(args: readonly string[]): Promise<string> {
  const { code, out, err } = await template(...args);
  if (code !== 0) throw new Error(err);
  return out;
}

async function render(
  t: ExecutionContext,
  files: Files,
  options: RenderOptions = {},
): Promise<RenderedChart> {
  const chart = await open(chartFolder(t, 'web', files).chart);
  const release = { name: 'shop', revision: 1, isUpgrade: false };
  return renderChart(resolveValues(chart, {}), release, { ...chartEnvironment, ...options });
}

const words = (count: number): string => Array.from({ length: count }, () => 'word').join(' ');

const cases: readonly (readonly [template: string, output: string])[] = [
  [
    '{{.Release.Service}} {{.Release.Namespace}} {{.Template.Name}}',
    'Helm shops web/templates/cases.yaml',
  ],
  [
    '{{with .Capabilities.KubeVersion}}{{.Version}} {{.GitVersion}} {{.Major}} {{.Minor}}{{end}}',
    'v1.36.0 v1.36.0 1 36',
  ],
  [
    '{{.Capabilities.KubeVersion}} {{semverCompare ">=3.9" .Capabilities.HelmVersion.Version}}',
    'v1.36.0 true',
  ],
  [
    '{{range list "apps/v1" "policy/v1/PodDisruptionBudget" "monitoring.coreos.com/v1"}}{{$.Capabilities.APIVersions.Has .}} {{end}}',
    'true true false ',
  ],
  [
    '{{has "batch/v1" .Capabilities.APIVersions}} {{toString .Capabilities | hasSuffix "}}"}}',
    'true true',
  ],
  ['{{lookup "v1" "Secret" "shops" "x" | toJson}} [{{getHostByName "localhost"}}]', '{} []'],
  ['{{.Values.nope}}|{{tpl "{{.Values.nope}}" .}}|', '<no value>||'],
  [
    '{{$s := .Values.nope}}{{hasKey $s "a"}} [{{get $s "a"}}] {{keys $s}} {{omit $s "a" | toJson}}',
    'false [] [] {}',
  ],
  [
    '{{$s := .Values.nope}}{{$s | merge (dict "a" 1) | toJson}} {{merge $s (dict "b" 1) | toJson}}',
    '{"a":1} {"b":1}',
  ],
  [
    '{{mergeOverwrite (dict "a" (dict "x" 1) "b" 1 "c" true) (dict "a" 2 "b" (dict "x" 1) "c" false) | toJson}}',
    '{"a":2,"b":{"x":1},"c":false}',
  ],
  [
    '{{merge (dict "a" false "b" (list 1) "c" (dict)) (dict "a" true "b" (list 2) "c" 1) | toJson}}',
    '{"a":true,"b":[1],"c":1}',
  ],
  ['{{toJson .Values}}', '{"list":[null],"map":{},"twice":2}'],
  ['{{.fromOther}}', 'set'],
  [
    '{{toYaml (list "[x]" "yes" "1e3" "a: b" "it\'s" "" "a\\tb" "2001-02-03" 1.5 nil)}}',
    `- '[x]'\n- "yes"\n- "1e3"\n- 'a: b'\n- it's\n- ""\n- "a\\tb"\n- "2001-02-03"\n- 1.5\n- null`,
  ],
  [`{{toYaml (dict "b" "${words(18)}")}}`, `b: ${words(16)}\n  ${words(2)}`],
  [
    '{{toYaml (dict "a10" (list (list 1) (dict)) "a2" " x\\ny\\n" "_" "x\\ny")}}',
    '_: |-\n  x\n  y\na2: |2\n   x\n  y\na10:\n- - 1\n- {}',
  ],
  ['{{toYamlPretty (dict "a" (list (dict "b" (list 1))))}}', 'a:\n  - b:\n      - 1'],
  ['{{fromYaml "a: 1\\na: 2" | toJson}} {{toJson (dict "9" 1 "10" 2)}}', '{"a":2} {"10":2,"9":1}'],
  ['{{toPrettyJson (dict "a" (list 1) "b" (dict))}}', '{\n  "a": [\n    1\n  ],\n  "b": {}\n}'],
  [
    '{{toToml (dict "t" (dict "u" (dict "x" 1)) "z" (list "a") "l" (list (dict "a b" true)))}}',
    'z = ["a"]\n\n[[l]]\n  "a b" = true\n\n[t]\n  [t.u]\n    x = 1\n',
  ],
  [
    '{{quote "\\x01é"}} {{b64dec "/4AAYcOp" | b64enc}} {{b64dec "a?"}}',
    '"\\x01é" /4AAYcOp illegal base64 data at input byte 1',
  ],
  ['{{(.Files.Glob "files/*").AsConfig}} {{.Files.Lines "files/a"}}', "a: '[a]' [[a]]"],
  ['{{derivePassword 1 "long" "password" "user" "example.com"}}', 'ZedaFaxcZaso9*'],
  ['{{derivePassword 2 "maximum" "password" "user" "example.com"}}', 'O8-6Bwz1*I5XVPPq)@H!'],
  [
    '{{encryptAES "key" "text" | decryptAES "key"}} {{decryptAES "secretkey" "30tEfhuJSVRhpG97XCuWgz2okj7L8vQ1s6V9zVUPeDQ="}}',
    'text plaintext',
  ],
  ['{{"a" | upper | }} {{osBase "a/b.c"}} {{osExt "b.c"}}', 'A b.c .c'],
];

/** Renders each text as a named template, whose output is a line of JSON. */
async function outputsOf(
  t: ExecutionContext,
  run: (args: readonly string[]) => Promise<string> | string,
  texts: readonly string[],
  files: Files = {},
): Promise<readonly string[]> {
  const lines = texts.map(
    (text, at) => `{{define "${at}"}}${text}{{end}}- {{include "${at}" . | b64enc}}=`,
  );
  const { chart } = chartFolder(t, 'web', {
    'values.yaml': 'none:\nmap: {none: null}\nlist: [null]\ntwice: 1\ntwice: 2\n',
    'files/a': '[a]',
    'templates/other.yaml': '{{$_ := set . "fromOther" "set"}}',
    'templates/cases.yaml': object('X', `cases:\n${lines.join('\n')}`),
    ...files,
  });
  const out = await run(['shop', chart, '-n', 'shops']);
  return [...out.matchAll(/^- (.*)=$/gm)].map(([, one = '']) =>
    Buffer.from(one, 'base64').toString(),
  );
}

for (const [title, run] of [
  ['functions and built-in objects give what Helm gives', ours],
  ['long: Helm gives what these tests expect of functions and built-in objects', helmTemplate],
] as const)
  test(title, async (t) => {
    const outputs = await outputsOf(
      t,
      run,
      cases.map(([text]) => text),
    );
    for (const [at, [text, output]] of cases.entries()) t.is(outputs[at], output, text);
  });

test('long: toYaml, JSON, quote and derivePassword equal those of Helm for random values', async (t) => {
  const pieces = [
    ...Array.from(' \n\t:#-?\'"\\[{,&|>%@`._019eExaZé😀\u00A0~=<'),
    'word ',
    words(9),
    'null',
    'no',
    '---',
  ];
  const text = fc
    .array(fc.constantFrom(...pieces), { maxLength: 12 })
    .map((parts) => parts.join(''));
  // Helm's order of keys with numbers is not always transitive.
  const key = text.map((one) => one.replace(/\d/g, ''));
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      text,
      fc.oneof(
        text,
        fc.boolean(),
        fc.integer(),
        fc.integer().map((one) => one / 1_024),
      ),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(key, tie('value'), { maxKeys: 4 }),
    ),
  }));
  const samples = fc.sample(value, 1_500);
  const calls = ['toYaml', 'toJson', 'toPrettyJson'];
  const texts = [
    ...samples.flatMap((_, at) => calls.map((call) => `{{index .Values.all ${at} | ${call}}}`)),
    ...fc.sample(text, 200).map((one) => `{{quote ${JSON.stringify(one)}}}`),
    ...['maximum', 'long', 'long', 'long', 'long', 'long', 'medium', 'short', 'basic', 'pin'].map(
      (kind, at) => `{{derivePassword ${at} "${kind}" "pässword" "ann" "site"}}`,
    ),
  ];
  const files = { 'values.yaml': JSON.stringify({ all: samples }) };
  const own = await outputsOf(t, ours, texts, files);
  const helm = await outputsOf(t, helmTemplate, texts, files);
  t.is(helm.length, texts.length);
  const wrong = helm.flatMap((one, at) => (one === own[at] ? [] : [[own[at], one]]));
  t.deepEqual(wrong.slice(0, 8), []);
});

const shown = object(
  'ConfigMap',
  'values: {{toJson .Values}}\nchart: {{.Chart.Name}} {{include "name" .}}\n',
);

const family: Files = {
  'Chart.yaml': metadata(
    'web',
    `icon:
kubeVersion: ">=1.25.0-0"
dependencies:
- {name: db, version: 1.x, alias: first, condition: "nope,first.enabled", import-values: [data, {child: port, parent: ports.db}]}
- {name: db, version: 1.x, alias: second, tags: [extra]}
- {name: common, version: 1.0.0}
`,
  ),
  'values.yaml':
    'global: {a: {b: 1}}\ntags: {extra: false}\nfirst: {size: 2}\nports: {db: {udp: 9}}\nold: 1\nnone:\n',
  'values.schema.json':
    '{"$schema": "http://json-schema.org/draft-07/schema#", "properties": {"none": {"type": "string"}}}',
  'crds/thing.yaml': object('CustomResourceDefinition', 'x: "{{"\n'),
  'templates/NOTES.txt': 'Hello {{.Release.Name}}',
  'templates/a-test.yaml': object('Pod', 'metadata: {annotations: {helm.sh/hook: test}}\n'),
  'templates/b.yaml': `${object('Zebra')}---\n# nothing\n--- {{- "" -}}\n${object('Service')}---\n  ${object('Ant')}`,
  'templates/hook.yaml': object('Job', 'metadata: {annotations: {helm.sh/hook: pre-install}}\n'),
  'templates/secret.json':
    '{"apiVersion": "v1", "kind": "Secret", "sub": "{{.Subcharts.common.Chart.Name}}"}',
  'templates/values.yaml': shown,
  'charts/common/Chart.yaml': metadata('common', 'type: library\n'),
  'charts/common/templates/_name.tpl': '{{define "name"}}{{.Template.BasePath}}{{end}}',
  'charts/db/Chart.yaml': metadata(
    'db',
    'dependencies: [{name: disk, version: 1.0.0, condition: disk.enabled}]\n',
  ),
  'charts/db/values.yaml':
    'enabled: true\nsize: 1\nport: {tcp: 1, udp: 2}\nexports: {data: {x: 1}}\nglobal: {a: {b: 0, c: 2}}\n',
  'charts/db/templates/NOTES.txt': '{{if .Values.bad}}{{fail "bad is set"}}{{end}}',
  'charts/db/templates/values.yaml': shown,
  'charts/db/charts/disk/Chart.yaml': metadata('disk'),
  'charts/db/charts/disk/templates/values.yaml': shown,
};

const sourcesOf = (out: string): readonly string[] =>
  [...out.matchAll(/^# Source: web\/(.*)\n(?:.*\nkind: (\w+))?/gm)].map(
    ([, path = '', kind = '']) => `${path.replace('templates/', '')} ${kind}`.trim(),
  );

test('objects are printed in the order of Helm, with hooks last', async (t) => {
  const { chart } = chartFolder(t, 'web', family);
  const objects = [
    ...['secret.json', 'charts/first/charts/disk/values.yaml ConfigMap'],
    ...['charts/first/values.yaml ConfigMap', 'values.yaml ConfigMap'],
    ...['b.yaml Service', 'b.yaml', 'b.yaml Ant', 'b.yaml Zebra'],
  ];
  t.deepEqual(sourcesOf(await ours([chart])), [...objects, 'a-test.yaml Pod', 'hook.yaml Job']);
  t.deepEqual(sourcesOf(await ours([chart, '--skip-tests'])), [...objects, 'hook.yaml Job']);
  t.deepEqual(sourcesOf(await ours([chart, '--no-hooks', '--include-crds'])), [
    'crds/thing.yaml CustomResourceDefinition',
    ...objects,
  ]);
  t.regex(await ours([chart, '--set', 'old=null,new=null']), /"new":null,"ports":/);
  t.regex(
    (await template(chart, '--set', 'first.bad=1')).err,
    /first\/templates\/NOTES.txt:1:.*bad is set/,
  );
  t.regex(
    (await template(chart, '--kube-version', '1.24')).err,
    /requires kubeVersion >=1.25.0-0, but is rendered for Kubernetes v1.24/,
  );
});

test('long: a chart with dependencies renders as in Helm, with many values, and packed', async (t) => {
  const { chart } = chartFolder(t, 'web', family);
  const compare = async (...flags: readonly string[]): Promise<void> => {
    const helm = helmTemplate([chart, ...flags]);
    t.is(firstDifference(await ours([chart, ...flags]), helm, helm), undefined, flags.join(' '));
  };
  for (const set of [
    ...[
      'tags.extra=true',
      'first.enabled=false',
      'first.disk.enabled=false',
      'global.a.c=3,global.d=4',
    ],
    ...['old=null,new=null,ports.new=null', 'first.size=null,first.port.tcp=null'],
    ...['first.port.tcp=5,first.exports.data.x=5', 'x=7,ports.db.tcp=8', 'first.global.a.b=5'],
  ])
    await compare('--set', set);
  for (const flag of ['--skip-tests', '--no-hooks', '--include-crds', '--is-upgrade'])
    await compare(flag);
  execFileSync(helmProgram(), ['package', join(chart, 'charts/db'), '-d', join(chart, 'charts')]);
  rmSync(join(chart, 'charts/db'), { recursive: true });
  await compare();
});

test('long: the chart of helm create renders as in Helm, also its notes', async (t) => {
  const chart = join(chartFolder(t, 'other', {}).top, 'web');
  execFileSync(helmProgram(), ['create', chart]);
  const args = ['shop', chart, '--set', 'ingress.enabled=true,autoscaling.enabled=true'];
  const helm = helmTemplate(args);
  t.is(firstDifference(await ours(args), helm, helm), undefined);
  const opened = await open(chart);
  const { notes } = renderChart(resolveValues(opened, {}), {
    name: 'shop',
    revision: 1,
    isUpgrade: false,
  });
  const installed = execFileSync(helmProgram(), ['install', 'shop', chart, '--dry-run=client']);
  t.is(notes, installed.toString().split('NOTES:\n')[1]?.trim() ?? '');
});

test('lookup asks the port, and a template cannot change what the port keeps', async (t) => {
  const secret = { data: { password: 'b2xk' } };
  const find = '(lookup "v1" "Secret" .Release.Namespace "db").data';
  const text = `a: $\{{${find}.password}}{{$_ := unset ${find} "password"}} {{lookup "v1" "Secret" "" "x"}}`;
  const asked = { apiVersion: 'v1', kind: 'Secret', namespace: 'default', name: 'db' };
  const { format, documents } = await render(
    t,
    { 'templates/a.yaml': object('Secret', text) },
    { lookup: (query) => (JSON.stringify(query) === JSON.stringify(asked) ? secret : undefined) },
  );
  t.is(format, 'kubernetes');
  t.is(documents[0]?.text, object('Secret', 'a: $b2xk map[]'));
  t.is(secret.data.password, 'b2xk');
});

test('a Compose chart keeps its own rules, also if it contains manifests', async (t) => {
  const probe =
    '{{.Release.Service}} {{toYaml "[x]"}} {{include "none" . | len}} {{toJson .Values}}';
  const helpers = `{{define "none"}}{{.nope}}{{end}}{{define "manifest"}}\n${object('Pod')}{{end}}`;
  for (const services of [
    'services: {}',
    '{{toYaml (dict "services" dict)}}',
    '{"services": {}}',
  ]) {
    const { format, documents } = await render(t, {
      'templates/_helpers.tpl': helpers,
      'templates/pod': object('Pod'),
      'templates/a.yaml': `${services}\n# ${probe}`,
    });
    t.is(format, 'compose');
    t.is(documents[0]?.text.split('# ')[1], 'Tessera "[x]" 0 {"global":{}}');
  }
});

test('a chart whose objects are all in its values is a Kubernetes chart', async (t) => {
  const { format, documents } = await render(t, {
    'values.yaml': 'object: {apiVersion: v1, kind: Pod, x: "[x]"}',
    'templates/a.yaml': '{{toYaml .Values.object}}',
  });
  t.deepEqual([format, documents[0]?.text], ['kubernetes', object('Pod', "x: '[x]'")]);
});

test('a template may be larger than 1 MiB, and a schema may refer to one on the web', async (t) => {
  const text = object('X', `# ${'x'.repeat(2 << 20)}\n`);
  const { chart } = chartFolder(t, 'web', {
    'templates/a.yaml': text,
    'values.schema.json': JSON.stringify({
      id: 'old',
      properties: { a: { $ref: 'https://schemas.invalid/a.json' }, b: { type: 'string' } },
    }),
  });
  t.true((await ours([chart, '--set', 'a=1'])).endsWith(text));
  t.regex((await template(chart, '--set', 'b=1')).err, /b must be string/);
});

test('invalid YAML is reported with the line of the rendered file', async (t) => {
  const { chart } = chartFolder(t, 'web', { 'templates/a.yaml': `${object('A')}---\na: b: c\n` });
  t.regex((await template(chart)).err, /web\/templates\/a.yaml:4:\d+: not valid YAML/);
});

test('the quick reader of values agrees with the YAML library, or leaves the text to it', (t) => {
  const scalars =
    'a yes "yes" No y ~ null Null TRUE 0 -0 7 -7 010 08 0o7 0x1f 1_0 1.50 .5 1e3 .inf 1:30 2001-02-03 __proto__';
  const texts = scalars
    .split(' ')
    .flatMap((one) => [`a: ${one}\n`, `${one}: 1\n`, `a:\n- ${one}\n`]);
  const read = texts.filter((text) => readPlainValues(text) !== undefined);
  for (const text of read) t.deepEqual(readPlainValues(text), parseYaml(text)[0]?.toJS(), text);
  t.true(read.includes('a: yes\n') && read.includes('a: 010\n'));
});

test('a refusal names a switch that only rendering reveals, and --skip-crds', async (t) => {
  const named = (kind: string): string => object(kind, 'metadata: {name: a}\n');
  const { chart } = chartFolder(t, 'web', {
    'values.yaml': 'server: {enabled: true, peers: {enabled: "-"}, ui: {enabled: true}}',
    'templates/_on.tpl':
      '{{ define "on" }}{{ if and .Values.server.enabled .Values.server.peers.enabled }}y{{ end }}{{ end }}',
    'templates/server-endpoints.yaml': `{{ if include "on" . }}\n${named('Endpoints')}{{ end }}`,
    'templates/server.yaml': `{{ if .Values.server.enabled }}\n${named('ConfigMap')}{{ end }}`,
    'crds/a.yaml': named('CustomResourceDefinition'),
  });
  const lint = (...flags: string[]) => tsctl(new FakeDaemon(), ['chart', 'lint', chart, ...flags]);
  const { out } = await lint();
  t.regex(out, /Endpoints\/a: .*; server\.peers\.enabled=false turns this object off/);
  t.regex(out, /CustomResourceDefinition\/a: .*; --skip-crds turns this object off/);
  t.like(await lint('--skip-crds', '--set', 'server.peers.enabled=false'), { code: 0 });
});
