/** The states of volumes, routes and certificates, and which services use what. */
import { isIdle } from '#client/routes/findings';
import { CertificateSource, CertificateState, MountKind, NodeState, isMissing } from '#proto';
import type { CertificateStatus, ContainerSpec, Node, RouteStatus, Service, Volume } from '#proto';
import {
  VolumeOperationKind,
  hasTwoCopies,
  heldCopy,
  maySecondaryBeNewer,
  wantsTwoCopies,
} from '#proto';
import { secondCopyText } from '#spec/mirror-text';
import { differenceTrouble, oneCopyTrouble, takeoverTrouble } from '#spec/mirror-troubles';
import { hostOf as hostIn, operationText, standbyText } from '#spec/volume-text';
import {
  fullShare,
  givenUpOperation,
  nearlyFullShare,
  standbyTrouble,
  usedShare,
} from '#spec/volume-troubles';
import type { VolumeContext } from '#spec/volume-troubles';
import { hostnameOf, nameOf } from './objects.ts';
import type { State } from './tone.ts';

/** With a sentence about it, which may be empty. */
export type Noted = State & { readonly note: string };

const noted = (tone: State['tone'], text: string, note = ''): Noted => ({ tone, text, note });

const operationWords: Readonly<Record<VolumeOperationKind, string>> = {
  [VolumeOperationKind.GROW]: 'Growing',
  [VolumeOperationKind.CONVERT]: 'Converting',
  [VolumeOperationKind.RESTORE_SNAPSHOT]: 'Restoring',
  [VolumeOperationKind.CLONE]: 'Cloning',
  [VolumeOperationKind.USE_STANDBY]: 'Preparing',
  [VolumeOperationKind.MIRROR]: 'Preparing',
};

export function fillTone(volume: Volume, node: Node | undefined): State['tone'] {
  const share = usedShare(volume, node) ?? 0;
  if (share >= fullShare) return 'bad';
  return share >= nearlyFullShare ? 'warn' : 'busy';
}

/** `node`: the one that has its data. */
export function volumeState(volume: Volume, node: Node | undefined, nowMs = Date.now()): Noted {
  const { isRemoving, search, move, nodeId, spec, operation } = volume;
  if (isRemoving) return noted('idle', 'Removing');
  if (search !== undefined) return noted('warn', 'Searching', 'its newest copy is not known yet');
  if (nodeId === '')
    return Object.keys(spec?.options ?? {}).length > 0
      ? noted('ok', 'External', 'each node mounts it')
      : noted('idle', 'Not used yet');
  const hasFailed = givenUpOperation(volume, { nowMs, node: () => node }) !== undefined;
  const failure = hasFailed ? operationText(volume) : '';
  if (isMissing(volume, node)) return noted('bad', 'Data missing', failure);
  if (node === undefined) return noted('bad', 'Node removed');
  if (node.status?.state === NodeState.DOWN) return noted('bad', 'Node down');
  if (volume.mirror && maySecondaryBeNewer(volume.mirror))
    return noted('bad', 'Waiting', 'for its other copy');
  if (move !== undefined) return noted(move.error === '' ? 'busy' : 'warn', 'Moving', move.error);
  if (operation !== undefined)
    return noted(
      operation.error ? 'warn' : 'busy',
      operationWords[operation.kind],
      operation.error,
    );
  if (heldCopy(volume, node)?.isReadOnly === true)
    return noted('bad', 'Read-only', 'after an error');
  const fill = fillTone(volume, node);
  if (fill !== 'busy') return noted(fill, fill === 'bad' ? 'Full' : 'Nearly full', failure);
  if (volume.mirror?.comparison?.differentBytes) return noted('bad', 'Copies differ');
  if (wantsTwoCopies(volume) && !hasTwoCopies(volume)) return noted('warn', 'One copy');
  if (hasFailed) return noted('warn', 'Change failed', failure);
  const snapshotError = spec?.storage?.snapshotPeriodMs ? volume.lastSnapshot?.error : '';
  return snapshotError ? noted('warn', 'Snapshots failing', snapshotError) : noted('ok', 'Ready');
}

/** Undefined if the volume needs no standby copy. */
export function standbyState(volume: Volume, context: VolumeContext): Noted | undefined {
  const hostOf = (id: string): string => {
    const node = context.node(id);
    return node === undefined ? id : hostnameOf(node);
  };
  const text = standbyText(volume, context.nowMs, hostOf);
  if (text === '') return undefined;
  const { nodeId = '', error = '' } = volume.standby ?? {};
  const calm = nodeId === '' ? 'busy' : 'ok';
  return noted(standbyTrouble(volume, context) ? 'warn' : calm, text, error);
}

