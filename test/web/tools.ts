/** What the dashboard's logs, deployments and lists compute, without a browser. */
import { stripVTControlCharacters, styleText } from 'node:util';
import test from 'ava';
import fc from 'fast-check';
import { CertificateState, CertificateStatus, Grant, ListEventsResponse, LogChunk } from '#proto';
import { Node, NodeState, NodeStatus, RecordedEvent, Role, RouteStatus, Volume } from '#proto';
import { VolumeBackup, VolumeBackupPolicy, VolumeSpec, compileLogFilter } from '#proto';
import { ChangePlan, PlannedField, PlannedObject, StackChangeKind, StackSpec } from '#proto';
import type { LocalFile, RegularFile } from '#spec/compose/local-file';
import { fieldValues } from '#spec/plan/field-values';
import { eventDetails, withNewer } from '../../web/model/activity.ts';
import { colouredSpans, plainText, withMatches } from '../../web/model/ansi.ts';
import { cautionsOf } from '../../web/model/cautions.ts';
import { convertDraft } from '../../web/model/draft.ts';
import type { Draft } from '../../web/model/draft.ts';
import { formOf, grantFlags, grantsIn } from '../../web/model/grant-form.ts';
import { backupState, certificateState, routeState } from '../../web/model/inventory.ts';
import { volumeState, volumeUsers } from '../../web/model/inventory.ts';
import { logOptionsOf, logsCommand } from '../../web/model/log-query.ts';
import { LogRing, charactersMax, downloadText, firstRows } from '../../web/model/log-ring.ts';
import { lineAt, lineLengthMax, linesMax } from '../../web/model/log-ring.ts';
import { withDeployedPermissions } from '../../web/model/permissions.ts';
import { stackChanges } from '../../web/model/stack-changes.ts';
import { withoutVariableValues } from '../../web/model/variables.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const coloursOf = (line: string): string[] =>
  colouredSpans(line).map(({ text, colour, background }) => `${text}:${colour}/${background}`);

test('a log line keeps its colours', (t) => {
  const paint = (format: Parameters<typeof styleText>[0], text: string): string =>
    styleText(format, text, { validateStream: false });
  const line = `${paint(['bold', 'red'], 'a')}b${paint('bgBlue', 'c')}${paint('gray', 'd')}`;
  t.deepEqual(coloursOf(line), ['a:red/', 'b:/', 'c:/blue', 'd:grey/']);
  t.is(plainText(line), stripVTControlCharacters(line));
  // The numbers of an extended colour are not codes of their own.
  t.deepEqual(coloursOf('\x1b[38;5;46ma\x1b[38;2;31;0;255mb\x1b[38:2::255:0:255mc\x1b[md'), [
    'a:green/',
    'b:blue/',
    'c:magenta/',
    'd:/',
  ]);
});

test('a log line loses all other escape sequences and control characters', (t) => {
  const link = '\x1b]8;;https://example.com\x1b\\text\x1b]8;;\x07';
  t.is(plainText(`\x1b[2J\x1b[?25l\x1bc${link}\r\b\u202e\t<b>\x1b[3`), 'text\t<b>');
  const pieces = fc.constantFrom(...'\x1b\x1b[]m;31\x07\x9ba\\'.split(''));
  fc.assert(
    fc.property(fc.string({ unit: pieces }), (line) => {
      const text = withMatches(colouredSpans(line), 'A\\').reduce((all, one) => all + one.text, '');
      return text === plainText(line) && !/\p{Cc}/u.test(text);
    }),
  );
});

const chunk = (atMs: number, text: string, more: Partial<LogChunk> = {}): LogChunk =>
  LogChunk.create({ taskId: 'a', atMs, line: bytes(text), ...more });

test('the ring orders lines by time, and earlier snapshots stay as they were', (t) => {
  const ring = new LogRing();
  for (const one of [chunk(1, 'one'), chunk(3, 'three'), chunk(3, 'four')]) ring.add(one);
  const before = ring.snapshot();
  for (const one of [chunk(3, 'five'), chunk(2, '\x1b[31mtwo', { taskId: 'b' })]) ring.add(one);
  const { lines } = ring.snapshot();
  t.is(lines.map(({ text }) => plainText(text)).join(), 'one,two,three,four,five');
  t.is(before.lines.length, 3);
  t.is(
    downloadText(lines.slice(1, 2), ({ taskId }) => taskId),
    '1970-01-01T00:00:00.002Z b | two\n',
  );
});

