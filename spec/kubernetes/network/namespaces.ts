/**
 * Which other namespaces a workload joins. Each is a network, so the managers check the role for it as for any other
 * network of another stack.
 */
import type { ConvertedWorkloads, Workload } from '../context.ts';
import { isOnHost } from './reach.ts';
import type { NetworkContext } from './reach.ts';

/** On a workload: the namespaces, separated by commas. It replaces the search in its settings. */
const annotation = 'tessera.io/namespaces';

/** `kubernetes.default.svc` is the API, which no network has. */
const fullName =
  /(?<=[a-z\d})])(?<!\bkubernetes)\.([a-z\d-]{1,63})\.(?:svc\b|pod\.cluster\.local)/g;
/** `db.prod` where only a host can stand: in a URL, before a port, or as the value of a variable such as DB_HOST. */
const shortName =
  /(?:\/\/|@|HOST\w{0,20}=)[a-z\d-]{1,63}\.([a-z\d-]{1,63})(?![\w.-])|[a-z\d]\.([a-z\d-]{1,63}):\d/g;

interface Mentions {
  /** Certainly namespaces. */
  readonly full: readonly string[];
  /** Namespaces only if they exist: `example.com` has the same form. */
  readonly short: readonly string[];
}

const mentionsIn = (text: string): Mentions => ({
  full: [...new Set(text.matchAll(fullName).map(([, name = '']) => name))],
  short: [...new Set(text.matchAll(shortName).map(([, one, other]) => one ?? other ?? ''))],
});

function settingsOf(
  { service: { task } }: Workload,
  files: ReadonlyMap<string, readonly Mentions[]>,
): readonly Mentions[] {
  return [...(task?.containers ?? []), ...(task?.initContainers ?? [])].flatMap((container) => [
    ...[...container.env, ...container.command, ...container.args].map(mentionsIn),
    ...[...container.secrets, ...container.configs].flatMap(
      ({ source }) => files.get(source) ?? [],
    ),
  ]);
}

/** Searches variables, arguments, the data of Secrets and ConfigMaps, and the targets of the stack's external names. */
export function joinNamespaces(
  { reaches, namespace, existing }: NetworkContext,
  { secrets, configs }: Pick<ConvertedWorkloads, 'secrets' | 'configs'>,
): void {
  const files = new Map<string, readonly Mentions[]>();
  for (const { made } of [...secrets, ...configs]) {
    const name = made.spec?.name ?? '';
    files.set(name, [...(files.get(name) ?? []), mentionsIn(new TextDecoder().decode(made.data))]);
  }
  const external = reaches.flatMap(({ names }) => names.map(({ target }) => mentionsIn(target)));
  const exists = (name: string): boolean => existing?.namespaces?.includes(name) === true;
  for (const reach of reaches.filter((one) => !isOnHost(one))) {
    const { root, annotations } = reach.workload.object;
    const named =
      annotations[annotation]?.split(/[\s,]+/).filter(Boolean) ??
      [...settingsOf(reach.workload, files), ...external].flatMap(({ full, short }) => [
        ...full,
        ...short.filter(exists),
      ]);
    // The name server of every network answers for kube-dns.kube-system.
    const others = new Set(
      named.filter((name) => name !== namespace && (name !== 'kube-system' || exists(name))),
    );
    for (const name of [...others].toSorted()) {
      if (exists(name)) reach.namespaces.push(name);
      else if (existing === undefined)
        root.note(`joins the namespace ${name}, if the cluster has it`);
      else
        root.note(
          `cannot reach the namespace ${name}, which does not exist or needs a role that you lack: deploy this again once you can use it`,
        );
    }
  }
}
