/** Whether this host can have a copy of a volume with two copies. */
import { existsSync } from 'node:fs';
import { readText } from '../../host/optional-files-io.ts';
import { isInstalled } from '../../host/problems/host-facts-io.ts';

/** Why not, with the remedy; undefined if it can. */
export async function whyNoMirrors(): Promise<string | undefined> {
  const version = /^version: (\d+\.\d+)/.exec(readText('/proc/drbd'))?.[1];
  if (version === undefined)
    return "the host's kernel has not loaded the module drbd: run 'modprobe drbd' there, if it has one";
  if (version !== '8.4')
    return `the host has DRBD ${version}, and Tessera needs the kernel's own 8.4`;
  if (!existsSync('/proc/sys/net/ipv6'))
    return "the host's kernel was started without IPv6, which the tunnel needs: remove ipv6.disable=1";
  if (!(await isInstalled('drbdadm')) || !(await isInstalled('wg')))
    return "the host lacks the tools for DRBD: run 'apt install --no-install-recommends drbd-utils wireguard-tools' there";
  return undefined;
}
