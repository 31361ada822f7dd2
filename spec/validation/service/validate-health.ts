import type { ContainerSpec, HealthCheck } from '#proto';
import { invalid, quoted, requireCount } from '../invalid.ts';
import { requireRange, byteLength } from '../invalid.ts';
import { limits, portMax } from '../../limits.ts';

/** A printable path without spaces: it goes into the HTTP request line. */
const pathPattern = /^\/[!-~]{0,2047}$/;

/** A token, then printable ASCII, so that a value cannot start another header. */
const headerPattern = /^[\w!#$%&'*+.^`|~-]{1,256}:[\t -~]*$/;
const headersBytesMax = 16_384;

/** A fully qualified name; the check encodes its length in one byte. */
const grpcServicePattern = /^[!-~]{0,100}$/;

const flagPrefixes = { health: '--health', readiness: '--ready', startup: '--startup' } as const;

/** Only a health check can take its test from the image. */
export function validateChecks(at: string, container: ContainerSpec): void {
  for (const kind of ['health', 'readiness', 'startup'] as const) {
    const [check, flag] = [container[kind], flagPrefixes[kind]];
    if (check === undefined) continue;
    if (kind !== 'health' && (check.test === undefined || check.test.kind === 'isDisabled'))
      throw invalid(
        `${at}.${kind}.test`,
        `the ${kind} check has no test: add ${flag}-cmd, ${flag}-http, ${flag}-tcp or ${flag}-grpc`,
      );
    if (kind !== 'readiness' && (check.successes ?? 0) > 1)
      throw invalid(
        `${at}.${kind}.successes`,
        `a ${kind} check passes with its first success: set successes only for readiness checks`,
      );
    validateCheck(`${at}.${kind}`, check, flag);
  }
}

/** Zero and unset fields are inherited from the image. `flag`: the prefix of the flag names. */
function validateCheck(at: string, check: HealthCheck, flag: string): void {
  const { test } = check;
  if (test?.kind === 'command') {
    const { args } = test.command;
    if (args.length === 0) throw invalid(`${at}.command`, `${flag}-cmd is empty`);
    requireCount(`${at}.command.args`, `${flag}-cmd`, args, limits.argsMax);
    const size = args.reduce((sum, word) => sum + byteLength(word), 0);
    if (size > limits.healthCommandBytesMax)
      throw invalid(
        `${at}.command.args`,
        `${flag}-cmd is longer than ${limits.healthCommandBytesMax} bytes: use a script in the image`,
      );
    if (args.some((word) => word.includes('\0')))
      throw invalid(`${at}.command.args`, `${flag}-cmd contains a NUL character: remove it`);
  }
  if (test?.kind === 'http') {
    requireRange(`${at}.http.port`, `${flag}-http port`, test.http.port, 0, portMax);
    if (!pathPattern.test(test.http.path))
      throw invalid(
        `${at}.http.path`,
        `invalid ${flag}-http ${quoted(test.http.path)}: use [PORT]/PATH, e.g. 8080/healthz`,
      );
    const { headers } = test.http;
    // The value is not repeated: it may be a password.
    if (!headers.every((line) => headerPattern.test(line)))
      throw invalid(
        `${at}.http.headers`,
        `invalid ${flag}-header: use 'NAME: VALUE' in ASCII on one line, e.g. 'Host: shop.example'`,
      );
    if (headers.join('').length > headersBytesMax)
      throw invalid(
        `${at}.http.headers`,
        `the values of ${flag}-header have more than ${headersBytesMax} bytes together: shorten them`,
      );
  }
  if (test?.kind === 'grpc') {
    requireRange(`${at}.grpc.port`, `${flag}-grpc port`, test.grpc.port, 1, portMax);
    if (!grpcServicePattern.test(test.grpc.service))
      throw invalid(
        `${at}.grpc.service`,
        `invalid ${flag}-grpc ${quoted(test.grpc.service)}: use PORT[/SERVICE] with at most 100 characters`,
      );
  }
}
