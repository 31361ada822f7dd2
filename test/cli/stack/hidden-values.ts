/** A value from an env file, or a credential, is printed by no plan, diff or message, whatever files are at hand. */
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { storeVersion } from '#manager/store/stored-versions';
import { withHiddenSides } from '#spec/plan/hidden-values';
import { tsctl } from '#test/_support/fake-cli';
import { aCheckout, aManager, detached } from '#test/_support/stack-cli';

const compose = (level: string): string =>
  `services: {db: {image: a, command: "run --with $A", labels: {note: "x-\${A}"}, environment: {A: "\${A}", LEVEL: ${level}}}}`;

async function deployedTwice(t: ExecutionContext) {
  const daemon = await aManager(storeVersion);
  const run = async (...args: readonly string[]): Promise<string> => {
    const { out, err } = await tsctl(daemon, args);
    return out + err;
  };
  for (const level of ['one', 'two']) {
    const files = { 'compose.yaml': compose(level), '.env': `A=geheim-${level}\nUNUSED=unsent` };
    await run(...detached, ...(await aCheckout(t, files)));
  }
  return { daemon, run };
}

test('the cluster remembers which values came from env files', async (t) => {
  const { daemon, run } = await deployedTwice(t);
  const without = await aCheckout(t, { 'compose.yaml': compose('three') });
  const other = await aCheckout(t, { 'compose.yaml': compose('three'), '.env': 'A=geheim-3' });
  for (const args of [
    ['stack', 'diff', 'shop'],
    ['stack', 'diff', ...without],
    ['stack', 'diff', ...other],
    ['service', 'diff', 'shop_db'],
    [...detached, '--dry-run', ...without],
    [...detached, '--dry-run', '--format', 'json', ...without],
    'service update --dry-run --format text --args x --env-add A=1 --env-add LEVEL=x shop_db'.split(
      ' ',
    ),
  ]) {
    const text = await run(...args);
    t.notRegex(text, /geheim/, args.join(' '));
    t.regex(text, /A=\(hidden, changed\)/, args.join(' '));
    t.regex(text, /LEVEL=two/, args.join(' '));
  }
  t.regex(await run('stack', 'diff', '--show-values', 'shop'), /A=geheim-two/);
  t.notRegex(JSON.stringify(daemon.requests), /unsent/);
});

test('credentials are known by their names, also from the shell or an earlier version', async (t) => {
  const daemon = await aManager();
  const fileWith = (version: string) => ({
    'compose.yaml': `services: {db: {image: a, command: "run geheim-${version}", environment: {DB_PASSWORD: geheim-${version}, DB: "pg://a:${version}-geheim@b", PASSWORD_FILE: /${version}}}}`,
  });
  await tsctl(daemon, [...detached, ...(await aCheckout(t, fileWith('old')))]);
  const next = await aCheckout(t, fileWith('new'));
  for (const command of [
    ['stack', 'diff'],
    [...detached, '--dry-run'],
  ]) {
    const { out } = await tsctl(daemon, [...command, ...next]);
    t.notRegex(out, /geheim/);
    t.regex(out, /PASSWORD_FILE=\/new/);
  }
});

test('errors do not quote a credential', async (t) => {
  const daemon = await aManager();
  for (const field of ['ports: ["$TOKEN"]', 'image: "A$TOKEN"', 'stop_grace_period: $TOKEN']) {
    const service = field.startsWith('image') ? field : `image: a, ${field}`;
    const files = { 'compose.yaml': `services: {db: {${service}}}`, '.env': 'TOKEN=geheim' };
    const { code, err } = await tsctl(daemon, [...detached, ...(await aCheckout(t, files))]);
    t.not(code, 0, field);
    t.regex(err, /\(hidden\)/, field);
    t.notRegex(err, /geheim/, field);
  }
});

test("a diff hides the credentials among a chart's values, and shows the others", (t) => {
  const release = (version: string) => ({
    chart: { values: JSON.stringify({ auth: { password: `geheim-${version}` }, tag: version }) },
  });
  t.deepEqual(withHiddenSides([release('1'), release('2')], []), [
    { chart: { values: { auth: { password: '(hidden)' }, tag: '1' } } },
    { chart: { values: { auth: { password: '(hidden, changed)' }, tag: '2' } } },
  ]);
});
