/**
 * What the agent stores in a container's labels: how to stop it, and how often its start was interrupted. This makes both
 * available for containers found after an agent restart, even if their task is no longer known. Pure.
 */
import { findSignal } from '#lib';
import type { ContainerSpec } from '#proto';
import type { ContainerState, ImageConfig } from '../runtime/port.ts';

type Labels = Readonly<Record<string, string>>;

export interface StopPolicy {
  /** E.g. SIGTERM. */
  readonly signal: string;
  /** From the signal to SIGKILL. */
  readonly graceMs: number;
}

/** When the spec sets no grace period. */
const stopGraceDefaultMs = 10_000;
/** The longest grace period that is honoured: one day. */
const stopGraceMaxMs = 86_400_000;

const signalLabel = 'tessera.stop.signal';
const graceLabel = 'tessera.stop.grace-ms';
const lastLabel = 'tessera.stop.last';

/** An image, or a spec that an older version has accepted, may name a signal that does not exist. */
const usable = (signal: string): string => (findSignal(signal) === undefined ? 'SIGTERM' : signal);

export function stopPolicy(
  spec: ContainerSpec | undefined,
  image: ImageConfig | undefined,
): StopPolicy {
  const requested = spec?.stopSignal ?? '';
  const signal = requested === '' ? (image?.stopSignal ?? '') : requested;
  return {
    signal: usable(signal),
    graceMs: Math.min(spec?.stopGracePeriodMs ?? stopGraceDefaultMs, stopGraceMaxMs),
  };
}

/** packaging/stop-containers also reads these labels, when the host shuts down. */
export function stopPolicyLabels({ signal, graceMs }: StopPolicy, isSidecar = false): Labels {
  const order = isSidecar ? { [lastLabel]: 'true' } : {};
  return { [signalLabel]: signal, [graceLabel]: String(graceMs), ...order };
}

/** undefined when the labels are missing or invalid. */
export function stopPolicyOf(labels: Labels): StopPolicy | undefined {
  const signal = labels[signalLabel];
  const graceMs = Number(labels[graceLabel]);
  if (signal === undefined || signal === '' || !Number.isFinite(graceMs) || graceMs < 0)
    return undefined;
  return { signal: usable(signal), graceMs: Math.min(graceMs, stopGraceMaxMs) };
}

/** A container whose start was interrupted this often is not re-created. */
export const startAttemptsMax = 3;

const attemptLabel = 'tessera.start.attempt';

/** 1 for a container that was created for the first time. */
export function startAttemptOf({ labels }: Pick<ContainerState, 'labels'>): number {
  const attempt = Number(labels[attemptLabel] ?? 1);
  return Number.isSafeInteger(attempt) && attempt > 1 ? attempt : 1;
}

export function startAttemptLabels(attempt: number): Labels {
  return attempt > 1 ? { [attemptLabel]: String(attempt) } : {};
}

const restartLabel = 'tessera.restart.count';

/** How many earlier containers of this name the task has restarted. */
export const restartCountOf = ({ labels }: Pick<ContainerState, 'labels'>): number =>
  Number(labels[restartLabel]) || 0;

export const restartCountLabels = (count: number): Labels =>
  count > 0 ? { [restartLabel]: String(count) } : {};
