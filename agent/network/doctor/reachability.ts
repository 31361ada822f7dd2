/** Probes connectivity to other nodes concurrently. */
import { NetworkProbeFailure, NetworkProbeFailureKind } from '#proto';
import type { DoctorHost, Ping } from './doctor-host.ts';
import type { Target } from './targets.ts';

/** A target, and the MTU of its network. */
export interface ProbeTarget extends Target {
  readonly mtu: number;
}

export interface ProbeFailure {
  readonly target: ProbeTarget;
  readonly failure: NetworkProbeFailure;
}

const smallBytes = 100;
/** Lower bound of the search; our networks need more. */
const searchFromBytes = 576;
/** Packet sizes tried at once for each target. */
const sizesAtOnce = 16;
/** Maximum number of targets to measure; the cause is usually a single device. */
const measuredMax = 8;

/**
 * Returns all targets with problems. If a packet of full size is lost, a small one is tried twice; if that is answered, the
 * full size is tried twice more.
 */
export async function findFailures(
  host: DoctorHost,
  targets: readonly ProbeTarget[],
  signal: AbortSignal,
): Promise<readonly ProbeFailure[]> {
  const whole = await unanswered(host, targets, ({ mtu }) => mtu, 1, signal);
  const unreachable = new Set(await unanswered(host, whole, () => smallBytes, 2, signal));
  // Slow targets have had enough time by now.
  const mtuProblems = await unanswered(
    host,
    whole.filter((target) => !unreachable.has(target)),
    ({ mtu }) => mtu,
    2,
    signal,
  );
  const hasMtuProblem = new Set(mtuProblems);
  const passing = targets.filter(
    (target) => !unreachable.has(target) && !hasMtuProblem.has(target),
  );
  const [uplinks, sizes, connected] = await Promise.all([
    answeringUplinks(host, [...unreachable], signal),
    measure(host, mtuProblems.slice(0, measuredMax), signal),
    host.connect(passing, signal),
  ]);
  const fail = (target: ProbeTarget, more: Partial<NetworkProbeFailure>): ProbeFailure => {
    const { nodeId, to: address, dataPathAddress } = target;
    const own = { nodeId, address, dataPathAddress };
    return { target, failure: NetworkProbeFailure.create({ ...own, ...more }) };
  };
  return [
    ...[...unreachable].map((target) =>
      fail(target, {
        kind: NetworkProbeFailureKind.UNREACHABLE,
        isUplinkAnswering: uplinks.has(target.dataPathAddress),
      }),
    ),
    ...mtuProblems.map((target) =>
      fail(target, { kind: NetworkProbeFailureKind.MTU, passesBytes: sizes.get(target) ?? 0 }),
    ),
    ...passing
      .filter((_, i) => connected[i] !== true)
      .map((target) => fail(target, { kind: NetworkProbeFailureKind.CHECKSUM })),
  ];
}

async function unanswered(
  host: DoctorHost,
  targets: readonly ProbeTarget[],
  sizeOf: (target: ProbeTarget) => number,
  tries: number,
  signal: AbortSignal,
): Promise<readonly ProbeTarget[]> {
  let left = targets;
  for (let i = 0; i < tries && left.length > 0; i++) {
    const pings = left.map((target): Ping => ({ ...target, packetBytes: sizeOf(target) }));
    const answered = await host.ping(pings, signal);
    left = left.filter((_, n) => answered[n] !== true);
  }
  return left;
}

/** Data-path addresses that answer pings outside the overlay. */
async function answeringUplinks(
  host: DoctorHost,
  unreachable: readonly ProbeTarget[],
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const addresses = [...new Set(unreachable.map(({ dataPathAddress }) => dataPathAddress))];
  const pings = addresses.map((to): Ping => ({ from: undefined, to, packetBytes: smallBytes }));
  const answered = await host.ping(pings, signal);
  return new Set(addresses.filter((_, i) => answered[i] === true));
}

/** The exact size of the largest packet that gets through to each target; each round narrows the range by a factor of 17. */
async function measure(
  host: DoctorHost,
  targets: readonly ProbeTarget[],
  signal: AbortSignal,
): Promise<ReadonlyMap<ProbeTarget, number>> {
  const ranges = targets.map((target) => ({ target, low: searchFromBytes, high: target.mtu - 1 }));
  for (;;) {
    const attempts = ranges.flatMap((range) => sizesIn(range).map((size) => ({ range, size })));
    if (attempts.length === 0) break;
    const pings = attempts.map(({ range, size }): Ping => ({ ...range.target, packetBytes: size }));
    const answered = await host.ping(pings, signal);
    for (const range of ranges) {
      const sizes = attempts.flatMap((one, i) =>
        one.range === range ? [{ size: one.size, isAnswered: answered[i] === true }] : [],
      );
      if (sizes.length === 0) continue;
      const passed = sizes.filter(({ isAnswered }) => isAnswered).map(({ size }) => size);
      const largest = Math.max(range.low - 1, ...passed);
      const stopped = sizes.map(({ size }) => size).find((size) => size > largest);
      if (stopped !== undefined) range.high = stopped - 1;
      range.low = largest + 1;
    }
  }
  return new Map(ranges.map(({ target, low }) => [target, low > searchFromBytes ? low - 1 : 0]));
}

/** Sizes evenly distributed over the remaining range, ascending. */
function sizesIn({ low, high }: { readonly low: number; readonly high: number }): number[] {
  const count = Math.min(sizesAtOnce, high - low + 1);
  if (count <= 0) return [];
  const step = (high - low + 1) / count;
  return Array.from({ length: count }, (_, i) => Math.floor(low + i * step));
}
