/** Builds a release's stack spec from a chart that renders Kubernetes manifests. */
import { ClusterError } from '#lib';
import { MountKind } from '#proto';
import type { StackSecret, StackSpec } from '#proto';
import type { Existing } from '../kubernetes/context.ts';
import { convertManifests } from '../kubernetes/index.ts';
import type { ConvertedManifests, Hook, ManifestOptions } from '../kubernetes/index.ts';
import { keepingData, withPolicies } from '../kubernetes/policies.ts';
import { keyLabel, nameLabel, namespaceLabel, typeLabel } from '../namespace.ts';
import { plainName } from '../service/settings/setting.ts';
import { isInStack } from '../stack-label.ts';
import type { ChartEnvironment, Lookup } from './chart-functions-io.ts';
import { switchFinder } from './find-switch.ts';
import type { Renderer } from './find-switch.ts';
import { withHooks } from './release-hooks.ts';
import type { RenderedChart } from './render-chart.ts';
import type { Release } from './template-data.ts';

/** What the cluster has for a release. */
export interface ReleaseState {
  /** Its own, with their data. An earlier installation may have left them. */
  readonly secrets: readonly StackSecret[];
  readonly configs: readonly StackSecret[];
  readonly existing: Existing;
}

export interface KubernetesOptions extends ChartEnvironment {
  readonly ignoresRoles?: boolean;
  readonly skipsHooks?: boolean;
  readonly skipsCrds?: boolean;
  /** Replaces generated passwords that cannot be kept, although stored data may depend on them. */
  readonly regeneratesSecrets?: boolean;
  readonly awaitsHealth?: boolean;
  readonly warn: (text: string) => void;
}

const decoded = (data: Uint8Array): string => new TextDecoder().decode(data);

/** An empty value is stored as a template that gives nothing. */
const dataOf = ({ spec, data }: StackSecret): Uint8Array =>
  spec?.templateDriver === '' ? data : new Uint8Array(0);

/** Finds the release's own Secrets and ConfigMaps, and nothing else. */
export function lookupIn({ secrets, configs }: ReleaseState, release: Release): Lookup {
  const { namespace = 'default' } = release;
  const releaseName = release.originalName || release.name;
  return ({ apiVersion, kind, namespace: asked, name }) => {
    const isSecret = kind === 'Secret';
    if (apiVersion !== 'v1' || !(isSecret || kind === 'ConfigMap')) return undefined;
    if (asked !== '' && asked !== namespace) return undefined;
    const files = (isSecret ? secrets : configs).filter(({ spec }) => spec?.labels[keyLabel]);
    const objects = [...Map.groupBy(files, ({ spec }) => spec?.labels[nameLabel] ?? '')].map(
      ([own, keys]) => ({
        apiVersion,
        kind,
        metadata: {
          name: own,
          namespace,
          labels: { 'app.kubernetes.io/managed-by': 'Helm' },
          annotations: {
            'meta.helm.sh/release-name': releaseName,
            'meta.helm.sh/release-namespace': namespace,
          },
        },
        ...(isSecret && { type: keys[0]?.spec?.labels[typeLabel] ?? 'Opaque' }),
        data: Object.fromEntries(
          keys.map((key) => [
            key.spec?.labels[keyLabel] ?? '',
            isSecret ? dataOf(key).toBase64() : decoded(dataOf(key)),
          ]),
        ),
      }),
    );
    return name === ''
      ? { items: objects }
      : objects.find(({ metadata }) => metadata.name === name);
  };
}

function convertChart(
  { documents, crds }: RenderedChart,
  options: ManifestOptions,
  skipsCrds: boolean,
): ConvertedManifests {
  const files = [...(skipsCrds ? [] : crds), ...documents];
  return convertManifests(
    files.map(({ path, text }) => ({ file: path, text })),
    options,
  );
}

const filesOf = ({
  secrets,
  configs,
}: Pick<StackSpec, 'secrets' | 'configs'>): ReadonlyMap<string, StackSecret> =>
  new Map([
    ...secrets.map((one) => [`secret ${one.spec?.name}`, one] as const),
    ...configs.map((one) => [`config ${one.spec?.name}`, one] as const),
  ]);

const differ = (a: StackSecret, b: StackSecret | undefined): boolean =>
  b !== undefined && a.data.toBase64() !== b.data.toBase64();

