/** Starts the deployment of a stack spec, and interprets its outcome. follow-stack.ts waits in between. */
import { ClusterError } from '#lib';
import { ControlService, StackChangeKind, StackState } from '#proto';
import type { DeployStackRequest, StackSpec, DeployStackResponse, StackStatus } from '#proto';
import { provideAddresses } from '../addresses.ts';
import type { Connection } from '../connection.ts';
import { lateWarnings } from '../updates.ts';
import { requireRouteSupport } from '../route-support.ts';
import { requireContentSupport } from './deployed-stack.ts';
import type { Deployment } from './follow-stack.ts';
import type { WaitContext } from '../reconnect.ts';

/** The call resolves all image digests at their registries. */
const callDeadlineMs = 300_000;

export interface StartedDeployment extends Deployment {
  /** Whether an earlier deployment was successful. */
  readonly hasGood: boolean;
  readonly keepsFailed: boolean;
}

/** Describes what is running after a failure. */
function remainder({ name, hasGood, keepsFailed }: StartedDeployment, state: StackState): string {
  if (state === StackState.ROLLED_BACK) return 'the previous version was restored';
  if (hasGood || keepsFailed) return `see 'tsctl stack ps ${name}'`;
  return 'its services were removed, because there is no earlier deployment to roll back to';
}

/** FAILED_PRECONDITION with the reason; undefined if the deployment succeeded. */
export function deploymentFailure(
  deployment: StartedDeployment,
  { failedService, failedRevision, message, state }: StackStatus,
): ClusterError | undefined {
  if (state === StackState.DEPLOYED && failedRevision !== deployment.revision) return undefined;
  const which = failedService === '' ? '' : `service ${failedService} failed: `;
  return new ClusterError(
    'FAILED_PRECONDITION',
    `stack ${deployment.name} not deployed: ${which}${message.replace(/\.$/, '') || 'unknown reason'}; ${remainder(deployment, state)}`,
  );
}

/** Returns once the managers have accepted the spec. */
export async function startDeployment(
  { signal }: WaitContext,
  connection: Connection,
  spec: StackSpec,
  request: Partial<Omit<DeployStackRequest, 'spec'>> = {},
): Promise<StartedDeployment & DeployStackResponse> {
  await requireContentSupport(connection, spec);
  await requireRouteSupport(connection, spec.services);
  const limits = { deadlineMs: callDeadlineMs, signal };
  const answer = await connection.call(ControlService.deployStack, { ...request, spec }, limits);
  return {
    ...answer,
    warnings: [...answer.warnings, ...(await provideAddresses(connection, spec.services))],
    name: spec.name,
    revision: answer.stack?.revision ?? 0,
    services: spec.services.map(({ name }) => name),
    hasGood: (answer.stack?.lastGoodRevision ?? 0) > 0,
    keepsFailed: request.keepsFailed === true,
  };
}

/** The warnings about changed services that were not known when the deployment started. */
export async function* lateStackWarnings(
  connection: Connection,
  { changes, warnings }: DeployStackResponse,
): AsyncGenerator<string> {
  for (const { type, kind, name } of changes) {
    if (type !== 'service' || kind === StackChangeKind.UNCHANGED) continue;
    for (const warning of await lateWarnings(connection, name))
      if (!warnings.includes(`${name}: ${warning}`)) yield `${name}: ${warning}`;
  }
}
