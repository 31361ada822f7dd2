/**
 * Runs the scenarios of `docker-scenarios/TOPIC.ts` and compares what they see with `TOPIC.json`. With DOCKERD=1 they run against
 * dockerd, and write those files. ONLY is a regular expression for `TOPIC/NAME`.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import test from 'ava';
import { startEngine } from '#test/_support/docker-scenarios/engines';
import type { Engine } from '#test/_support/docker-scenarios/engines';
import { ScenarioRun } from '#test/_support/docker-scenarios/scenario';
import type { Observations, Scenario, Scenarios } from '#test/_support/docker-scenarios/scenario';

type Fixtures = Record<string, { readonly dockerd: unknown; readonly seen: Observations }>;

const folder = join(import.meta.dirname, 'docker-scenarios');
const only = new RegExp(process.env['ONLY'] ?? '');
const isRecording = process.env['DOCKERD'] === '1';
let engine: Engine | undefined;

test.before(async () => {
  engine = await startEngine(process.env['LAB'] ?? 'dscenarios');
});
test.after.always(() => engine?.close());

/** Each runs one scenario after the other. */
const lanes: Promise<unknown>[] = Array.from({ length: 4 }, () => Promise.resolve());

function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const result = (lanes.shift() ?? Promise.resolve()).then(work);
  lanes.push(result.catch(() => undefined));
  return result;
}

async function observe(title: string, scenario: Scenario): Promise<Fixtures[string]> {
  if (engine === undefined) throw new Error('the engine has not started');
  const s = new ScenarioRun(title, engine.clients);
  try {
    await scenario.run(s);
    return { dockerd: (await s.api('GET /version'))['Version'], seen: s.seen };
  } finally {
    await s.close();
  }
}

for (const file of readdirSync(folder).filter((name) => name.endsWith('.ts'))) {
  const topic = basename(file, '.ts');
  const { scenarios } = (await import(join(folder, file))) as { scenarios: Scenarios };
  const path = join(folder, `${topic}.json`);
  const fixtures = (existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {}) as Fixtures;
  for (const [name, scenario] of Object.entries(scenarios)) {
    const title = `${topic}/${name}`;
    if (!only.test(title)) continue;
    (scenario.isAlone === true ? test.serial : test)(`long: ${title}`, async (t) => {
      const observed = await inTurn(() => observe(title, scenario));
      t.notDeepEqual(observed.seen, {});
      if (isRecording) {
        fixtures[name] = observed;
        const current = Object.fromEntries(
          Object.keys(scenarios).map((one) => [one, fixtures[one]]),
        );
        writeFileSync(path, `${JSON.stringify(current, undefined, 2)}\n`);
        return;
      }
      const original = fixtures[name]?.seen;
      t.truthy(original, 'record the scenario with DOCKERD=1');
      t.deepEqual(observed.seen, { ...original, ...scenario.differs });
    });
  }
}
