/** Times in Docker's formats. */
import type { Ms } from '#lib';
import type { Meta } from '#proto';

/** RFC 3339. 0 becomes Go's zero time, which means "never": clients cannot parse an empty string. */
export const timeText = (atMs: Ms): string =>
  // oxlint-disable-next-line no-restricted-globals -- formats a given time, and reads no clock
  atMs === 0 ? '0001-01-01T00:00:00Z' : new Date(atMs).toISOString();

/** The fields that all objects of a swarm have. */
export const metaJson = (meta: Meta | undefined) => ({
  Version: { Index: meta?.version ?? 0 },
  CreatedAt: timeText(meta?.createdAtMs ?? 0),
  UpdatedAt: timeText(meta?.updatedAtMs ?? 0),
});
