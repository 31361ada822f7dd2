/** Errors with the statuses and texts that Docker's clients expect. */
import { ClusterError, GrpcStatus, hasCode } from '#lib';
import type { ErrorCode } from '#lib';
import { HttpError } from '../../errors.ts';

export const badRequest = (message: string): HttpError =>
  new HttpError(400, 'INVALID_ARGUMENT', message);

export const notFound = (message: string): HttpError => new HttpError(404, 'NOT_FOUND', message);

export const conflict = (message: string): HttpError =>
  new HttpError(409, 'FAILED_PRECONDITION', message);

/** `instead` says what to use, as in "use 'tsctl image push'". */
export const unsupported = (what: string, instead: string): HttpError =>
  new HttpError(501, 'UNIMPLEMENTED', `Tessera does not support ${what}: ${instead}`);

export const disconnected = (): ClusterError =>
  new ClusterError('CANCELLED', 'the client disconnected');

/** Settles like `work`, but an error with this code is replaced by Docker's own. */
export async function replacing<T>(
  work: Promise<T>,
  code: ErrorCode,
  replacement: (error: ClusterError) => Error,
): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw hasCode(error, code) ? replacement(error) : error;
  }
}

export interface DockerFailure {
  readonly status: number;
  readonly message: string;
}

/** Scripts and SDKs match the beginning or the end of these texts. */
const byCode: Readonly<Partial<Record<ErrorCode, DockerFailure>>> = {
  NOT_IN_CLUSTER: {
    status: 503,
    message:
      'This node is not a swarm manager. Use "docker swarm init" or "docker swarm join" to connect this node to swarm and try again.',
  },
  NOT_MANAGER: {
    status: 503,
    message:
      'This node is not a swarm manager. Run this command on a manager, or promote this node.',
  },
  ALREADY_IN_CLUSTER: {
    status: 503,
    message:
      'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
  },
  LOCKED: {
    status: 503,
    message:
      'Swarm is encrypted and needs to be unlocked before it can be used. Use "docker swarm unlock" to unlock it.',
  },
  STALE_VERSION: {
    status: 500,
    message: 'rpc error: code = Unknown desc = update out of sequence',
  },
};

const statusOf: Readonly<Partial<Record<GrpcStatus, number>>> = {
  [GrpcStatus.CANCELLED]: 499,
  [GrpcStatus.INVALID_ARGUMENT]: 400,
  [GrpcStatus.FAILED_PRECONDITION]: 400,
  [GrpcStatus.OUT_OF_RANGE]: 400,
  [GrpcStatus.UNAUTHENTICATED]: 401,
  [GrpcStatus.PERMISSION_DENIED]: 403,
  [GrpcStatus.NOT_FOUND]: 404,
  [GrpcStatus.ALREADY_EXISTS]: 409,
  [GrpcStatus.RESOURCE_EXHAUSTED]: 429,
  [GrpcStatus.UNIMPLEMENTED]: 501,
  [GrpcStatus.UNAVAILABLE]: 503,
  [GrpcStatus.DEADLINE_EXCEEDED]: 504,
};

export function dockerFailure(error: ClusterError): DockerFailure {
  const { code, message, grpcStatus } = error;
  if (error instanceof HttpError) return { status: error.status, message };
  return (
    byCode[code] ?? { status: code === 'DISK_FULL' ? 500 : (statusOf[grpcStatus] ?? 500), message }
  );
}

/** For an optional part of an answer: undefined if the caller may not make the call. */
export async function unlessRefused<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (hasCode(error, 'PERMISSION_DENIED') || hasCode(error, 'UNIMPLEMENTED')) return undefined;
    throw error;
  }
}
