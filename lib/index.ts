/**
 * Shared basics that know nothing about clusters: clock, randomness, ids, errors, logging, async helpers.
 * Imports no other module of this project. Implementations that use the operating system are in `*-io.ts` and
 * are imported by composition roots only.
 */
export { CoalescingTimer } from './coalescing-timer.ts';
export { assert, AssertionError, assertNever } from './assert.ts';
export { Ending, Wakeup, deferred, mapBounded, withDeadline } from './async.ts';
export type { Deferred } from './async.ts';
export { backoffMs, untilSuccess } from './backoff.ts';
export type { Basics } from './basics.ts';
export { rejectedCertificate } from './certificate-errors.ts';
export {
  bitsOf,
  cidrAt,
  cidrEnd,
  cidrContains,
  cidrSize,
  doCidrsOverlap,
  formatCidr,
  formatIpAddress,
  parseCidr,
  parseIpAddress,
} from './cidr.ts';
export type { Cidr, IpAddress } from './cidr.ts';
export { sleep } from './clock.ts';
export type { Clock, Ms, Timer } from './clock.ts';
export {
  ClusterError,
  GrpcStatus,
  UsageError,
  UsageErrors,
  hasCode,
  isErrorCode,
  messageOf,
  withRemedy,
  withoutRemedy,
} from './errors.ts';
export type { ErrorCode } from './errors.ts';
export { bytesOf, durationOf, durationText, humanBytes, humanMemory } from './units.ts';
export { newId, shortId } from './ids.ts';
export { allCapabilities, defaultCapabilities, findCapability } from './linux.ts';
export { findSignal, signalMax, signalNames } from './linux.ts';
export { rateLimitedLogger } from './rate-limited-log.ts';
export { silentLogger } from './log.ts';
export type { Logger } from './log.ts';
export { durationBuckets, silentMetrics } from './metrics.ts';
export type { Counter, Gauge, Histogram, Labels, Metrics } from './metrics.ts';
export { Pacer } from './pacer.ts';
export { noProxy, proxyError, proxyFor, proxyFromEnvironment } from './proxy.ts';
export type { ProxySettings } from './proxy.ts';
export { hash32, seededRandom } from './random.ts';
export type { Random } from './random.ts';
export { newerFormat, requireKnownFormat } from './stored-format.ts';
export { decodeText } from './text-decoding.ts';
export { KeyedWorkQueue } from './keyed-work-queue.ts';
export { compareDebianVersions } from './debian-version.ts';
export { version } from './version.ts';
