/** The manual gives every state that `why`, `doctor` and `cluster status` can report an alert, or a reason for none. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { hostChecks } from '#agent/host/problems/checks';
import type { HostTrials } from '#agent/host/problems/checks';
import { tools } from '#agent/host/problems/tools';
import { kindNames } from '#manager/monitoring/alerts/kinds';
import {
  CertificateStateNames,
  ManagerStateNames,
  NodeStateNames,
  PressureKindNames,
  TaskStateNames,
  UpdateStateNames,
} from '#proto';

const project = join(import.meta.dirname, '../../../..');
const read = (path: string): string => readFileSync(join(project, path), 'utf8');
const page = read('docs/guides/alerts.md');

/** The first group of each match in the files. */
const found = (files: string, pattern: RegExp): readonly string[] =>
  globSync(files, { cwd: project }).flatMap((path) =>
    [...read(path).matchAll(pattern)].map(([, text = '']) => text),
  );

const quotedIn = (text: string): readonly string[] =>
  [...text.matchAll(/`([^`]+)`/g)].map(([, word = '']) => word);

/** The cells of the rows of the first table after the heading. */
const rowsAfter = (heading: string): readonly (readonly string[])[] =>
  (/(?:^\|.*\n)+/m.exec(page.slice(page.indexOf(`\n${heading}\n`)))?.[0] ?? '')
    .split('\n')
    .slice(2, -1)
    .map((row) => row.slice(2, -2).split(' | '));

const namesOf = (names: Readonly<Record<number, string>>): readonly string[] =>
  Object.values(names).map((name) => name.toLowerCase().replaceAll('_', '-'));

const passed = { kind: 'passed', text: '' };
const trials = new Proxy(
  { missingTools: [] },
  { get: (own, key) => Reflect.get(own, key) ?? passed },
);

/** The notes of `why` have no codes: these are their functions, without the suffix. */
const notes = found(
  'manager/monitoring/insight/explain/*.ts',
  /^function (\w+)(?:Notes|Details)\(/gm,
).concat(found('manager/monitoring/insight/explain/*.ts', /^export function (\w+)Details\(/gm));

/** By the first column of the table. */
const reported: Readonly<Record<string, readonly string[]>> = {
  task: namesOf(TaskStateNames),
  update: namesOf(UpdateStateNames),
  note: notes.map((name) => name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)),
  route: [
    ...found('client/routes/findings.ts', /\b(?:problem|note)\(\s*'([a-z-]+)'/g),
    ...found('manager/monitoring/insight/route-status.ts', /code: '([a-z-]+)'/g),
  ],
  certificate: namesOf(CertificateStateNames),
  node: namesOf(NodeStateNames),
  pressure: namesOf(PressureKindNames),
  host: [
    ...Object.keys(tools),
    ...found('{agent/host/problems,agent/ingress,daemon/api}/*.ts', /\bcode(?::| =) '([a-z_-]+)'/g),
    ...hostChecks(trials as unknown as HostTrials, []).map(({ name }) => name),
  ],
  network: found(
    '{agent/network/doctor,manager/ingress/addresses,manager/monitoring/insight/diagnose}/*.ts',
    /check: '([a-z-]+)'/g,
  ),
  manager: [
    ...namesOf(ManagerStateNames),
    ...found(
      'manager/replication/{cluster-status,manager-report}.ts',
      /problems(?:\.push\(|: \[)['`](?:\$\{.*?\} )?([a-z ]+)/g,
    ),
  ],
};

const rows = rowsAfter('## Every state and its alert');

for (const [subject, states] of Object.entries(reported))
  test(`every state of the subject ${subject} has a row`, (t) => {
    const listed = rows.flatMap(([own, cell = '']) => (own === subject ? quotedIn(cell) : []));
    t.deepEqual(listed.toSorted(), [...new Set(states)].toSorted());
  });

test('every row names kinds of alerts, or says why there is none', (t) => {
  const isKind = (word: string): boolean => (kindNames as readonly string[]).includes(word);
  for (const [subject = '', states, alert = ''] of rows) {
    t.true(subject in reported, subject);
    const kinds = quotedIn(alert).filter((word) => !word.startsWith('tsctl '));
    t.true(kinds.every(isKind) && (kinds.length > 0 || /^None: \w+ \w+/.test(alert)), states);
  }
});

test('the manual lists every kind', (t) => {
  const listed = rowsAfter('## What fires').flatMap(([cell = '']) => quotedIn(cell));
  t.deepEqual(listed, kindNames);
});
