/**
 * The checks of a container: its health check from its spec and its image, with Docker's defaults, and its readiness check.
 * They are stored in the container's labels, so that an agent that adopts the container continues them. Pure.
 */
import type { HealthCheck } from '#proto';
import type { ContainerState, ImageConfig } from '../runtime/port.ts';

export interface HttpTest {
  readonly kind: 'http';
  readonly port: number;
  readonly path: string;
  /** The labels of older containers lack these. */
  readonly isHttps?: boolean;
  readonly headers?: readonly string[];
  readonly followsRedirects?: boolean;
}

export type HealthTest =
  | { readonly kind: 'command'; readonly args: readonly string[] }
  | HttpTest
  | { readonly kind: 'tcp'; readonly port: number }
  /** `service`: empty = the server as a whole. */
  | { readonly kind: 'grpc'; readonly port: number; readonly service: string };

/** A container that fails its health check is stopped, unless it has data and never passed it; one that fails its readiness check gets no connections. */
export type CheckKind = 'health' | 'readiness';

export interface HealthTimes {
  /** From the end of a check to the next one. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  readonly startPeriodMs: number;
  /** The interval during the start period. */
  readonly startIntervalMs: number;
  /** Consecutive failures after which the container is unhealthy. */
  readonly retries: number;
}

export interface HealthPlan extends HealthTimes {
  readonly test: HealthTest;
  /** No check runs before the container has this age. */
  readonly initialDelayMs?: number;
  /** Passed checks in a row that make a container ready; default 1. */
  readonly successes?: number;
  /** A network check connects only to the task's own address. */
  readonly usesTaskAddress?: boolean;
}

/** A startup check has no status of its own: it is the first part of the health check. */
type PlanKind = CheckKind | 'startup';

const thresholdsOf = (spec: HealthCheck | undefined): Partial<HealthPlan> => ({
  ...(spec?.initialDelayMs ? { initialDelayMs: spec.initialDelayMs } : {}),
  ...(spec?.successes ? { successes: spec.successes } : {}),
  ...(spec?.usesTaskAddress ? { usesTaskAddress: true } : {}),
});

const defaults: HealthTimes = {
  intervalMs: 30_000,
  timeoutMs: 30_000,
  startPeriodMs: 0,
  startIntervalMs: 5_000,
  retries: 3,
};
/** Failures keep clients waiting, so they are noticed sooner. */
const readinessDefaults: HealthTimes = { ...defaults, intervalMs: 5_000, timeoutMs: 5_000 };
const shellDefault = ['/bin/sh', '-c'];

/** Undefined if there is no check. Spec fields that are unset or 0 fall back to the image's values. */
export function healthPlan(
  spec: HealthCheck | undefined,
  image: Pick<ImageConfig, 'health' | 'shell'>,
): HealthPlan | undefined {
  const test = testOf(spec, image);
  if (test === undefined) return undefined;
  const pick = (key: keyof HealthTimes): number =>
    spec?.[key] || image.health?.[key] || defaults[key];
  return {
    test,
    intervalMs: pick('intervalMs'),
    timeoutMs: pick('timeoutMs'),
    startPeriodMs: pick('startPeriodMs'),
    startIntervalMs: pick('startIntervalMs'),
    retries: pick('retries'),
    ...thresholdsOf(spec),
  };
}

/** The same for readiness and startup checks, which images cannot define. */
export function readinessPlan(
  spec: HealthCheck | undefined,
  { shell = [] }: Pick<ImageConfig, 'shell'>,
): HealthPlan | undefined {
  const test = testOf(spec, { shell });
  if (test === undefined) return undefined;
  return {
    test,
    intervalMs: spec?.intervalMs || readinessDefaults.intervalMs,
    timeoutMs: spec?.timeoutMs || readinessDefaults.timeoutMs,
    startPeriodMs: 0,
    startIntervalMs: readinessDefaults.startIntervalMs,
    retries: spec?.retries || readinessDefaults.retries,
    ...thresholdsOf(spec),
  };
}

function testOf(
  spec: HealthCheck | undefined,
  { health, shell = [] }: Pick<ImageConfig, 'health' | 'shell'>,
): HealthTest | undefined {
  const inShell = (line: string): HealthTest => ({
    kind: 'command',
    args: [...(shell.length > 0 ? shell : shellDefault), line],
  });
  const asked = spec?.test;
  switch (asked?.kind) {
    case 'command': {
      const { args, isShell } = asked.command;
      return isShell ? inShell(args.join(' ')) : { kind: 'command', args };
    }
    case 'http':
      return { kind: 'http', ...asked.http };
    case 'tcpPort':
      return { kind: 'tcp', port: asked.tcpPort };
    case 'grpc':
      return { kind: 'grpc', port: asked.grpc.port, service: asked.grpc.service };
    case 'isDisabled':
      if (asked.isDisabled) return undefined;
  }
  const [kind, ...args] = health?.test ?? [];
  if (args.length === 0) return undefined;
  if (kind === 'CMD-SHELL') return inShell(args.join(' '));
  return kind === 'CMD' ? { kind: 'command', args } : undefined;
}

/* A containerd label holds at most 4,096 bytes, so the plan is split across several. */

const labelPrefixes: Readonly<Record<PlanKind, string>> = {
  startup: 'tessera.startup.',
  health: 'tessera.health.',
  readiness: 'tessera.readiness.',
};
const labelBytesMax = 4_000;

type Labels = ContainerState['labels'];

export function healthLabels(plan: HealthPlan | undefined, kind: PlanKind = 'health'): Labels {
  if (plan === undefined) return {};
  const text = Buffer.from(JSON.stringify(plan)).toString('base64');
  const parts = text.match(new RegExp(`.{1,${labelBytesMax}}`, 'g')) ?? [];
  return Object.fromEntries(parts.map((part, index) => [`${labelPrefixes[kind]}${index}`, part]));
}

export const hasHealthCheck = (labels: Labels, kind: PlanKind = 'health'): boolean =>
  `${labelPrefixes[kind]}0` in labels;

/** Undefined without a check. */
export function healthPlanOf(labels: Labels, kind: PlanKind = 'health'): HealthPlan | undefined {
  if (!hasHealthCheck(labels, kind)) return undefined;
  let text = '';
  for (let index = 0; ; index++) {
    const part = labels[`${labelPrefixes[kind]}${index}`];
    if (part === undefined) break;
    text += part;
  }
  // Only the agent writes these labels: user labels cannot start with `tessera.`.
  return JSON.parse(Buffer.from(text, 'base64').toString()) as HealthPlan;
}
