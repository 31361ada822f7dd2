/** Determines whether the host or the image is at fault when containerd fails to store an image. Pure. */
import { ClusterError, messageOf } from '#lib';
import type { ErrorCode } from '#lib';

/** Kernel error messages. */
const hostFaults =
  /no space left on device|disk quota exceeded|read-only file system|input\/output error|too many open files|cannot allocate memory/i;
const callFaults = new Set<ErrorCode>([
  'CANCELLED',
  'DEADLINE_EXCEEDED',
  'RUNTIME_UNAVAILABLE',
  'UNAVAILABLE',
]);
const isFull = /no space left on device|disk quota exceeded/i;

/** RUNTIME_ERROR with the kernel's error if the host cannot store the image; other errors are returned as they are. */
export function storingFailed(error: unknown): unknown {
  const text = messageOf(error);
  const cause = hostFaults.exec(text)?.[0];
  if (cause === undefined || (error instanceof ClusterError && error.code === 'RUNTIME_ERROR'))
    return error;
  const remedy = isFull.test(text)
    ? ": free disk space, for example with 'tsctl image prune --all'"
    : '';
  return new ClusterError('RUNTIME_ERROR', `the image cannot be stored: ${cause}${remedy}`, {
    cause: error,
  });
}

/** The error for a layer that containerd cannot unpack: IMAGE_INVALID unless the host is the cause. */
export function unpackingFailed(image: string, layer: string, error: unknown): unknown {
  const stored = storingFailed(error);
  if (stored !== error) return stored;
  // containerd has no error code for a broken layer.
  if (error instanceof ClusterError && callFaults.has(error.code)) return error;
  const text = `image ${image}: unpacking layer ${layer} failed: ${messageOf(error)}`;
  return new ClusterError('IMAGE_INVALID', text, { cause: error });
}
