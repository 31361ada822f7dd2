/** Creates jobs that run next to a stack: its tests, and commands with the settings of one of its services. */
import { ClusterError, hasCode } from '#lib';
import { ControlService, Role } from '#proto';
import type { CreateServiceResponse, ServiceSpec } from '#proto';
import { stackLabel, stackOf } from '#spec/stack-label';
import type { Connection } from './connection.ts';

export interface OneOffJob {
  readonly spec: ServiceSpec;
  /** As in CreateServiceRequest. */
  readonly like?: string | undefined;
  /** Its stack if it needs one and has no label for it. `patterns`: the stacks that the caller may deploy. */
  readonly stackAmong: (patterns: readonly string[]) => string;
  /** Its name if it has none and is created in this stack. */
  readonly nameIn?: (stack: string) => string;
}

/** The stack patterns to which the caller's role deployer is limited. Empty if there is no limit, or no such role. */
async function deployedPatterns(connection: Connection): Promise<readonly string[]> {
  if (connection.target.login === undefined) return [];
  const { grants } = await connection.call(ControlService.whoAmI);
  const deployed = grants.filter(({ role }) => role >= Role.DEPLOYER);
  const patterns = new Set(deployed.map(({ stackPattern }) => stackPattern));
  return patterns.has('') ? [] : [...patterns];
}

/**
 * The job stays outside the stack, whose next deployment could otherwise remove it. It joins the stack only if the caller
 * has no rights outside stacks.
 */
export async function createOneOffJob(
  connection: Connection,
  { spec, like, stackAmong, nameIn }: OneOffJob,
): Promise<CreateServiceResponse> {
  const patterns = await deployedPatterns(connection);
  if (patterns.length === 0) return connection.call(ControlService.createService, { spec, like });
  const own = stackOf(spec) || stackAmong(patterns);
  const name = spec.name || (nameIn?.(own) ?? '');
  const labels = { ...spec.labels, [stackLabel]: own };
  return connection.call(ControlService.createService, { spec: { ...spec, name, labels }, like });
}

/** Runs `follow`. A job is not found by a caller who has lost its role in the meantime, so the error then says that. */
export async function followOneOffJob<T>(
  connection: Connection,
  job: ServiceSpec | undefined,
  follow: () => Promise<T>,
): Promise<T> {
  try {
    return await follow();
  } catch (error) {
    const mayBeRole = hasCode(error, 'NOT_FOUND') || hasCode(error, 'PERMISSION_DENIED');
    if (!mayBeRole || connection.target.login === undefined) throw error;
    const question = { verb: 'create', resource: 'service', stack: stackOf(job) };
    const answer = await connection.call(ControlService.canI, question).catch(() => undefined);
    if (answer?.permissions[0]?.isAllowed !== false) throw error;
    throw new ClusterError(
      'PERMISSION_DENIED',
      `you have lost the role deployer for job ${job?.name ?? ''}, which may still be running: see 'tsctl auth whoami', and ask an admin of the cluster`,
      { cause: error },
    );
  }
}
