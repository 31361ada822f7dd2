/**
 * Runs the scenarios of test/_support/kubernetes-scenarios on a real Kubernetes with one node, and saves its answers.
 * Usage: [KUBECTL=COMMAND] record-kubernetes.ts TOPIC [SCENARIO...], which without names records what is new or changed;
 * or record-kubernetes.ts --images FILE, which writes the images that the node needs.
 */
import { writeFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { mapBounded, messageOf } from '#lib';
import { run } from '#test/_support/command';
import { kubernetesPlatform } from '#test/_support/kubernetes-scenarios/kubernetes';
import { namespacesOf, runScenario } from '#test/_support/kubernetes-scenarios/run';
import {
  answersFile,
  readRecordings,
  readScenarios,
  scenarioImages,
} from '#test/_support/kubernetes-scenarios/scenario';
import type { Recording, Scenario } from '#test/_support/kubernetes-scenarios/scenario';
import { poll } from '#test/_support/poll';

const command = (process.env['KUBECTL'] ?? 'kubectl').split(' ');
const kubectl = (...args: readonly string[]): Promise<string> => run([...command, ...args]);
/** Only namespaces with this label are ever deleted. */
const label = 'tessera.io/scenario';

async function record(scenario: Scenario, kubernetes: string): Promise<Recording> {
  const remove = ['delete', 'namespaces', '--selector', `${label}=${scenario.name}`];
  await kubectl(...remove);
  try {
    for (const name of namespacesOf(scenario)) {
      const metadata = { name, labels: { [label]: scenario.name } };
      const input = JSON.stringify({ apiVersion: 'v1', kind: 'Namespace', metadata });
      await run([...command, 'create', '-f', '-'], { input });
      await poll('pods can be created', () => kubectl('-n', name, 'get', 'sa', 'default'));
    }
    const answers = await runScenario(kubernetesPlatform(command), scenario, true);
    return { kubernetes, digest: scenario.digest, answers };
  } finally {
    await kubectl(...remove, '--wait=false');
  }
}

async function recordTopic(topic: string, names: readonly string[]): Promise<void> {
  const all = readScenarios().filter((one) => one.topic === topic);
  const unknown = names.find((name) => !all.some((one) => one.name === name));
  if (all.length === 0 || unknown !== undefined)
    throw new Error(`topic '${topic}' has no scenario ${unknown ?? 'at all'}`);
  const recordings = readRecordings(topic);
  const chosen = all.filter(({ name, digest }) =>
    names.length > 0 ? names.includes(name) : recordings[name]?.digest !== digest,
  );
  const { serverVersion } = JSON.parse(await kubectl('version', '-o', 'json')) as {
    serverVersion: { gitVersion: string };
  };
  const save = (): void => {
    const kept = Object.fromEntries(all.map(({ name }) => [name, recordings[name]]));
    const text = stringify(kept, { lineWidth: 0 });
    writeFileSync(answersFile(topic), `# Written by scripts/record-kubernetes.ts.\n${text}`);
  };
  save();
  await mapBounded(chosen, 6, async (scenario) => {
    try {
      const recording = await record(scenario, serverVersion.gitVersion);
      recordings[scenario.name] = recording;
      console.log(`${scenario.name}: ${JSON.stringify(recording.answers)}`);
      save();
    } catch (error) {
      console.error(`${scenario.name} failed: ${messageOf(error)}`);
      process.exitCode = 1;
    }
  });
}

const [first = '', ...rest] = process.argv.slice(2);
if (first === '--images') writeFileSync(rest[0] ?? 'images.tar', await scenarioImages());
else await recordTopic(first, rest);
