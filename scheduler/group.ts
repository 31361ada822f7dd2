/** A group of identical tasks (same service version and labels), placed together. */
import type { Ms } from '#lib';
import type { Task } from '#proto';
import type { Candidate } from './scoring/candidate.ts';
import type { NodeRecord } from './view/node-record.ts';
import type { Requirements } from './filters/requirements.ts';
import type { ScoringConfig } from './scoring/scores.ts';
import type { ServiceRecord } from './view/service-record.ts';
import { countUntoleratedSoft } from './filters/toleration.ts';

export interface Group {
  readonly serviceId: string;
  readonly specVersion: number;
  /** One or more. */
  readonly tasks: readonly [Task, ...Task[]];
  readonly requirements: Requirements;
  readonly scoring: ScoringConfig;
  readonly nowMs: Ms;
  /** By node, the tasks that these replace start-first. Counting them would leave replicas together after an update. */
  readonly replaced?: ReadonlyMap<string, number> | undefined;
}

/** The node as a candidate, scored by untolerated soft taints. */
export function candidateOf(
  record: NodeRecord,
  group: Group,
  service: ServiceRecord | undefined,
): Candidate {
  const { specVersion, nowMs, requirements } = group;
  const { softTaints } = record;
  const softTaintCount =
    softTaints.length === 0 ? 0 : countUntoleratedSoft(softTaints, requirements.tolerations);
  return {
    record,
    isFaulty: service?.isFaulty(record.id, specVersion, nowMs) === true,
    softTaintCount,
    score: -softTaintCount,
    serviceTaskCount:
      (service?.taskCounts.get(record.id) ?? 0) - (group.replaced?.get(record.id) ?? 0),
  };
}