test('the ring is bounded in lines and in characters, and counts what it drops', (t) => {
  for (const [count, text] of [
    [linesMax + 7_000, 'x'],
    [1_200, 'x'.repeat(lineLengthMax)],
  ] as const) {
    const [ring, one] = [new LogRing(), chunk(0, text)];
    for (let atMs = 0; atMs < count; atMs++) ring.add({ ...one, atMs });
    const { lines, dropped } = ring.snapshot();
    t.true(lines.length <= linesMax && lines.length * text.length <= charactersMax);
    t.deepEqual([lines[0]?.atMs, lines.at(-1)?.atMs], [dropped, count - 1]);
  }
});

test('a line in several chunks is one line that says it was cut', (t) => {
  const ring = new LogRing();
  ring.add(chunk(1, 'start', { isContinued: true }));
  ring.add(chunk(1, 'other', { taskId: 'b' }));
  ring.add(chunk(1, 'middle', { isContinued: true }));
  for (const text of ['end', 'next']) ring.add(chunk(1, text));
  t.deepEqual(
    ring.snapshot().lines.map(({ text }) => plainText(text)),
    ['start … (the rest of this line is left out)', 'other', 'next'],
  );
});

test('a row of the pane belongs to the line that wraps over it', (t) => {
  const widths = [0, 10, 11, 25].map((width) => ({ width }));
  const rows = firstRows(widths, 10, 0);
  t.deepEqual(
    [-5, 0, 1, 2, 3, 4, 6, 99].map((row) => lineAt(rows, row)),
    [0, 0, 1, 2, 2, 3, 3, 3],
  );
  t.is(firstRows(widths, 10, 1).at(-1), 11);
});

test('a search is text in any case unless it is a pattern, and a closed period is not followed', async (t) => {
  const range = { since: '', until: '' };
  const query = { stack: 'shop', service: '', task: '', search: 'a.b (', isPattern: false, range };
  const options = logOptionsOf(query, 10, 0);
  const isWanted = await compileLogFilter(options);
  t.deepEqual([isWanted(bytes('x A.B (y')), isWanted(bytes('axb ('))], [true, false]);
  t.is(logsCommand(query, options), "tsctl stack logs -f --tail 200 --grep '(?i)a\\.b \\(' shop");
  const past = { ...query, search: '', range: { since: '2h', until: '1970-01-01T02:00:00Z' } };
  t.like(logOptionsOf(past, 10, 3 * 3_600_000), {
    follow: false,
    sinceMs: 3_600_000,
    untilMs: 7_200_000,
  });
});

const convert = (text: string, more: Partial<Draft> = {}) =>
  convertDraft({ name: 'shop', text, variables: '', files: new Map(), isPruning: false, ...more });
const web = (...lines: string[]): string =>
  ['services:', '  web:', '    image: nginx', ...lines.map((line) => `    ${line}`)].join('\n');

test('the errors of a draft have their lines', async (t) => {
  const { spec, findings } = await convert(web('portz: []', 'ports: ["x:y"]'));
  t.is(spec, undefined);
  t.deepEqual(
    findings.map(({ line, isError }) => [line, isError]),
    [
      [4, true],
      [5, true],
    ],
  );
  t.regex(findings[0]?.text ?? '', /^services\.web.*portz/);
  t.like((await convert('services:\n  web: [')).findings[0], { isError: true, line: 2 });
});

test('a draft takes its variables from the form, and its name from the form or the file', async (t) => {
  const text = web('environment: {KEY: "$KEY", OTHER: "$OTHER"}');
  const { spec, findings, hidden } = await convert(text, { variables: 'KEY=hunter2' });
  t.deepEqual(spec?.services[0]?.task?.containers[0]?.env, ['KEY=hunter2', 'OTHER=']);
  t.like(findings, [{ isError: false, line: 4 }]);
  t.true(hidden.has('hunter2'));
  t.is((await convert(web(), { name: '' })).spec?.name, '');
  t.is((await convert(`name: blog\n${web()}`, { name: '' })).spec?.name, 'blog');
});

