/** Which logs a ServiceLogs call reads. */
import { ClusterError, hasCode, shortId } from '#lib';
import { Role } from '#proto';
import type { Caller } from '#proto';
import { quoted } from '#spec/validation';
import { requireSubject } from '../../access/auth/subject.ts';
import { findScope } from '../../base/objects/refs.ts';
import type { ReadTransaction } from '../../store/types.ts';
import type { ControlOptions } from '../options.ts';
import { roleIn } from '../../access/auth/grants.ts';
import { unscoped } from '../../store/unscoped.ts';

/** All tasks of a service, or one task. */
export interface LogScope {
  readonly serviceId: string;
  readonly taskId: string;
  readonly isRemoved: boolean;
  /** Whether the caller may read what a task of this stack wrote; a service can move between stacks. */
  readonly mayRead: (stack: string) => boolean;
}

/** A shorter prefix of an id could be a name. */
const prefixLengthMin = 6;

/**
 * A removed service is found only by its id, so that a name never mixes the logs of two services, and only with a role in
 * the whole cluster, since its stack may have another owner by now.
 */
export function findLogScope(
  tx: ReadTransaction,
  { work, clock }: ControlOptions,
  ref: string,
  caller: Caller,
): LogScope {
  const { grants } = requireSubject(unscoped(tx), caller, clock.now());
  const mayRead = (stack: string): boolean => roleIn(grants, stack) >= Role.OPERATOR;
  try {
    const { service, task } = findScope(tx, ref);
    const serviceId = service?.id ?? task?.serviceId ?? '';
    return { serviceId, taskId: task?.id ?? '', isRemoved: false, mayRead };
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND') || !mayRead('')) throw error;
    const found = new Map<string, string>();
    for (const node of tx.list('node'))
      for (const [id, name] of work.logs.servicesOf(node.id))
        if (name === ref || (ref.length >= prefixLengthMin && id.startsWith(ref)))
          found.set(id, name);
    const [first, second] = found;
    if (first === undefined) throw error;
    if (second === undefined && first[1] !== ref)
      return { serviceId: first[0], taskId: '', isRemoved: true, mayRead };
    const commands = [...found.keys()]
      .slice(0, 5)
      .map((id) => `'tsctl service logs ${shortId(id)}'`);
    throw new ClusterError(
      'NOT_FOUND',
      `service or task ${quoted(ref)} not found: it was removed, and its logs can still be read with ${commands.join(' or ')}`,
    );
  }
}
