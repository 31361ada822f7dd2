/**
 * Facts that versions before 0.10.0 gave only as sentences, in stored objects, in reports of agents and in answers of
 * managers. Each function returns the field, or else reads it from the sentence. The wording here is that of those
 * versions: it stays when today's messages change.
 */
import type {
  GatewayProblem,
  HostProblem,
  ImageProgress,
  ManagerReport,
  Task,
  UpdatePause,
  UpdateStatus,
} from './gen/tessera.ts';

/** For a paused update. One that only awaits its promotion is neither paused by a user nor has a failure. */
export const pauseOf = ({ pause, message }: UpdateStatus): UpdatePause =>
  pause ?? {
    isByUser: /^(?:update|rollback) paused by the user$/.test(message),
    failure: /^[^:]* after a failure: (.*)/s.exec(message)?.[1] ?? '',
  };

export const isStoppedForVolume = (task: Task): boolean =>
  task.isStoppedForVolume ?? task.stopReason === 'its volume is being restored or converted';

/** Empty if the problem concerns neither a single route nor a certificate. */
export const subjectOf = ({ subject, what }: HostProblem): string =>
  subject ?? /^the (?:route|certificate for) (\S+)/.exec(what)?.[1] ?? '';

export const gatewayProblemOf = (report: ManagerReport): GatewayProblem | undefined =>
  report.gatewayProblem ??
  report.problems.flatMap((text) => {
    const [, port] = /^gateway port (\d+) /.exec(text) ?? [];
    return port === undefined ? [] : { port: Number(port), text };
  })[0];

/** For the result of a removal. */
export const isImageMissing = ({ errorCode, error }: ImageProgress): boolean =>
  errorCode === undefined ? error.startsWith('no image') : errorCode === 'NOT_FOUND';