test('a draft asks for each local file, and mounts none as empty unless told to', async (t) => {
  const text = `${web('env_file: ../web.env', 'volumes: ["./html:/html:ro"]', 'secrets: [key]')}
secrets: {key: {file: key.pem}}`;
  const files = new Map<string, LocalFile>();
  const file = (content: string): LocalFile => ({
    kind: 'file',
    data: bytes(content),
    isExecutable: false,
  });
  for (const [path, line, chosen] of [
    ['../web.env', 4, file('A=1')],
    ['html', 5, { kind: 'missing' }],
    ['key.pem', 7, file('key')],
  ] as const) {
    const { spec, needs, findings } = await convert(text, { files });
    t.is(spec, undefined);
    t.true(needs.some((need) => need.path === path));
    t.is(findings[0]?.line, line);
    t.true(findings[0]?.text.includes(` ${path}: a browser cannot read it`), findings[0]?.text);
    files.set(path, chosen);
  }
  const { spec } = await convert(text, { files });
  t.deepEqual(spec?.secrets[0]?.data, bytes('key'));
  t.deepEqual(spec?.services[0]?.task?.containers[0]?.env, ['A=1']);
});

test('a draft lists all the files that it needs at once', async (t) => {
  const text = `${web('env_file: web.env', 'volumes: ["./html:/html"]', 'secrets: [key]')}
secrets: {key: {file: key.pem}}`;
  const { needs } = await convert(text);
  t.is(needs.map(({ path }) => path).join(), 'web.env,html,key.pem');
});

test('a mounted file keeps its deployed permissions, and a plan warns of those it cannot keep', async (t) => {
  const key: RegularFile = { kind: 'file', data: bytes('k'), isExecutable: false };
  const text = `${web('volumes: ["./key:/key:ro", "./site:/site"]', 'configs: [own]')}
configs: {own: {content: x}}`;
  const convertWith = async (file: LocalFile) => {
    const site: LocalFile = { kind: 'folder', files: new Map([['a', key]]) };
    const made = await convert(text, {
      files: new Map([
        ['key', file],
        ['site', site],
      ]),
    });
    return { ...made, spec: StackSpec.create(made.spec) };
  };
  const onDisk = await convertWith({ ...key, access: { mode: 0o600, uid: 7, gid: 8 } });
  const { spec, guesses } = await convertWith(key);
  t.notDeepEqual(spec, onDisk.spec);
  const kept = withDeployedPermissions(spec, onDisk.spec.services, new Set(['shop_own']));
  t.deepEqual(kept.spec, onDisk.spec);

  const titles = (kind: StackChangeKind, own = guesses): string[] => {
    const objects = own.map(({ type, name }) => PlannedObject.create({ kind, type, name }));
    const plan = ChangePlan.create({ objects });
    return cautionsOf(plan, { unset: [], guesses: own }).map(({ title }) => title);
  };
  t.deepEqual(titles(StackChangeKind.CREATED), [
    'Copied without permissions: /site in shop_web, /key in shop_web',
  ]);
  t.deepEqual(titles(StackChangeKind.UPDATED, kept.guesses), [
    'Permissions and empty folders may be lost: /site in shop_web',
  ]);
  t.deepEqual(cautionsOf(ChangePlan.create(), { unset: [], guesses }), []);
  const modes = PlannedField.create({
    path: 'configs',
    before: '[{"mode":256}]',
    after: '[{"mode":292}]',
  });
  t.like(fieldValues(modes), { before: ['mode=0400'], after: ['mode=0444'] });
});

