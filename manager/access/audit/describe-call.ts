/**
 * What a record says about a call. Only the fields named here are taken from a request, so a new field that holds a
 * secret cannot reach the log. Pure.
 */
import { ClusterError, durationText } from '#lib';
import { ProviderType, RoleNames, ServiceSpec, jobClaims, parseSnapshotId } from '#proto';
import type { AuditRecord, CallContext, ExecStart, Grant, LoginRule, Service } from '#proto';
import { autoscaleText } from '#spec/service/syntax/autoscale';
import type { Subject } from '../auth/subject.ts';
import { findStack } from '../../base/objects/refs.ts';
import { previousGood } from '../../workloads/stacks/restore-stack.ts';
import { findStackRevision } from '../../workloads/stacks/stack-revisions.ts';
import { revisionForData, snapshotAfter } from '../../workloads/stacks/stack-snapshots.ts';
import { tableNames } from '../../store/tables.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';

export interface AuditedCall {
  /** E.g. `updateService`. */
  readonly method: string;
  /** What it acts on, e.g. `service`; empty if unknown. */
  readonly resource: string;
  readonly context: Pick<CallContext, 'caller' | 'address'>;
  /** Undefined if the caller is not known. */
  readonly subject?: Subject | undefined;
}

export type Description = Omit<AuditRecord, 'id' | 'meta' | 'atMs' | 'outcome' | 'dropped'>;

/** The fields that name an object, in any request or stored object. */
interface Named {
  readonly ref?: string;
  readonly name?: string;
  readonly image?: string;
  readonly registry?: string;
  readonly nodeRef?: string;
  readonly spec?: { readonly name?: string; readonly address?: string };
  /** Of a floating address. */
  readonly address?: string;
  readonly node?: string;
  readonly description?: { readonly hostname: string };
  readonly grants?: unknown;
  readonly start?: ExecStart;
  readonly rollback?: boolean;
  readonly toRevision?: number;
  readonly restoresData?: boolean;
  readonly snapshot?: string;
  readonly includesOthers?: boolean;
  readonly provider?: string;
  readonly rule?: LoginRule;
  /** Of a DNS zone. */
  readonly isDryRun?: boolean;
  readonly takesOver?: boolean;
  readonly deletesRecords?: boolean;
  /** Of a silence. */
  readonly kind?: string;
  readonly objectType?: string;
  readonly objectRef?: string;
  readonly stack?: string;
  readonly durationMs?: number;
  /** The first message of an Exec. */
  readonly body?: Named;
  /** The first message of an upload. */
  readonly part?: { readonly header?: Named };
}

/** Of each text, so that a record takes at most 1 KiB. */
const textBytesMax = 128;

/** A token, invitation or key of Tessera, which a user may have given instead of a name. */
const secretText = /(TS[A-Z]{3}-)\d+-.*/s;

/** Short, and without characters that control a terminal, break a line or reorder text, or a secret. */
function cleaned(text: string): string {
  const plain = text
    .slice(0, textBytesMax + 1)
    .replace(secretText, '$1…')
    .replace(/[\p{C}\p{Zl}\p{Zp}]/gu, '?');
  const bytes = new Uint8Array(textBytesMax);
  // Also copies it: a slice would keep the whole text in memory.
  const { read, written } = new TextEncoder().encodeInto(plain, bytes);
  return new TextDecoder().decode(bytes.subarray(0, written)) + (read < plain.length ? '…' : '');
}

/** A user may have typed USER:PASSWORD@HOST as a registry or in an image. */
const withoutLogin = (text: string): string => text.replace(/^.*@(?!sha\d+:)/s, '');

function nameIn(tx: ReadTransaction, resource: string, named: Named): string {
  const { ref = named.start?.ref, image, registry } = named;
  if (image !== undefined || registry !== undefined) return withoutLogin(image ?? registry ?? '');
  if (resource === 'address') return named.address ?? named.spec?.address ?? '';
  const given = ref ?? named.spec?.name ?? named.name ?? named.nodeRef ?? '';
  // A user may have typed the address, which is a secret, as the name.
  if (['log-drain', 'alert-channel'].includes(resource) && /[:/]/.test(given)) return '';
  // An id means nothing to a reader once its object is gone.
  const task = resource === 'task' ? tx.get('task', given) : undefined;
  if (task !== undefined) return `${task.serviceName}.${task.slot || task.nodeId}.${task.id}`;
  const table = resource === 'token' ? 'credential' : tableNames.find((one) => one === resource);
  const found = (table && tx.get(table, given)) as Named | undefined;
  return found?.description?.hostname || found?.spec?.name || found?.name || given;
}