const settingsOf = ({ services }: StackSpec): string =>
  JSON.stringify(
    services
      .flatMap(({ task }) => [...(task?.initContainers ?? []), ...(task?.containers ?? [])])
      .map(({ env, command, args }) => [env, command, args]),
  );

/**
 * Some charts make up a new password whenever they are rendered, which a second rendering reveals. The stored ones stay
 * if that cannot contradict anything else: all random values are words by themselves, and none is in a container's
 * settings. `kept`: the files that keep their data, as in `secret NAME`. `lost`: the secrets that get new data.
 */
function generatedFiles(
  spec: StackSpec,
  state: ReleaseState,
  settled: ReadonlySet<string>,
  again: () => StackSpec,
): { readonly kept: readonly string[]; readonly lost: readonly StackSecret[] } {
  const stored = filesOf(state);
  const files = [...filesOf(spec)].filter(([key]) => !settled.has(key));
  const changed = files.filter(
    ([key, one]) => key.startsWith('secret') && differ(one, stored.get(key)),
  );
  if (changed.length === 0) return { kept: [], lost: [] };
  const second = again();
  const others = filesOf(second);
  const random = files.filter(([key, one]) => differ(one, others.get(key)));
  // A certificate depends on the values, but not on a password.
  const words = random.filter(([, { data }]) => !/^-----BEGIN (?!ENCRYPTED)/.test(decoded(data)));
  const isSafe =
    words.every(([key, { data }]) => stored.has(key) && /^[\w+/=-]+\n?$/.test(decoded(data))) &&
    settingsOf(spec) === settingsOf(second);
  const kept = isSafe ? words : [];
  const lost = changed
    .filter((one) => random.includes(one) && !kept.includes(one))
    .map(([, one]) => one)
    .filter((one) => one.spec?.labels[keyLabel]);
  return { kept: kept.map(([key]) => key), lost };
}

/** The keys, as a list, by the name of their Secret. */
const keysBySecret = (secrets: readonly StackSecret[]): readonly (readonly [string, string])[] =>
  [...Map.groupBy(secrets, ({ spec }) => spec?.labels[nameLabel] ?? '')].map(([name, keys]) => [
    name,
    keys.map(({ spec }) => spec?.labels[keyLabel]).join(', '),
  ]);

/** No data depends on a certificate, its key, or the salt of a password's hash. */
function passwordsAmong(secrets: readonly StackSecret[]): readonly StackSecret[] {
  const certified = secrets
    .filter(({ data }) => decoded(data).includes('-----BEGIN CERTIFICATE'))
    .map(({ spec }) => spec?.labels[nameLabel]);
  return secrets.filter(({ spec, data }) =>
    decoded(data).startsWith('-----BEGIN ')
      ? !certified.includes(spec?.labels[nameLabel])
      : !/^(?:[^:\s]+:)?\$2[aby]\$\S+\s*$/.test(decoded(data)),
  );
}

/** Also in claims of other stacks, in directories of the nodes, or by NFS. */
const storesData = ({ services }: StackSpec): boolean =>
  services
    .flatMap(({ task }) => task?.containers ?? [])
    .flatMap(({ mounts }) => mounts)
    .some(
      ({ kind, isReadOnly }) =>
        !isReadOnly && kind !== MountKind.TMPFS && kind !== MountKind.SCRATCH,
    );

