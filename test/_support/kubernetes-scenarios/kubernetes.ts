/** The steps of a scenario on a real Kubernetes, through kubectl. */
import { attempt, run } from '../command.ts';
import { poll } from '../poll.ts';
import { patience } from './run.ts';
import type { Platform, Target } from './run.ts';
import type { PodCounts } from './scenario.ts';

interface Item {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly generation?: number;
    readonly deletionTimestamp?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly ownerReferences?: readonly { readonly kind: string; readonly name: string }[];
  };
  readonly spec: {
    readonly replicas?: number;
    readonly suspend?: boolean;
    readonly updateStrategy?: {
      readonly type: string;
      readonly rollingUpdate?: { readonly partition?: number };
    };
  };
  readonly status: Readonly<Partial<Record<string, number>>> & {
    readonly phase?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

const has = ({ status }: Item, type: string): boolean =>
  status.conditions?.some((one) => one.type === type && one.status === 'True') === true;

function stateOf(pod: Item): keyof PodCounts {
  if (pod.status.phase === 'Succeeded') return 'succeeded';
  if (pod.status.phase === 'Failed') return 'failed';
  return has(pod, 'Ready') && pod.metadata.deletionTimestamp === undefined ? 'ready' : 'unready';
}

function isSettled(item: Item): boolean {
  const { kind, metadata, spec, status } = item;
  if (metadata.deletionTimestamp !== undefined) return false;
  if (metadata.ownerReferences !== undefined) return true;
  if (kind === 'Pod') return stateOf(item) !== 'unready';
  if (kind === 'Job') return has(item, 'Complete') || has(item, 'Failed') || spec.suspend === true;
  const wanted = spec.replicas ?? status['desiredNumberScheduled'] ?? 0;
  const { type, rollingUpdate } = spec.updateStrategy ?? {};
  const isRolled = type !== 'OnDelete' && !kind.startsWith('Replica');
  const updated = status['updatedReplicas'] ?? status['updatedNumberScheduled'] ?? 0;
  return (
    status['observedGeneration'] === metadata.generation &&
    (status['replicas'] ?? status['currentNumberScheduled'] ?? 0) === wanted &&
    (status['availableReplicas'] ?? status['numberAvailable'] ?? 0) === wanted &&
    (!isRolled || updated >= wanted - (rollingUpdate?.partition ?? 0))
  );
}

/** Deployments and CronJobs own their pods through an object whose name has a suffix. */
function isPodOf({ kind, name, index }: Target, { metadata }: Item): boolean {
  if (kind === 'pod') return metadata.name === name;
  const [owner] = metadata.ownerReferences ?? [];
  const isIndirect = kind === 'deployment' || kind === 'cronjob';
  const own =
    metadata.labels?.['apps.kubernetes.io/pod-index'] ??
    metadata.labels?.['batch.kubernetes.io/job-completion-index'];
  return (
    (isIndirect ? owner?.name.replace(/-\w+$/, '') : owner?.name) === name &&
    (index === undefined || own === String(index))
  );
}

/** `kubectl`: the command, with any arguments. The namespaces must exist. */
export function kubernetesPlatform(kubectl: readonly string[]): Platform {
  const line = (namespace: string, ...args: readonly string[]): readonly string[] => [
    ...kubectl,
    ...['--namespace', namespace, ...args],
  ];
  const list = async (namespace: string, kinds: string): Promise<readonly Item[]> =>
    (JSON.parse(await run(line(namespace, 'get', kinds, '-o', 'json'))) as { items: Item[] }).items;
  const podsOf = async (target: Target): Promise<readonly Item[]> =>
    (await list(target.namespace, 'pods')).filter((pod) => isPodOf(target, pod));
  const settle = async (namespace: string): Promise<void> => {
    const look = async (): Promise<boolean> =>
      (await list(namespace, 'deploy,sts,ds,rs,rc,jobs,pods')).every(isSettled);
    await poll(`the workloads of ${namespace} are ready`, look, patience);
  };
  return {
    async apply(namespace, input, waits) {
      const { code, stderr } = await attempt(line(namespace, 'apply', '-f', '-'), { input });
      if (code !== 0) console.error(`${namespace}: ${stderr.trim()}`);
      else if (waits) await settle(namespace);
      return code === 0;
    },
    async delete(namespace, input) {
      await run(line(namespace, 'delete', '--cascade=foreground', '-f', '-'), { input });
    },
    async scale({ namespace, kind, name }, replicas, waits) {
      await run(line(namespace, 'scale', `${kind}/${name}`, `--replicas=${replicas}`));
      if (waits) await settle(namespace);
    },
    async exec(target, flags, argv) {
      const pod = (await podsOf(target)).find(
        (one) => one.metadata.deletionTimestamp === undefined && stateOf(one).endsWith('ready'),
      );
      const name = pod?.metadata.name ?? target.name;
      return await attempt(line(target.namespace, 'exec', name, ...flags, '--', ...argv));
    },
    async logs(target) {
      const flags = ['--all-containers', '--timestamps', '--ignore-errors'];
      const texts = (await podsOf(target)).map(({ metadata }) =>
        run(line(target.namespace, 'logs', metadata.name, ...flags)),
      );
      // Lines without a time are about containers that have not started.
      return (await Promise.all(texts)).join('\n').replace(/^[^\d\n].*$/gm, '');
    },
    pods: async (target) => (await podsOf(target)).map(stateOf),
  };
}
