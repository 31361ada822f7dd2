/** `--dry-run` and `--plan-out`, for commands that change services. */
import type { Command } from 'commander';
import { ClusterError, UsageError } from '#lib';
import { ChangePlan, ControlService, DeployStackRequest } from '#proto';
import type { PlannedChange } from '#proto';
import type { Cli } from '../cli.ts';
import { clusterWideText, missingAddresses } from '#client/addresses';
import type { Connection } from '#client/connection';
import { writeOutputFile } from '#lib/output-file-io';
import { addFormatFlag, formatOf, printValue } from '../output/format.ts';
import { printableMessage } from '../output/inspect.ts';
import { requireRouteSupport } from '#client/route-support';
import { requireContentSupport } from '#client/stack/deployed-stack';
import { withHiddenValues } from '#spec/plan/hidden-values';
import { planFileText } from './plan-file.ts';
import { isEmpty, planText, summaryOf } from './plan-text.ts';

/** Like `terraform plan -detailed-exitcode`; errors exit with 1. */
const exitChanges = 2;

/** Planning resolves digests at registries, and takes a while on large clusters. */
const deadlineMs = 300_000;

export interface PlanFlags {
  readonly dryRun?: boolean;
  readonly planOut?: string;
  readonly format?: string;
}

/** For commands without a `--dry-run` of their own. */
export function addPlanFlags(command: Command): void {
  command.option(
    '--dry-run',
    'print what would change without applying it; exit with 2 if there are changes',
  );
  addPlanOutFlag(command);
}

export function addPlanOutFlag(command: Command): void {
  addFormatFlag(command, 'text, json');
  command.option(
    '--plan-out <file>',
    "like --dry-run, and save the plan to a file for 'tsctl apply'",
  );
}

export function isPlanWanted({ dryRun, planOut, format }: PlanFlags): boolean {
  const isWanted = dryRun === true || planOut !== undefined;
  if (!isWanted && format !== undefined)
    throw new UsageError('--format requires --dry-run or --plan-out');
  return isWanted;
}

/**
 * Runs a command that may be a dry run. In that case usage errors exit with 1 too, since 2 means that there are
 * changes.
 */
export async function withPlanCodes(flags: PlanFlags, run: () => Promise<void>): Promise<void> {
  const isPlan = isPlanWanted(flags);
  try {
    await run();
  } catch (error) {
    if (!isPlan || !(error instanceof UsageError)) throw error;
    throw new ClusterError('INVALID_ARGUMENT', error.message, { cause: error });
  }
}

/** Plans a stack deployment, from Compose files or from a chart. */
export async function planDeployment(
  cli: Cli,
  connection: Connection,
  request: Partial<DeployStackRequest>,
  flags: PlanFlags,
  hidden?: ReadonlySet<string>,
): Promise<void> {
  await requireContentSupport(connection, request.spec);
  await requireRouteSupport(connection, request.spec?.services ?? []);
  const deployStack = DeployStackRequest.create(request);
  const change = { request: { kind: 'deployStack', deployStack } } as const;
  await planChange(cli, connection, change, flags, hidden);
  // The client creates them, so the managers' plan lacks them.
  for (const address of await missingAddresses(connection, request.spec?.services ?? []))
    cli.terminal.err(
      `tsctl: warning: an admin's deployment without a saved plan would create the floating address ${address}: ${clusterWideText}\n`,
    );
}

/** Prints what the change would do, and sets the exit code: 0 = no changes, 2 = changes. `hidden`: values that are not printed. */
export async function planChange(
  cli: Cli,
  connection: Connection,
  change: PlannedChange,
  { format, planOut }: PlanFlags,
  hidden: ReadonlySet<string> = new Set(),
): Promise<void> {
  const chosen = formatOf(format, ['text', 'json']);
  const isKept = planOut !== undefined;
  const limits = { deadlineMs, signal: cli.signal };
  const {
    plan: whole = ChangePlan.create(),
    sealed,
    hiddenValues,
  } = await connection.call(ControlService.planChanges, { change, isKept }, limits);
  const plan = withHiddenValues(whole, [...hidden, ...hiddenValues]);
  for (const warning of plan.warnings) cli.terminal.err(`tsctl: warning: ${warning}\n`);
  if (chosen === 'text') cli.terminal.out(Buffer.from(planText(plan, cli.terminal.hasColour)));
  else printValue(cli, chosen, printableMessage(ChangePlan, plan));
  if (planOut !== undefined) {
    const madeAt = new Date(cli.clock.now()).toISOString();
    const text = planFileText({ summary: summaryOf(plan), madeAt, sealed });
    writeOutputFile(planOut, text, { isSecret: true });
    if (chosen === 'text') cli.terminal.out(`To apply these changes: tsctl apply ${planOut}\n`);
  }
  if (!isEmpty(plan)) cli.setExitCode(exitChanges);
}
