/** Validates runtime options of a container: ulimits, security options, devices, swap. */
import type { ContainerSpec, DeviceMapping, ResourceRequirements, Ulimit } from '#proto';
import { invalid, quoted, requireCount, requireRange } from '../invalid.ts';
import { limits } from '../../limits.ts';

/** Resources of setrlimit(2), with docker's names. */
const ulimitNames = [
  ...['core', 'cpu', 'data', 'fsize', 'locks', 'memlock', 'msgqueue', 'nice', 'nofile', 'nproc'],
  ...['rss', 'rtprio', 'rttime', 'sigpending', 'stack'],
];
const profilePattern = /^[A-Za-z0-9_./:+-]{1,255}$/;
const accessPattern = /^(?!.*(.).*\1)[rwm]{0,3}$/;

function validateUlimit(at: string, { name, soft, hard }: Ulimit): void {
  const flag = `--ulimit ${quoted(name)}`;
  if (!ulimitNames.includes(name))
    throw invalid(`${at}.name`, `unknown ${flag}: use one of ${ulimitNames.join(', ')}`);
  requireRange(`${at}.soft`, flag, soft, -1, Number.MAX_SAFE_INTEGER);
  requireRange(`${at}.hard`, flag, hard, -1, Number.MAX_SAFE_INTEGER);
  if (hard !== -1 && (soft === -1 || soft > hard))
    throw invalid(at, `${flag}: the soft limit exceeds the hard limit: use SOFT:HARD`);
}

function validateDevice(at: string, { source, target, access }: DeviceMapping): void {
  for (const path of [source, target === '' ? source : target])
    if (!/^\/[^\0]+$/.test(path) || path.split('/').includes('..'))
      throw invalid(at, `invalid --device ${quoted(path)}: use an absolute path such as /dev/fuse`);
  if (!accessPattern.test(access))
    throw invalid(
      `${at}.access`,
      `invalid access for --device ${quoted(source)}: use a combination of r, w and m`,
    );
}

export function validateRuntimeOptions(at: string, container: ContainerSpec): void {
  const { ulimits, devices, security } = container;
  requireCount(`${at}.ulimits`, '--ulimit', ulimits, ulimitNames.length);
  for (const [index, ulimit] of ulimits.entries())
    validateUlimit(`${at}.ulimits[${index}]`, ulimit);
  requireCount(`${at}.devices`, '--device', devices, limits.devicesMax);
  for (const [index, device] of devices.entries())
    validateDevice(`${at}.devices[${index}]`, device);
  const profile = security?.apparmorProfile ?? '';
  if (profile !== '' && !profilePattern.test(profile))
    throw invalid(
      `${at}.security.apparmor_profile`,
      `invalid profile name in --security-opt apparmor=${quoted(profile)}`,
    );
}

/** `memorySwapBytes` is the total of memory and swap. */
export function validateMemorySwap(owner: string, requirements: ResourceRequirements): void {
  const { memorySwapBytes: swap, limits: limit } = requirements;
  if (swap === undefined) return;
  const at = `${owner}.memory_swap_bytes`;
  const memory = limit?.memoryBytes ?? 0;
  if (memory === 0) throw invalid(at, '--memory-swap requires --limit-memory');
  if (swap !== -1 && swap < memory)
    throw invalid(
      at,
      `--memory-swap ${swap} is below --limit-memory ${memory}: it is the total of memory and swap; use -1 for no limit`,
    );
}
