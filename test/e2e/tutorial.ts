/** Runs the commands of docs/getting-started/tutorial.md and compares their output. UPDATE=1 writes the output into the page. */
import { mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { Lab, noRegistries, registerLabCleanup } from '#test/_support/lab';
import { poll } from '#test/_support/poll';

const project = join(import.meta.dirname, '../..');
const path = join(project, 'docs/getting-started/tutorial.md');
const isUpdate = process.env['UPDATE'] === '1';
const folder = await mkdtemp(join(tmpdir(), 'tutorial-'));
const lab = new Lab('tutorial', ['host1', 'host2', 'host3'], folder);
registerLabCleanup(test, () => lab);

/** The lines without what differs between runs: IDs, builds, times, chosen nodes, and passing states of services. */
function general(text: string): readonly string[] {
  const lines = text
    .replaceAll(/ +/g, ' ')
    .replaceAll(/\b[a-z0-9]{25}\b|^[a-z0-9]{12}(?= shop_)/gm, 'ID')
    .replaceAll(/\b\d+\.\d+\.\d+\S*/g, 'VERSION')
    .replaceAll(/ in [\d.]+ s/g, ' in TIME')
    .replaceAll(/(?<=is replaced) host.*/g, '')
    .split('\n');
  const service = (line: string): string | undefined => /^(\w+) \d\/\d /.exec(line)?.[1];
  const isLast = (line: string, at: number): boolean =>
    service(line) === undefined ||
    !lines
      .slice(at + 1)
      .map(service)
      .includes(service(line));
  // Nodes and services finish in any order.
  return lines.filter(isLast).toSorted();
}

/** What a terminal shows. */
async function outputOf(command: string): Promise<string> {
  const offline = noRegistries.map((arg) => `--tesserad-arg=${arg}`).join(' ');
  const line = command.startsWith('tsctl lab up') ? `${command} ${offline}` : command;
  const env = { PATH: `${project}/bin:${process.env['PATH']}`, no_proxy: '*' };
  const options = { env, cwd: folder, deadlineMs: 180_000 };
  const { stdout, code } = await lab.shell(`${line} 2>&1`, options);
  if (code === (command.includes('--dry-run') ? 2 : 0)) return stdout;
  throw new Error(`'${command}' exited with ${code}: ${stdout}`);
}

test('every command of the tutorial prints what the page shows', async (t) => {
  t.timeout(600_000);
  let page = await readFile(path, 'utf8');
  await lab.down();
  await symlink(join(project, 'build'), join(folder, 'build'));
  await writeFile(join(folder, 'compose.yaml'), /```yaml\n(.*?)```/s.exec(page)?.[1] ?? '');
  const steps = [...page.matchAll(/^\$ (.+)\n((?:(?!\$ |```).*\n)*)/gm)];
  t.true(steps.length > 15, 'the commands are found');
  let grown = 0;
  for (const { 0: step, 1: command = '', 2: shown = '', index } of steps) {
    const output = await outputOf(command);
    if (command.startsWith('tsctl lab up')) await lab.setHeartbeat('long');
    if (command.includes('kill host3')) {
      // A reader waits five seconds here.
      await lab.setHeartbeat('default');
      for (const [service, count] of [
        ['shop_web', 3],
        ['shop_stock', 1],
      ] as const)
        await lab.awaitRunning(service, count, { hosts: ['host1', 'host2'], deadlineMs: 120_000 });
      await lab.setHeartbeat('long');
      await poll('the replacements are healthy', async () =>
        /1\/1.*3\/3/s.test(await lab.tsctl(['stack', 'services', 'shop'])) ? true : undefined,
      );
    }
    if (isUpdate) {
      const text = `$ ${command}\n${output}`;
      page = page.slice(0, index + grown) + text + page.slice(index + grown + step.length);
      grown += text.length - step.length;
    } else t.deepEqual(general(output), general(shown), command);
  }
  if (isUpdate) await writeFile(path, page);
});