/** Undefined if the volume needs no second copy. */
export function secondCopyState(volume: Volume, context: VolumeContext): Noted | undefined {
  const text = secondCopyText(volume, (id) => hostIn(context, id));
  if (text === '') return undefined;
  const trouble =
    differenceTrouble(volume, context) ??
    oneCopyTrouble(volume, context) ??
    takeoverTrouble(volume);
  if (trouble === undefined) return noted(hasTwoCopies(volume) ? 'ok' : 'idle', text);
  return noted(trouble.isCritical ? 'bad' : 'warn', text, volume.mirror?.error);
}

/** A backup is overdue once a whole further period has passed. */
export function backupState({ spec, lastBackup, meta, nodeId }: Volume, nowMs: number): Noted {
  const { atMs = 0, error = '' } = lastBackup ?? {};
  if (spec?.backup === undefined) return noted('idle', 'No schedule');
  if (error !== '') return noted('bad', 'Failing', error);
  if (nowMs - (atMs || (meta?.updatedAtMs ?? nowMs)) > 2 * spec.backup.periodMs)
    return noted('warn', 'Overdue');
  if (nodeId !== '' && spec.backup.nodeId === nodeId)
    return noted('warn', 'On the same node', 'lost together with the data');
  return atMs === 0 ? noted('busy', 'None yet') : noted('ok', 'Backed up');
}

export function routeState(status: RouteStatus): Noted {
  const { route, readyTasks, desiredTasks, problems } = status;
  const problem = problems[0]?.problem?.what;
  const isServed = route?.redirect !== undefined || readyTasks > 0;
  if (!isServed && isIdle(status)) return noted('idle', 'Idle', 'the next request starts a task');
  if (!isServed) return noted(desiredTasks === 0 ? 'idle' : 'bad', 'No ready task', problem);
  return problem === undefined ? noted('ok', 'Serving') : noted('warn', 'Impaired', problem);
}

const certificateStates: Readonly<Record<CertificateState, State>> = {
  [CertificateState.PENDING]: { tone: 'busy', text: 'Pending' },
  [CertificateState.VALID]: { tone: 'ok', text: 'Valid' },
  [CertificateState.RENEWING]: { tone: 'busy', text: 'Renewing' },
  [CertificateState.FAILING]: { tone: 'warn', text: 'Failing' },
  [CertificateState.EXPIRED]: { tone: 'bad', text: 'Expired' },
  [CertificateState.UNUSED]: { tone: 'idle', text: 'Unused' },
};

export function certificateState(certificate: CertificateStatus | undefined): Noted {
  if (certificate === undefined) return noted('idle', 'Plain HTTP');
  const { state, warning, lastError, message, issuer, source } = certificate;
  const { tone, text } = certificateStates[state];
  if (tone === 'ok' && warning === '')
    return noted(
      tone,
      text,
      source === CertificateSource.CLUSTER ? 'from the cluster’s CA' : issuer,
    );
  return noted(tone === 'ok' ? 'warn' : tone, text, lastError || warning || message);
}

const containersOf = ({ spec }: Service): readonly ContainerSpec[] => [
  ...(spec?.task?.containers ?? []),
  ...(spec?.task?.initContainers ?? []),
];

/** The names of the services that refer to something, by its name. */
export function usersOf(
  services: Iterable<Service>,
  kind: 'mounts' | 'secrets' | 'configs',
): ReadonlyMap<string, readonly string[]> {
  const users = new Map<string, string[]>();
  for (const service of services) {
    const names = containersOf(service).flatMap((container) =>
      kind === 'mounts'
        ? container.mounts.map(({ kind: type, source }) =>
            type === MountKind.SCRATCH ? '' : source,
          )
        : container[kind].map(({ name }) => name),
    );
    const routes = kind === 'secrets' ? (service.spec?.routes ?? []) : [];
    names.push(...routes.flatMap((route) => [route.basicAuthSecret, route.certificateSecret]));
    for (const name of new Set(names))
      users.set(name, [...(users.get(name) ?? []), nameOf(service)]);
  }
  users.delete('');
  return users;
}

/** The services that mount a volume, also as one of those that a template such as `data-{{.Task.Slot}}` names. */
export function volumeUsers(
  users: ReadonlyMap<string, readonly string[]>,
): (name: string) => string[] {
  const templates = [...users]
    .filter(([source]) => source.includes('{{'))
    .map(([source, names]) => ({
      start: source.slice(0, source.indexOf('{{')),
      end: source.slice(source.lastIndexOf('}}') + 2),
      names,
    }));
  return (name) => [
    ...(users.get(name) ?? []),
    ...templates.flatMap(({ start, end, names }) =>
      name.startsWith(start) && name.endsWith(end)
        ? names.filter((service) => start + end !== '' || name.includes(service))
        : [],
    ),
  ];
}
