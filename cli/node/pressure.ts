import { PressureKindNames } from '#proto';
import type { NodeDescription } from '#proto';

/** E.g. `memory pressure`. */
export const pressureWords = (description: NodeDescription | undefined): readonly string[] =>
  (description?.pressures ?? []).map(
    ({ kind }) => `${(PressureKindNames[kind] ?? '').toLowerCase()} pressure`,
  );
