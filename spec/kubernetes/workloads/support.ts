/** How the fields of workloads, and of the objects that they use, are converted. */
import type { SupportTables } from '../support.ts';

export const workloadTables: SupportTables = {};