/** Arguments and variables often hold passwords, and so does a command line that was quoted as one word. */
function execDetail({ action }: ExecStart): string {
  switch (action?.kind) {
    case 'process': {
      const [program = '', ...rest] = action.process.args;
      const shown = /^[\w./+-]{1,80}$/.test(program) ? program : 'a program';
      const count = `${rest.length} argument${rest.length === 1 ? '' : 's'}`;
      return rest.length === 0 ? `run ${shown}` : `run ${shown} with ${count}`;
    }
    case 'readFiles':
      return `copy from ${action.readFiles.path}`;
    case 'writeFiles':
      return `copy to ${action.writeFiles.path}`;
    case 'attach':
      return 'attach';
    case 'signal':
      return `send ${/^SIG\w{1,10}$/.test(action.signal.name) ? action.signal.name : 'a signal'}`;
    case undefined:
      return '';
  }
}

function grantText({ role, stackPattern, hasHostAccess }: Grant): string {
  const stacks = stackPattern === '' ? '' : ` of ${stackPattern}`;
  return `${RoleNames[role]?.toLowerCase() ?? role}${stacks}${hasHostAccess ? ' with host' : ''}`;
}

const zoneDetail = ({ isDryRun, takesOver, deletesRecords }: Named): string =>
  [isDryRun && 'dry run', takesOver && 'taken over', deletesRecords && 'with its records']
    .filter(Boolean)
    .join(', ');

function detailOf(named: Named, method = ''): string {
  const { start, grants, rollback, toRevision = 0 } = named;
  if (named.objectRef !== undefined) return silenceDetail(named);
  if (method.endsWith('DnsZone')) return zoneDetail(named);
  if (start !== undefined) return execDetail(start);
  if (toRevision > 0) return `rolled back to revision ${toRevision}`;
  if (rollback === true) return 'rolled back';
  if (method === 'moveAddress') return named.node ? `to ${named.node}` : '';
  if (method.startsWith('clone')) return `as ${named.name ?? ''}`;
  return Array.isArray(grants) ? (grants as Grant[]).slice(0, 16).map(grantText).join(', ') : '';
}

/** For a call that takes, uses or removes a snapshot; undefined for others. */
function snapshotDetail(tx: ReadTransaction, method: string, named: Named): string | undefined {
  const { name, snapshot, includesOthers } = named;
  if (method === 'createSnapshot') return name && `snapshot ${name}`;
  if (method === 'cloneVolume') return `to ${name}${snapshot ? ` from snapshot ${snapshot}` : ''}`;
  if (method === 'removeSnapshot' || method === 'restoreSnapshot')
    return `snapshot ${snapshot}${includesOthers === true ? ', with the other volumes of its tasks' : ''}`;
  if (named.restoresData !== true) return undefined;
  try {
    const stack = findStack(tx, named.ref ?? '');
    const number =
      revisionForData(tx, stack, named.toRevision ?? 0) ||
      previousGood(tx, stack, findStackRevision(tx, stack, stack.revision)).number;
    const used = parseSnapshotId(snapshotAfter(tx, stack, number).snapshot);
    return `rolled back to revision ${number} with the data of snapshot ${used?.name}`;
  } catch (error) {
    if (error instanceof ClusterError) return 'rolled back with data';
    throw error;
  }
}

function silenceDetail({ kind, objectType, objectRef, stack, durationMs = 0 }: Named): string {
  const what = [kind, objectType, objectRef, stack && `stack ${stack}`].filter(Boolean);
  return [...what, `for ${durationText(durationMs)}`].join(' ');
}

/** For a rule that is created or removed: whom it gives which roles. */
function ruleDetail(
  tx: ReadTransaction,
  { provider: given = '', name, rule: added }: Named,
): string {
  const [found, other] = [...tx.list('provider')].filter(
    ({ spec }) => given === '' || spec?.name === given,
  );
  const provider = other === undefined ? found : undefined;
  const rule = added ?? provider?.rules.find((one) => one.name === name);
  const { repositoryId = '' } = jobClaims(provider?.spec?.type ?? ProviderType.OIDC) ?? {};
  const parts = {
    provider: provider?.spec?.name ?? given,
    group: rule?.group,
    repository: rule?.claims[repositoryId],
  };
  const whom = Object.entries(parts)
    .flatMap(([what, text]) => (text ? `${what} ${text}` : []))
    .join(', ');
  return rule === undefined ? whom : `${whom}: ${detailOf(rule)}`;
}

