/** Scenarios that run unchanged on Kubernetes and on Tessera: their files, and the answers that Kubernetes gave. */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { busyboxImage } from '../../../scripts/busybox-image.ts';
import { buildImage, ociArchive } from '../../../scripts/image-archive.ts';

/** Pods by state. A count of 0 is left out. */
export type PodCounts = Partial<Record<'ready' | 'unready' | 'succeeded' | 'failed', number>>;
export type Answer = string | PodCounts;

/** One action and its options. A target is `KIND/NAME`, or `KIND/NAME/INDEX` for one pod of a StatefulSet or indexed Job. */
export interface Step {
  /** Applies objects and waits for their workloads. Answers `accepted` or `refused`. */
  readonly apply?: readonly object[];
  /** Deletes objects, and waits until their pods are gone. */
  readonly delete?: readonly object[];
  /** Scales the target to `replicas`, and waits. */
  readonly scale?: string;
  /** Runs the shell script `run` in a pod of the target. Answers its output, and its exit code unless that is 0. */
  readonly exec?: string;
  /** Answers the lines of all pods and containers of the target, in the order of time. */
  readonly logs?: string;
  /** Answers the `PodCounts` of the target. */
  readonly pods?: string;
  /** Seconds, to show that something does not happen. */
  readonly sleep?: number;

  readonly run?: string;
  readonly container?: string;
  readonly replicas?: number;
  /** `apply` and `scale` do not wait. */
  readonly detach?: boolean;
  /** Sorts the lines of the answer. */
  readonly sorted?: boolean;
  /** Repeats the step until its answer matches this regular expression, or has exactly these counts. */
  readonly until?: Answer;
  /** Replaces `__KEY__` in the step. A string that is nothing else gets the value's type, and null removes its field. */
  readonly with?: Readonly<Record<string, unknown>>;
  /** Acts in a second namespace, `__NAMESPACE__-SUFFIX`. */
  readonly namespace?: string;
  /** A difference that stays: Tessera's answer, and a regular expression for the warning or error of an `apply` about it. */
  readonly differs?: { readonly answer: Answer; readonly message: string };
}

export interface Scenario {
  readonly topic: string;
  /** Unique among all topics, and the name of its namespace. */
  readonly name: string;
  readonly steps: readonly Step[];
  /** Changes with everything that Kubernetes gets to see. */
  readonly digest: string;
}

export interface Recording {
  readonly kubernetes: string;
  readonly digest: string;
  /** One for each step; null if the step has none. */
  readonly answers: readonly (Answer | null)[];
}

function substitute(value: unknown, values: Readonly<Record<string, unknown>>): unknown {
  if (Array.isArray(value)) return value.map((one) => substitute(one, values));
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(
      Object.entries(value).map(([key, one]) => [key, substitute(one, values)]),
    );
  if (typeof value !== 'string') return value;
  const whole = /^__([A-Z]+)__$/.exec(value)?.[1];
  if (whole !== undefined) return values[whole] ?? undefined;
  return value.replace(/__([A-Z]+)__/g, (_, key: string) => `${(values[key] ?? '') as string}`);
}

export const answersFile = (topic: string): string =>
  join(import.meta.dirname, 'answers', `${topic}.yaml`);

/** All files of `topics/`. Keys that start with `x-` only hold anchors. */
export function readScenarios(): readonly Scenario[] {
  const folder = join(import.meta.dirname, 'topics');
  return readdirSync(folder).flatMap((file) => {
    const text = readFileSync(join(folder, file), 'utf8');
    const all = parse(text, { merge: true, maxAliasCount: -1 }) as Record<string, Step[]>;
    return Object.entries(all)
      .filter(([name]) => !name.startsWith('x-'))
      .map(([name, written]) => {
        const steps = written.map(
          ({ with: values, ...step }) => substitute(step, { ...values, NAMESPACE: name }) as Step,
        );
        const seen = JSON.stringify(steps.map((step) => ({ ...step, differs: undefined })));
        const digest = createHash('sha256').update(seen).digest('hex').slice(0, 12);
        return { topic: file.replace(/\.yaml$/, ''), name, steps, digest };
      });
  });
}

/** By the name of the scenario. */
export function readRecordings(topic: string): Record<string, Recording> {
  const file = answersFile(topic);
  return existsSync(file) ? (parse(readFileSync(file, 'utf8')) as Record<string, Recording>) : {};
}

/** An archive of busybox as `box:1`, and as `box:app` with the user `app`. */
export async function scenarioImages(): Promise<Uint8Array> {
  const sources = [
    busyboxImage(['docker.io/library/box:1']),
    busyboxImage(['docker.io/library/box:app'], { User: 'app' }),
  ];
  return await ociArchive(await Promise.all(sources.map((one) => buildImage(one))));
}
