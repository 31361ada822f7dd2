/** The scenarios that test/e2e/kubernetes-scenarios.ts runs. */
import test from 'ava';
import { readRecordings, readScenarios } from '#test/_support/kubernetes-scenarios/scenario';

const scenarios = readScenarios();

test('each scenario was recorded from Kubernetes as it is now written', (t) => {
  for (const [topic, own] of Map.groupBy(scenarios, (one) => one.topic))
    t.deepEqual(
      Object.entries(readRecordings(topic)).map(([name, { digest }]) => [name, digest]),
      own.map(({ name, digest }) => [name, digest]),
      `run scripts/record-kubernetes.ts ${topic}`,
    );
});

test('each scenario has a namespace of its own', (t) => {
  t.is(new Set(scenarios.map(({ name }) => name)).size, scenarios.length);
  for (const { name } of scenarios) t.regex(name, /^[a-z][a-z\d-]{1,39}$/);
});