test('changes hide the values of variables, and a variable that becomes empty stands out', async (t) => {
  const text = web('environment: {A: "$A", B: "$B", C: same}');
  const old = await convert(text, { variables: 'A=hunter2\nB=hunter3' });
  const next = await convert(text, { variables: 'B=hunter4' });
  const objects = stackChanges(StackSpec.create(old.spec), StackSpec.create(next.spec));
  t.like(objects, [{ name: 'shop_web', fields: [{ path: 'env' }] }]);
  t.like(objects[0]?.fields.map(withoutVariableValues).map(fieldValues), [
    { before: ['A=(hidden)', 'B=(hidden)'], after: ['A=(empty)', 'B=(hidden, changed)'] },
  ]);
  t.deepEqual(
    cautionsOf(ChangePlan.create({ objects }), next).map(({ title }) => title),
    ['Not set, and so empty: A', 'Would lose its value: A of shop_web'],
  );
  const side = (value: string): string => JSON.stringify([{ name: 'side', env: [`A=${value}`] }]);
  const inner = PlannedField.create({ path: 'containers', before: side('x'), after: side('y') });
  t.like(withoutVariableValues(inner), {
    before: side('(hidden)'),
    after: side('(hidden, changed)'),
  });
});

test('a volume shows a lost node, and a backup that fails or is overdue', (t) => {
  const backup = VolumeBackupPolicy.create({ nodeId: 'other', periodMs: 100 });
  const volume = (last: Partial<VolumeBackup>): Volume =>
    Volume.create({
      nodeId: 'n',
      spec: VolumeSpec.create({ backup }),
      lastBackup: VolumeBackup.create(last),
    });
  t.is(backupState(volume({ atMs: 850 }), 1_000).text, 'Backed up');
  t.is(backupState(volume({ atMs: 700 }), 1_000).text, 'Overdue');
  const beside = { ...volume({ atMs: 850 }), nodeId: backup.nodeId };
  t.is(backupState(beside, 1_000).text, 'On the same node');
  t.like(backupState(volume({ atMs: 990, error: 'full' }), 1_000), { tone: 'bad', note: 'full' });
  const down = Node.create({ id: 'n', status: NodeStatus.create({ state: NodeState.DOWN }) });
  t.is(volumeState(volume({}), down).text, 'Node down');
  const users = volumeUsers(new Map([['data-{{.Task.Slot}}', ['db']]]));
  t.deepEqual([users('data-2'), users('logs')], [['db'], []]);
});

test('a route without tasks is broken unless it is idle', (t) => {
  t.is(routeState(RouteStatus.create({ desiredTasks: 2 })).tone, 'bad');
  t.is(routeState(RouteStatus.create({ holdsRequests: true })).text, 'Idle');
  const expiring = CertificateStatus.create({ state: CertificateState.VALID, warning: 'soon' });
  t.like(certificateState(expiring), { tone: 'warn', note: 'soon' });
});

test('newer events never hide a hole, and old ones go by whole commits', (t) => {
  const page = (versions: number[], nextVersion = 0): ListEventsResponse =>
    ListEventsResponse.create({
      events: versions.map((version) => RecordedEvent.create({ version })),
      nextVersion,
    });
  t.deepEqual(withNewer(page([3, 2], 2), page([5]), 10), page([5, 3, 2], 2));
  t.deepEqual(withNewer(page([3, 2]), page([9, 8], 8), 10), page([9, 8], 8));
  t.deepEqual(withNewer(page([3, 3, 3, 2]), page([5]), 2), page([5, 3, 3, 3], 3));
  const attributes = { name: 'web', 'replicas.old': '2', 'replicas.new': '3', node: 'id' };
  t.deepEqual(
    eventDetails(RecordedEvent.create({ attributes }), (text) => (text === 'id' ? 'host1' : text)),
    [
      ['node', 'host1'],
      ['replicas', '2 → 3'],
    ],
  );
});

test('the form of a role grants what it shows, and nothing that it hides', (t) => {
  const grant = (role: Role, stackPattern: string, hasHostAccess = false): Grant =>
    Grant.create({ role, stackPattern, hasHostAccess });
  const present = [grant(Role.DEPLOYER, 'shop', true), grant(Role.DEPLOYER, 'team-*', true)];
  const form = formOf(present);
  t.deepEqual(grantsIn(form), present);
  t.deepEqual(grantsIn({ ...form, role: 'viewer', stacks: 'a' }), [grant(Role.VIEWER, 'a')]);
  t.is(
    grantFlags({ ...form, stacks: '', hasHostAccess: false }, true).join(' '),
    '--role deployer --all-stacks --host-access=false',
  );
});