function requireSamePasswords(lost: readonly StackSecret[], stack: string, flag: string): void {
  const names = keysBySecret(passwordsAmong(lost)).map(
    ([name, keys]) => `${keys} of Secret ${name}`,
  );
  if (names.length > 0)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the chart generates a new ${names.join(' and ')} each time, which may lock ${stack} out of the data in its volumes: set what it has now in the values ('tsctl secret show' prints it), or use ${flag} if no data depends on it`,
    );
}

/** Helm updates Secrets and ConfigMaps after the pre-upgrade hooks, unless they are hooks too. `changed`: as in `secret NAME`. */
function earlyDataNotes(
  hooks: readonly Hook[],
  { hookFiles }: ConvertedManifests,
  changed: readonly string[],
): readonly string[] {
  const late = changed.filter(
    (key) => !hookFiles.some(({ type, name }) => key === `${type} ${name}`),
  );
  return hooks
    .filter(({ events }) => events.includes('pre-upgrade'))
    .flatMap(({ where, service: { name, task } }) => {
      const used = [...(task?.initContainers ?? []), ...(task?.containers ?? [])].flatMap((one) => [
        ...one.secrets.map(({ source }) => `secret ${source}`),
        ...one.configs.map(({ source }) => `config ${source}`),
      ]);
      const keys = late.filter((key) => used.includes(key)).join(', ');
      return keys === ''
        ? []
        : `${where}: the pre-upgrade hook ${name} gets the new data of ${keys}; with Helm it would get the earlier data`;
    });
}

/** `state` is undefined without a cluster. */
export function kubernetesStack(
  rendered: RenderedChart,
  release: Release,
  state: ReleaseState | undefined,
  renderer: Renderer,
  {
    ignoresRoles = false,
    skipsHooks = false,
    skipsCrds = false,
    regeneratesSecrets = false,
    awaitsHealth = false,
    nameOf = plainName,
    warn,
  }: KubernetesOptions,
): StackSpec {
  const { name: stack, namespace = 'default', isUpgrade } = release;
  const options = {
    stack,
    namespace,
    existing: state?.existing,
    ignoresRoles,
    rolesFlag: nameOf('ignore-roles'),
  };
  const switchOf = switchFinder(rendered, renderer, nameOf('skip-crds'));
  const converted = convertChart(rendered, { ...options, switchOf, warn }, skipsCrds);
  for (const text of converted.warnings) warn(text);
  // Those of a later removal or rollback are still needed.
  const hooks = converted.hooks.map((hook) => ({
    ...hook,
    events: hook.events.filter((event) => !skipsHooks || /-(?:delete|rollback)$/.test(event)),
  }));
  const action = isUpgrade ? 'upgrade' : 'install';
  const spec = withPolicies(
    withHooks(converted.spec, hooks, { action, awaitsHealth, isRelease: true, warn }),
    converted,
    true,
  );
  if (state === undefined) return spec;
  for (const text of converted.differences) warn(text);
  const stored = filesOf(state);
  const once = new Set(
    converted.installedOnce
      .map(({ type, name }) => `${type} ${name}`)
      .filter((key) => stored.has(key)),
  );
  const again = (): StackSpec =>
    convertChart(renderer.render(renderer.resolved), options, skipsCrds).spec;
  const generated = generatedFiles(converted.spec, state, once, again);
  const kept = new Set([...once, ...generated.kept]);
  const volumes = state.existing.volumes.filter(({ labels }) => isInStack({ labels }, stack));
  if (!regeneratesSecrets && (volumes.length > 0 || storesData(spec)))
    requireSamePasswords(generated.lost, stack, nameOf('regenerate-secrets'));
  for (const [name, keys] of keysBySecret(generated.lost))
    warn(
      `Secret ${name}: the chart generates a new ${keys} each time: if stored data depends on it, roll back, and set it in the values`,
    );
  const changed = [...filesOf(spec)].flatMap(([key, one]) =>
    !kept.has(key) && differ(one, stored.get(key)) ? key : [],
  );
  if (isUpgrade) for (const text of earlyDataNotes(hooks, converted, changed)) warn(text);
  if (!isUpgrade && volumes.length > 0)
    warn(
      `${leftVolumesNote(stack, volumes, state, spec)}: to start empty, uninstall it with ${nameOf('volumes')} and install it again`,
    );
  return keepingData(spec, (type, { name }) => kept.has(`${type} ${name}`));
}

function leftVolumesNote(
  stack: string,
  volumes: Existing['volumes'],
  state: ReleaseState,
  spec: StackSpec,
): string {
  const names = volumes
    .slice(0, 5)
    .map(({ name }) => name)
    .join(', ');
  const passwords =
    spec.secrets.length === 0
      ? ''
      : state.secrets.length > 0
        ? ', and with its generated passwords'
        : ', but its secrets are gone, so new passwords will not fit the data';
  const earlier = volumes[0]?.labels[namespaceLabel] ?? spec.namespace;
  const place = earlier === spec.namespace ? '' : ` in namespace ${earlier}`;
  return `release ${stack} starts with the volumes of an earlier installation${place} (${names})${passwords}`;
}
