/** Runs the steps of a scenario on either platform. */
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { CommandResult } from '../command.ts';
import { poll } from '../poll.ts';
import type { Answer, PodCounts, Scenario, Step } from './scenario.ts';

export interface Target {
  readonly namespace: string;
  /** In lower case. */
  readonly kind: string;
  readonly name: string;
  readonly index: number | undefined;
}

export interface Platform {
  /** False if the manifest is refused. */
  apply(namespace: string, manifest: string, waits: boolean): Promise<boolean>;
  delete(namespace: string, manifest: string): Promise<void>;
  scale(target: Target, replicas: number, waits: boolean): Promise<void>;
  exec(target: Target, flags: readonly string[], argv: readonly string[]): Promise<CommandResult>;
  /** Each line begins with a timestamp and a space. */
  logs(target: Target): Promise<string>;
  pods(target: Target): Promise<readonly (keyof PodCounts)[]>;
}

export const patience = { deadlineMs: 240_000, everyMs: 2_000 };

const namespaceOf = ({ name }: Scenario, { namespace }: Step): string =>
  namespace === undefined ? name : `${name}-${namespace}`;

export const namespacesOf = (scenario: Scenario): readonly string[] => [
  ...new Set(scenario.steps.map((step) => namespaceOf(scenario, step))),
];

export const manifestOf = (objects: readonly object[]): string =>
  objects.map((one) => JSON.stringify(one)).join('\n---\n');

function inOrderOfTime(logs: string): string {
  const lines = logs.split('\n').filter((line) => line !== '');
  const timeOf = (line: string): string => line.slice(0, line.indexOf('Z'));
  return lines
    .toSorted((a, b) => Number(timeOf(a) > timeOf(b)) - Number(timeOf(a) < timeOf(b)))
    .map((line) => line.slice(line.indexOf(' ') + 1))
    .join('\n');
}

async function answerOf(platform: Platform, namespace: string, step: Step): Promise<Answer | null> {
  const path = step.scale ?? step.exec ?? step.logs ?? step.pods ?? '';
  const [kind = '', name = '', index] = path.toLowerCase().split('/');
  const target = { namespace, kind, name, index: index === undefined ? undefined : Number(index) };
  const waits = step.detach !== true;
  const text = (lines: string): string =>
    step.sorted === true ? lines.trimEnd().split('\n').toSorted().join('\n') : lines.trimEnd();
  if (step.apply !== undefined)
    return (await platform.apply(namespace, manifestOf(step.apply), waits))
      ? 'accepted'
      : 'refused';
  if (step.exec !== undefined) {
    const flags = step.container === undefined ? [] : ['--container', step.container];
    // The last line tells the script's exit code from a failure of exec itself.
    const argv = ['sh', '-c', 'sh -c "$0" 2>&1; echo "[exit $?]"', step.run ?? ''];
    const { stdout, stderr } = await platform.exec(target, flags, argv);
    if (!/\[exit \d+\]\n$/.test(stdout)) throw new Error(`exec failed: ${stderr}${stdout}`);
    return text(stdout.replace(/\[exit 0\]\n$/, ''));
  }
  if (step.logs !== undefined) return text(inOrderOfTime(await platform.logs(target)));
  if (step.pods !== undefined) {
    const counts: PodCounts = {};
    for (const state of (await platform.pods(target)).toSorted())
      counts[state] = (counts[state] ?? 0) + 1;
    return counts;
  }
  if (step.delete !== undefined) await platform.delete(namespace, manifestOf(step.delete));
  else if (step.scale !== undefined) await platform.scale(target, step.replicas ?? 1, waits);
  else if (step.sleep !== undefined) await delay(step.sleep * 1_000);
  else throw new Error(`a step has no action: ${JSON.stringify(step)}`);
  return null;
}

const matches = (answer: Answer | null, until: Answer): boolean =>
  typeof until === 'string' && typeof answer === 'string'
    ? new RegExp(until, 'm').test(answer)
    : isDeepStrictEqual(answer, until);

/** The answer of each step. With `isOriginal` unset, a step that differs waits for Tessera's answer instead. */
export async function runScenario(
  platform: Platform,
  scenario: Scenario,
  isOriginal = false,
): Promise<readonly (Answer | null)[]> {
  const answers: (Answer | null)[] = [];
  for (const step of scenario.steps) {
    const { until, differs } = step;
    let answer: Answer | null = null;
    const look = async (): Promise<boolean> => {
      answer = await answerOf(platform, namespaceOf(scenario, step), step);
      return differs === undefined || isOriginal
        ? matches(answer, until ?? '')
        : isDeepStrictEqual(answer, differs.answer);
    };
    const what = `step ${answers.length + 1} answers ${JSON.stringify(until)}`;
    if (until === undefined) await look();
    else await poll(what, look, { ...patience, describe: () => JSON.stringify(answer) });
    answers.push(answer);
  }
  return answers;
}
