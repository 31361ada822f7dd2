/** Puts the errors of the managers' checks into the words of Docker's API. */
import { ClusterError } from '#lib';
import { causeAfter, faultOf } from '#spec/catalogue/faults';
import type { Entry } from '#spec/catalogue/settings';
import { namesIn } from '#spec/catalogue/table';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest } from '../http/route.ts';

type Body = 'docker' | 'dockerRun';

function nameOf(body: Body, entry: Entry | undefined): string | undefined {
  const names = namesIn(entry?.row[body]).join(' or ');
  const isOfTask = body === 'docker' && entry?.path.startsWith('spec.task.') === true;
  return names === '' ? undefined : `${isOfTask ? 'TaskTemplate.' : ''}${names}`;
}

/** `body`: which of Docker's names the request has. Errors about fields that Docker lacks stay as they are. */
export const inDockerWords =
  (body: Body, handler: (request: DockerRequest) => Promise<Reply>): typeof handler =>
  (request) =>
    handler(request).catch((error: unknown) => {
      if (!(error instanceof ClusterError)) throw error;
      const { code, details } = error;
      const fault = faultOf(error);
      const entry = fault.entries.find((one) => nameOf(body, one));
      if (entry === undefined || (code !== 'INVALID_SPEC' && code !== 'PERMISSION_DENIED'))
        throw error;
      const cause = causeAfter(entry, fault, (_, other) => nameOf(body, other));
      throw new ClusterError(code, `${nameOf(body, entry)}: ${cause}`, { details, cause: error });
    });