function autoscaleDetail(before: Service, after: Service): string {
  const textOf = ({ spec }: Service): string =>
    spec?.autoscale ? autoscaleText(spec.autoscale) : 'off';
  const [old, next] = [textOf(before), textOf(after)];
  return old === next ? 'autoscaling schedules changed' : `autoscaling ${old} to ${next}`;
}

/** The kinds of change that an UpdateService has made, with no values but those of scaling. `rollback`: the detail of its request. */
export function updateDetail(before: Service, after: Service, rollback: string): string {
  const partsOf = ({ spec = ServiceSpec.create() }: Service) => {
    const { mode, task } = spec;
    const replicas = mode?.kind === 'replicated' ? mode.replicated.replicas : undefined;
    const rest = {
      ...spec,
      autoscale: undefined,
      mode: replicas === undefined ? mode : undefined,
      task: task && { ...task, forceUpdate: 0 },
    };
    return { replicas, restarts: task?.forceUpdate, rest };
  };
  const [old, next] = [partsOf(before), partsOf(after)];
  const hasNewImage = before.imageDigests.some(({ image, digest }) =>
    after.imageDigests.some((one) => one.image === image && one.digest !== digest),
  );
  const kinds = [
    rollback || ((hasNewImage || !isSame(old.rest, next.rest)) && 'spec changed'),
    old.replicas !== next.replicas && `scaled ${old.replicas} to ${next.replicas}`,
    !isSame(before.spec?.autoscale, after.spec?.autoscale) && autoscaleDetail(before, after),
    rollback === '' && old.restarts !== next.restarts && 'restarted',
  ];
  return kinds.filter(Boolean).join(', ');
}

/** The person or job that a provider has identified, from the details of the error that refuses the login. */
export function describeRefusedLogin(error: unknown): Partial<Description> {
  if (!(error instanceof ClusterError)) return {};
  const { identity, owner = '', job = '' } = error.details;
  if (identity === undefined) return {};
  return { user: cleaned(identity), owner: cleaned(owner), detail: cleaned(job) };
}

/** Who calls. */
export function describeCaller(
  tx: ReadTransaction,
  { subject, context: { caller } }: Pick<AuditedCall, 'subject' | 'context'>,
): Pick<Description, 'user' | 'owner' | 'credentialId'> {
  const own = caller.kind === 'credential' ? caller.credentialId : '';
  const credentialId = cleaned(subject?.credentialId ?? own);
  if (caller.kind === 'node') return { user: `node:${caller.nodeId}`, owner: '', credentialId };
  if (caller.kind === 'task')
    return { user: cleaned(`task:${subject?.name ?? caller.taskId}`), owner: '', credentialId };
  if (subject?.kind !== 'token')
    return { user: cleaned(subject?.name ?? ''), owner: '', credentialId };
  const provider = tx.get('provider', tx.get('credential', credentialId)?.providerId ?? '');
  const owner = cleaned(tx.get('user', subject.userId ?? '')?.name ?? provider?.spec?.name ?? '');
  return { user: cleaned(`token:${subject.name}`), owner, credentialId };
}

/** `request`: for a stream of requests, the first one; undefined if it is not known. */
export function describeCall(
  tx: ReadTransaction,
  call: AuditedCall,
  request: unknown,
): Description {
  const given = (request ?? {}) as Named;
  const named: Named = given.part?.header ?? given.body ?? given.rule ?? given;
  const { resource, context } = call;
  // OpenExec is the part of an Exec that runs on the leader.
  const method = call.method === 'openExec' ? 'exec' : call.method;
  return {
    ...describeCaller(tx, call),
    address: cleaned(context.address),
    method: method.charAt(0).toUpperCase() + method.slice(1),
    object: cleaned(`${resource} ${nameIn(tx, resource, named)}`.trim()),
    detail: cleaned(
      resource === 'auth-rule'
        ? ruleDetail(tx, given)
        : (snapshotDetail(tx, method, named) ?? detailOf(named, method)),
    ),
  };
}
