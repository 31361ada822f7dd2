import { readFileSync } from 'node:fs';

/** For existing and for new devices. */
const sysctls = ['all', 'default'].map((name) => `/proc/sys/net/ipv6/conf/${name}/disable_ipv6`);

/** Whether the kernel has IPv6 and it is not disabled. */
export function hostHasIpv6(): boolean {
  try {
    return sysctls.every((path) => readFileSync(path, 'utf8').trim() === '0');
  } catch {
    return false;
  }
}
