/** Compares what containers observe on Tessera with the recorded answers of Kubernetes. Select scenarios with `--match`. */
import test from 'ava';
import { namespacesOf, runScenario } from '#test/_support/kubernetes-scenarios/run';
import {
  readRecordings,
  readScenarios,
  scenarioImages,
} from '#test/_support/kubernetes-scenarios/scenario';
import { tesseraPlatform } from '#test/_support/kubernetes-scenarios/tessera';
import { Lab, registerLabCleanup } from '#test/_support/lab';

let lab: Lab;
let freePlaces = Number(process.env['AT_ONCE'] ?? 8);
const waiting: (() => void)[] = [];

async function takePlace(): Promise<void> {
  if (--freePlaces < 0) await new Promise<void>((resolve) => waiting.push(resolve));
}

function leavePlace(): void {
  freePlaces++;
  waiting.shift()?.();
}

test.before('a lab of one host, as the recorded cluster had one node', async () => {
  lab = await Lab.up(process.env['LAB'] ?? 'kubernetes-scenarios', 1, 1);
  await lab.setHeartbeat('long');
  await lab.tsctl(['image', 'load', '-'], { input: await scenarioImages() });
});

registerLabCleanup(test, () => lab);

for (const scenario of readScenarios())
  test(`${scenario.topic}: ${scenario.name}`, async (t) => {
    const recorded = readRecordings(scenario.topic)[scenario.name]?.answers;
    const messages: string[] = [];
    await takePlace();
    t.teardown(async () => {
      for (const stack of namespacesOf(scenario)) {
        if (!t.passed) {
          const tasks = await lab.tryTsctl(['stack', 'ps', '--no-trunc', stack]);
          t.log(`${messages.join('')}${tasks.stdout}`);
        }
        await lab.tryTsctl(['stack', 'rm', '--detach', stack]);
      }
      leavePlace();
    });
    t.deepEqual(
      await runScenario(tesseraPlatform(lab, messages), scenario),
      recorded?.map((answer, index) => scenario.steps[index]?.differs?.answer ?? answer),
    );
    for (const { differs } of scenario.steps)
      if (differs !== undefined) t.regex(messages.join(''), new RegExp(differs.message));
  });
