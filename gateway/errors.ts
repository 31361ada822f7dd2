/** Errors as HTTP statuses and JSON. */
import { ClusterError, GrpcStatus, newId } from '#lib';
import type { ErrorCode, Logger, Random } from '#lib';

type Headers = Readonly<Record<string, string>>;

/** An error of the HTTP request itself, with a more exact status than its code has. */
export class HttpError extends ClusterError {
  readonly status: number;
  readonly headers: Headers;

  constructor(status: number, code: ErrorCode, message: string, headers: Headers = {}) {
    super(code, message);
    this.status = status;
    this.headers = headers;
  }
}

export const noSuchPath = (): HttpError =>
  new HttpError(404, 'NOT_FOUND', 'no such path: the API is at /api/v1/METHOD');

/** As in google/rpc/code.proto, but 409 and 410 where the request is correct and the state is in its way. */
const statusOf: Readonly<Partial<Record<GrpcStatus, number>>> = {
  [GrpcStatus.CANCELLED]: 499,
  [GrpcStatus.INVALID_ARGUMENT]: 400,
  [GrpcStatus.UNAUTHENTICATED]: 401,
  [GrpcStatus.PERMISSION_DENIED]: 403,
  [GrpcStatus.NOT_FOUND]: 404,
  [GrpcStatus.ALREADY_EXISTS]: 409,
  [GrpcStatus.ABORTED]: 409,
  [GrpcStatus.FAILED_PRECONDITION]: 409,
  [GrpcStatus.OUT_OF_RANGE]: 410,
  [GrpcStatus.RESOURCE_EXHAUSTED]: 429,
  [GrpcStatus.UNIMPLEMENTED]: 501,
  [GrpcStatus.UNAVAILABLE]: 503,
  [GrpcStatus.DEADLINE_EXCEEDED]: 504,
};

export interface Failure {
  readonly status: number;
  readonly headers: Headers;
  readonly code: ErrorCode;
  /** JSON. */
  readonly body: string;
}

interface ErrorOptions {
  readonly log: Logger;
  readonly random: Random;
}

/** Unexpected errors become INTERNAL with an id, under which they are logged. */
export function knownError(error: unknown, { log, random }: ErrorOptions): ClusterError {
  if (error instanceof ClusterError) return error;
  const known = new ClusterError(
    'INTERNAL',
    `internal error ${newId(random).slice(0, 8)}: see the log`,
  );
  log.error('internal error', { answered: known.message, err: error });
  return known;
}

export function failureOf(error: unknown, options: ErrorOptions): Failure {
  const known = knownError(error, options);
  const { code, message, details } = known;
  const body = JSON.stringify({ error: { code, message, details } });
  if (known instanceof HttpError)
    return { status: known.status, headers: known.headers, code, body };
  const status = code === 'DISK_FULL' ? 507 : (statusOf[known.grpcStatus] ?? 500);
  return { status, headers: status === 401 ? { 'www-authenticate': 'Bearer' } : {}, code, body };
}
