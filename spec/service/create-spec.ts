import { ContainerSpec, GlobalJobMode, GlobalMode } from '#proto';
import { ReplicatedJobMode, ReplicatedMode, ServiceSpec, TaskSpec } from '#proto';
import { parseEnvFile } from './syntax/env-file.ts';
import { parseChoice } from '../scalars/choice.ts';
import { allAutomatic, automaticOf, withAutomaticUpdate } from './automatic-update.ts';
import { containerOf, editContainer, editTask } from './edit.ts';
import { addLists, changeLists } from './settings/lists.ts';
import { applySettings, textOf } from './settings/settings.ts';
import type { Flags } from './settings/settings.ts';
import { splitWords } from './syntax/shell-words.ts';
import type { NameOf } from './settings/setting.ts';

export interface Sources {
  /** The environment of the caller. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Returns the content of an `env-file`. */
  readonly readFile: (path: string) => string;
  readonly nameOf: NameOf;
}

const modes = {
  replicated: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 1 }) },
  global: { kind: 'global', global: GlobalMode.create() },
  'replicated-job': {
    kind: 'replicatedJob',
    replicatedJob: ReplicatedJobMode.create({ completions: 1 }),
  },
  'global-job': { kind: 'globalJob', globalJob: GlobalJobMode.create() },
} as const;

/**
 * The spec for these fields, with API defaults for all others. Usage errors name the field and value.
 * `base`: a spec with one container that the fields add to.
 */
export function createSpec(
  image: string,
  args: readonly string[],
  flags: Flags,
  sources: Sources,
  base?: ServiceSpec,
): ServiceSpec {
  const mode = parseChoice(sources.nameOf('mode'), textOf(flags, 'mode') ?? 'replicated', modes);
  const empty = ServiceSpec.create({
    name: textOf(flags, 'name') ?? '',
    task: TaskSpec.create({
      ...base?.task,
      containers: [ContainerSpec.create({ ...base?.task?.containers[0], image, args })],
    }),
    mode,
  });
  const filed = addEnvFiles(empty, flags, sources);
  const { env, nameOf } = sources;
  const spec = addLists(applySettings(filed, flags, nameOf), flags, env, nameOf);
  return withAutomaticUpdate(spec, allAutomatic, flags);
}

/** Applied before `env`, which overrides them. */
function addEnvFiles(spec: ServiceSpec, flags: Flags, sources: Sources): ServiceSpec {
  const paths = (flags['envFile'] ?? []) as readonly string[];
  const env = paths.flatMap((path) =>
    parseEnvFile(sources.nameOf('env-file'), path, sources.readFile(path), sources.env),
  );
  const last = new Map(
    [...containerOf(spec).env, ...env].map((line) => [line.split('=')[0], line]),
  );
  return env.length === 0
    ? spec
    : editContainer(spec, (container) => ({ ...container, env: [...last.values()] }));
}

/** Applies the fields of an update to `spec`. */
export function updateSpec(
  spec: ServiceSpec,
  flags: Flags,
  env: Readonly<Record<string, string | undefined>>,
  nameOf: NameOf,
): ServiceSpec {
  let changed = changeLists(applySettings(spec, flags, nameOf), flags, env, nameOf);
  const { image, args, force } = flags;
  if (typeof image === 'string')
    changed = editContainer(changed, (container) => ({ ...container, image }));
  if (typeof args === 'string')
    changed = editContainer(changed, (container) => ({
      ...container,
      args: splitWords(nameOf('args'), args),
    }));
  if (force === true)
    changed = editTask(changed, (task) => ({ ...task, forceUpdate: task.forceUpdate + 1 }));
  return withAutomaticUpdate(changed, automaticOf(spec), flags);
}
