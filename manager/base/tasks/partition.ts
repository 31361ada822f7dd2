/** The partition of an update: the lowest slots keep their version until a later spec has a lower one. */
import type { Service } from '#proto';

/** Tasks of global services have the slot 0. */
export const isPartitioned = (service: Service, slot: number): boolean =>
  slot > 0 && slot <= (service.spec?.update?.partition ?? 0);
