/**
 * `make demo`: starts three hosts on this machine, deploys the README's Compose file with three replicas, and requests its
 * name over HTTPS from each host. Removes the lab at the end unless KEEP=1 is set, which ends with a link to the dashboard.
 * Exit code 1 on failure.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { must, node, project, requireNode, secondsSince } from './steps.ts';

const lab = 'demo';
// So that the demo uses its own lab, even if the current context changes in the meantime.
process.env['TESSERA_CONTEXT'] = `lab-${lab}`;
const tsctl = `${project}/bin/tsctl`;
const composeFile = 'build/demo.yaml';
const rootFile = 'build/demo-ca.pem';
const name = 'shop.test';

interface NodeJson {
  readonly status: { readonly address: string };
}

/** Prints the command line, then its output. */
async function show(...args: readonly string[]): Promise<string> {
  console.log(`\n$ tsctl ${args.join(' ')}`);
  return await must([tsctl, ...args], { onLine: (line) => console.log(line) });
}

/** The README's example, with an image and a name that need neither a registry nor DNS. */
function writeComposeFile(): void {
  const [, example = ''] =
    /```yaml\n(.*?)```/s.exec(readFileSync(`${project}/README.md`, 'utf8')) ?? [];
  const text = example
    .replace('image: nginx', 'image: web:latest\n    init: true')
    .replace('shop.example.com', name);
  writeFileSync(`${project}/${composeFile}`, text);
  console.log(`\n$ cat ${composeFile}\n${text.trimEnd()}`);
}

/** Each replica answers with its own name. Retries until all three have, since a server may need a moment to listen. */
async function requestReplicas(address: string): Promise<void> {
  const flags = ['--cacert', rootFile, '--resolve', `${name}:443:${address}`];
  const url = `https://${name}/?[1-3]`;
  const curl = ['curl', '--silent', '--show-error', '--fail', '--noproxy', '*', '--max-time', '10'];
  console.log(`\n$ curl ${flags.join(' ')} '${url}'`);
  for (const endAt = performance.now() + 30_000; ; await delay(100)) {
    try {
      const answers = (await must([...curl, '--fail-early', ...flags, url])).trim();
      if (new Set(answers.split('\n')).size !== 3)
        throw new Error(`expected answers of 3 replicas, got:\n${answers}`);
      console.log(answers);
      return;
    } catch (error) {
      if (performance.now() > endAt) throw error;
    }
  }
}

async function demo(): Promise<void> {
  await must([tsctl, 'lab', 'down', '--name', lab]);
  await must([node, 'scripts/make-image.ts']);
  await show('lab', 'up', '--name', lab, '--hosts', '3');
  await show('node', 'ls');
  await show('image', 'load', 'build/busybox.tar');
  writeComposeFile();
  await show('stack', 'deploy', '--compose-file', composeFile, 'shop');
  await show('service', 'ps', 'shop_web');
  console.log(`\n$ tsctl certificate ca --private >${rootFile}`);
  writeFileSync(`${project}/${rootFile}`, await must([tsctl, 'certificate', 'ca', '--private']));
  const nodes = JSON.parse(await must([tsctl, 'node', 'ls', '--format', 'json'])) as NodeJson[];
  if (nodes.length !== 3) throw new Error(`expected 3 nodes, found ${nodes.length}`);
  for (const { status } of nodes) await requestReplicas(status.address.replace(/:\d+$/, ''));
}

/** At the lab's gateway, since the link must work after this program has ended. */
async function showDashboard(): Promise<void> {
  await must([tsctl, 'cluster', 'update', '--gateway-port', '7443']);
  const [link] =
    /^https:\S+/m.exec(await must([tsctl, 'dashboard', '--gateway', '--no-open'])) ?? [];
  console.log(
    "demo: this link opens the dashboard once, within 10 minutes. Your browser will warn of the lab's own\n" +
      `      certificate; 'bin/tsctl dashboard' gives you a new link without that warning.\n\n${link}`,
  );
}

requireNode();
const startedAt = performance.now();
const isKept = process.env['KEEP'] === '1';
try {
  await demo();
  console.log(
    `\ndemo: passed: 3 nodes ready, web 3/3, all replicas responded at https://${name} on each node (${secondsSince(startedAt)})`,
  );
} catch (error) {
  console.error(`demo: failed: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
} finally {
  if (isKept)
    console.log(
      `demo: the lab is still running: try 'bin/tsctl service scale shop_web=2', remove it with 'bin/tsctl lab down --name ${lab}'`,
    );
  else await show('lab', 'down', '--name', lab);
}
if (isKept && process.exitCode === undefined) await showDashboard();
