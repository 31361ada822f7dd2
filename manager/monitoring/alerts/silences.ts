/** Silences keep alerts from being sent. The alerts still fire and resolve. */
import { ClusterError, newId, shortId } from '#lib';
import type { Ms, Random } from '#lib';
import { AlertObject, AlertSilence } from '#proto';
import type { Alert, CreateAlertSilenceRequest } from '#proto';
import { quoted, requireDuration, validateName } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import { findNode, findService, findVolume } from '../../base/objects/refs.ts';
import { silenceKeyOf } from '../../store/alert-keys.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { checkedKind, dayMs, kindsFor } from './kinds.ts';
import { plainLine } from './plain-text.ts';
import { hostOf } from './rules/verdict.ts';

/** In each stack, and outside stacks; so the operators of one stack cannot use up the others' room. */
const silencesMax = 50;
const allSilencesMax = 1_000;
const commentLengthMax = 200;

const matches = ({ kind, object, stack }: AlertSilence, alert: Alert): boolean =>
  (kind === '' || kind === alert.kind) &&
  (stack === '' || stack === alert.stack) &&
  (object === undefined || (object.type === alert.object?.type && object.id === alert.object.id));

/** The end of the longest silence that matches the alert; 0 = none does. */
export function silencedUntilMs(tx: ReadTransaction, alert: Alert, nowMs: Ms): Ms {
  let untilMs = 0;
  for (const stack of new Set(['', alert.stack]))
    for (const silence of tx.byIndex('alertSilence', 'stack', silenceKeyOf({ stack })))
      if (matches(silence, alert)) untilMs = Math.max(untilMs, silence.untilMs);
  return untilMs > nowMs ? untilMs : 0;
}

function findByPrefix<T extends { readonly id: string }>(
  what: 'alert' | 'silence',
  candidates: Iterable<T>,
  ref: string,
): T {
  const found = ref === '' ? [] : [...candidates].filter(({ id }) => id.startsWith(ref));
  const [first, second] = found;
  if (first === undefined)
    throw new ClusterError(
      'NOT_FOUND',
      `${what} ${quoted(ref)} not found: use an ID from 'tsctl alert ls${what === 'alert' ? '' : ' --silences'}'`,
    );
  if (second === undefined) return first;
  throw new ClusterError(
    'AMBIGUOUS_NAME',
    `${what} ${quoted(ref)} is ambiguous: it matches ${shortId(first.id)} and ${shortId(second.id)}: use a full ID`,
  );
}

type Matcher = Partial<Pick<AlertSilence, 'kind' | 'object' | 'stack'>>;

function objectMatcher(tx: ReadTransaction, type: string, ref: string): Matcher {
  if (type === 'node') {
    const node = findNode(tx, ref);
    return { object: AlertObject.create({ type, id: node.id, name: hostOf(node) }) };
  }
  if (type !== 'service' && type !== 'volume')
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `cannot silence an object of the type ${quoted(type)}: use node, service or volume`,
    );
  const { id, spec } = (type === 'service' ? findService : findVolume)(tx, ref);
  const object = AlertObject.create({ type, id, name: spec?.name ?? '' });
  return { object, stack: stackOf(spec) };
}

function matcherOf(
  tx: ReadTransaction,
  { ref, kind, objectType, objectRef, stack }: CreateAlertSilenceRequest,
  alerts: () => Iterable<Alert>,
): Matcher {
  const hasObject = objectType !== '' || objectRef !== '';
  if ([ref !== '', hasObject, stack !== ''].filter(Boolean).length > 1 || (ref && kind))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      'a silence is for an alert, or for one object or stack and optionally a kind: create several',
    );
  if (ref !== '') {
    const alert = findByPrefix('alert', alerts(), ref);
    return { kind: alert.kind, object: alert.object, stack: alert.stack };
  }
  // The stack need not exist yet.
  if (stack !== '') validateName('stack', 'stack name', stack);
  const what = hasObject ? objectMatcher(tx, objectType, objectRef) : { stack };
  const type = stack === '' ? objectType : 'stack';
  const possible = (kindsFor as Readonly<Record<string, readonly string[]>>)[type];
  if (kind !== '' && !(possible ?? [kind]).includes(checkedKind(kind)))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `a ${type} has no alerts of the kind ${kind}: use one of ${possible?.join(', ')}`,
    );
  return { ...what, kind };
}

export interface SilenceContext {
  readonly nowMs: Ms;
  readonly random: Random;
  /** Those that the caller may see. */
  readonly alerts: () => Iterable<Alert>;
}

/** Also removes the silences that have ended, as far as the caller may. */
export function createSilence(
  tx: WriteTransaction,
  request: CreateAlertSilenceRequest,
  { nowMs, random, alerts }: SilenceContext,
): AlertSilence {
  requireDuration('duration_ms', '--for', request.durationMs, 1_000, 365 * dayMs);
  if (request.comment.length > commentLengthMax)
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `the comment is too long: use at most ${commentLengthMax} characters`,
    );
  const silence = AlertSilence.create({
    ...matcherOf(tx, request, alerts),
    id: newId(random),
    untilMs: nowMs + request.durationMs,
    comment: plainLine(request.comment, commentLengthMax),
  });
  for (const { id, untilMs } of [...tx.list('alertSilence')])
    if (untilMs <= nowMs) tx.remove('alertSilence', id);
  const neighbours = [...tx.byIndex('alertSilence', 'stack', silenceKeyOf(silence))];
  if (neighbours.length >= silencesMax || tx.count('alertSilence') >= allSilencesMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `there are too many silences, at most ${silencesMax} in a stack: remove one with 'tsctl alert unsilence'`,
    );
  tx.create('alertSilence', silence);
  return silence;
}

export function removeSilence(tx: WriteTransaction, ref: string): void {
  tx.remove('alertSilence', findByPrefix('silence', tx.list('alertSilence'), ref).id);
}
