import { durationText } from '#lib';
import type { Placement, ResourceRequirements, Resources, RestartPolicy } from '#proto';
import { parseConstraint, parsePreference } from '../../placement/constraint.ts';
import { limits } from '../../limits.ts';
import { invalid, quoted, requireCount, requireRange } from '../invalid.ts';
import { validateAffinity, validateTopologySpread } from './validate-affinity.ts';
import { validateNodeAffinity, validateNodeSelector } from './validate-node-affinity.ts';
import { validateTolerations } from './validate-tolerations.ts';
import { validateMemorySwap } from '../service/validate-runtime-options.ts';

const genericPattern = /^[A-Za-z0-9][A-Za-z0-9._/-]{0,62}$/;

function validateGeneric(at: string, resources: Resources): void {
  for (const [name, count] of Object.entries(resources.generic)) {
    if (!genericPattern.test(name))
      throw invalid(`${at}.generic`, `invalid --generic-resource name ${quoted(name)}`);
    requireRange(`${at}.generic`, `--generic-resource ${name}`, count, 0, 1_000_000_000);
  }
}

/** Validates limits and reservations: their generic resources, and that no reservation exceeds its limit. */
export function validateRequirements(
  requirements: ResourceRequirements,
  at = 'spec.task.resources',
): void {
  const { limits: limit, reservations } = requirements;
  if (limit !== undefined) validateGeneric(`${at}.limits`, limit);
  if (reservations !== undefined) validateGeneric(`${at}.reservations`, reservations);
  validateMemorySwap(at, requirements);
  if (limit === undefined || reservations === undefined) return;
  if (limit.cpuNano !== 0 && reservations.cpuNano > limit.cpuNano)
    throw invalid(
      `${at}.reservations.cpu_nano`,
      `--reserve-cpu ${reservations.cpuNano / 1e9} exceeds --limit-cpu ${limit.cpuNano / 1e9}:` +
        ' lower it, or raise the limit',
    );
  if (limit.memoryBytes !== 0 && reservations.memoryBytes > limit.memoryBytes)
    throw invalid(
      `${at}.reservations.memory_bytes`,
      `--reserve-memory ${reservations.memoryBytes} exceeds --limit-memory ${limit.memoryBytes}:` +
        ' lower it, or raise the limit',
    );
}

export function validatePlacement(placement: Placement): void {
  const at = 'spec.task.placement';
  const { constraints, preferences, platforms } = placement;
  requireCount(`${at}.constraints`, '--constraint', constraints, limits.constraintsMax);
  for (const constraint of constraints) parseConstraint(constraint);
  requireCount(`${at}.preferences`, '--placement-pref', preferences, limits.preferencesMax);
  for (const preference of preferences) parsePreference(preference);
  validateTolerations(placement.tolerations);
  validateNodeSelector(placement.nodeSelector);
  if (placement.nodeAffinity !== undefined) validateNodeAffinity(placement.nodeAffinity);
  if (placement.affinity !== undefined) validateAffinity('affinity', placement.affinity);
  if (placement.antiAffinity !== undefined)
    validateAffinity('anti_affinity', placement.antiAffinity);
  validateTopologySpread(placement.topologySpread);
  requireCount(`${at}.platforms`, 'platforms', platforms, limits.platformsMax);
}

export function validateRestart(restart: RestartPolicy, at = 'spec.task.restart'): void {
  const { delayMs = 0, delayMaxMs = delayMs } = restart;
  if (delayMaxMs < delayMs)
    throw invalid(
      `${at}.delay_max_ms`,
      `--restart-max-delay ${durationText(delayMaxMs)} is below --restart-delay` +
        ` ${durationText(delayMs)}: raise it`,
    );
}
