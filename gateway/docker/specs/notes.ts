/**
 * Reads back what was written. Docker can say the same thing in several ways (`Init: false` or nothing, one line of hosts or
 * two), and Tessera's spec has one. The notes in a spec record the difference. A note applies only while its field
 * translates as it did, so it never hides a change that was made with `tsctl`. Pure.
 */
import type { ImageDigest, ServiceSpec } from '#proto';
import { parseWith } from '../http/schema.ts';
import { specFromDocker } from './from-docker.ts';
import { serviceSpecSchema } from './schema.ts';
import { isSame } from './is-same.ts';
import type { DockerSpec } from './schema.ts';
import { specToDocker } from './to-docker.ts';

type Fields = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Their keys are the user's. */
const maps = new Set(['Labels', 'Options', 'Sysctls', 'DriverOpts']);
/** Pointers in Go: their zero value differs from a missing one. */
const pointers = new Set(['Init', 'Window', 'MaxAttempts']);
/** The cluster decides these, or they translate exactly. So notes have no values that only deployers may read. */
const unnoted = new Set(
  'Image Replicas Env Command Args Test SecretID SecretName ConfigID ConfigName'.split(' '),
);

function isUnset(name: string, value: unknown): boolean {
  if (value === undefined || pointers.has(name)) return value === undefined;
  if (typeof value !== 'object' || value === null) return !value;
  return (Array.isArray(value) || maps.has(name)) && Object.keys(value).length === 0;
}

/** Mounts are found by their target, since their order may change. */
const stepTo = (item: Fields, index: number): string =>
  `[${typeof item['Target'] === 'string' ? item['Target'] : index}]`;

function* differences(
  path: string,
  written: Fields,
  shown: Fields | undefined,
): Generator<readonly [string, string]> {
  const given = Object.entries(written).filter(([name, value]) => !isUnset(name, value));
  if (given.length === 0 && shown === undefined) yield [path, '[{}]'];
  for (const [name, value] of given) {
    if (unnoted.has(name) || (path === '' && name === 'Name')) continue;
    const [own, other] = [path === '' ? name : `${path}.${name}`, shown?.[name]];
    if (Array.isArray(value) && value.every(isObject)) {
      // They translate exactly, apart from their order.
      if (name === 'Ulimits' || name === 'GenericResources') continue;
      const others = new Map(
        (other as Fields[] | undefined)?.map((one, at) => [stepTo(one, at), one]),
      );
      for (const [index, item] of value.entries()) {
        const step = stepTo(item, index);
        if (others.has(step)) yield* differences(`${own}${step}`, item, others.get(step));
      }
    } else if (isObject(value) && !maps.has(name))
      yield* differences(own, value, other as Fields | undefined);
    else if (!isSame(value, other))
      yield [own, JSON.stringify(other === undefined ? [value] : [value, other])];
  }
}

/** `spec`, which is the translation of `written`, with the notes that make it read back the same. */
export function withNotes(spec: ServiceSpec, written: DockerSpec): ServiceSpec {
  const notes = [...differences('', written, specToDocker(spec, []))];
  const fields = Object.fromEntries(notes.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  return { ...spec, dockerNotes: notes.length === 0 ? undefined : { fields } };
}

/** Notes that the client has not changed stay as they are, since an operator may change nothing but the replicas. */
export function withUpdatedNotes(
  spec: ServiceSpec,
  read: DockerSpec,
  written: DockerSpec,
): ServiceSpec {
  const next = withNotes(spec, written);
  return isSame(next.dockerNotes, withNotes(spec, read).dockerNotes) ? spec : next;
}

/** `value` with the note applied at the end of `steps`; the same if the note does not apply. */
function noted(value: unknown, steps: readonly string[], note: readonly unknown[]): unknown {
  const [step, ...rest] = steps;
  if (step === undefined) return isSame(value, note[1]) ? note[0] : value;
  if (step.startsWith('['))
    return Array.isArray(value)
      ? (value as Fields[]).map((one, at) =>
          stepTo(one, at) === step ? noted(one, rest, note) : one,
        )
      : value;
  if (value !== undefined && !isObject(value)) return value;
  const inner = noted(value?.[step], rest, note);
  return inner === value?.[step] ? value : { ...value, [step]: inner };
}

/** The notes that the CLI causes for nearly every service. They need no check, which keeps long lists quick. */
const usualNotes = new Map([
  ['TaskTemplate.ContainerSpec.Init', '[false]'],
  ...['ContainerSpec.DNSConfig', 'ContainerSpec.Privileges', 'Placement', 'Resources']
    .concat('Resources.Limits', 'Resources.Reservations')
    .map((path) => [`TaskTemplate.${path}`, '[{}]'] as const),
]);

/** Starts the names of the notes that are about a container of `docker create`. */
export const containerNotePrefix = 'Container:';

const meaningOf = (spec: DockerSpec): DockerSpec => specToDocker(specFromDocker(spec), []);

/** What Docker's clients read. Whoever writes a spec can write any notes, so they count only if they keep its meaning. */
export function shownSpec(spec: ServiceSpec, digests: readonly ImageDigest[]): DockerSpec {
  const plain = specToDocker(spec, digests);
  const notes = Object.entries(spec.dockerNotes?.fields ?? {}).filter(
    ([path]) => !path.startsWith(containerNotePrefix),
  );
  try {
    let shown: unknown = plain;
    for (const [path, text] of notes)
      shown = noted(shown, path.match(/\[.*\]|\w+/gs) ?? [], JSON.parse(text) as unknown[]);
    if (notes.every(([path, text]) => usualNotes.get(path) === text)) return shown as DockerSpec;
    const checked = parseWith(serviceSpecSchema, shown);
    return isSame(meaningOf(checked), meaningOf(plain)) ? checked : plain;
  } catch {
    return plain;
  }
}
