/** Loads the code of the providers when a zone needs it. */
import type { OpenZone } from './provider.ts';

export const openZone: OpenZone = async (tx, spec, signal) =>
  (await import('./providers-io.ts')).clientOf(tx, spec, signal);
