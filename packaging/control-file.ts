/**
 * The package's DEBIAN/control. wireguard-tools is not in Recommends: it would install a kernel on hosts that have no
 * Debian kernel.
 */
import { storeVersion } from '#manager';

export type Architecture = 'amd64' | 'arm64';

/**
 * Programs that the agent runs (agent/host/problems/tools.ts, `tsctl doctor`), and libraries that Node.js needs. The
 * oldest versions are those that the tests run. Docker's package containerd.io provides containerd and runc, but a
 * Provides without a version satisfies no dependency with one.
 */
const depends = [
  'containerd (>= 1.6) | containerd.io (>= 1.6)',
  'runc | crun',
  'nftables (>= 1.0.6)',
  'kmod',
  'iproute2',
  'conntrack',
  'rsync (>= 3.2.7)',
  // For volumes with a size.
  'btrfs-progs',
  'e2fsprogs',
  // For volumes with two copies.
  'drbd-utils (>= 9.22)',
  'wireguard-tools',
  'iputils-ping',
  // Without a version, so that a host with an older one can still run everything but routes.
  'haproxy',
  // For floating addresses. Debian's own unit of keepalived does nothing without a configuration.
  'keepalived',
  'iputils-arping',
  // groupadd, for postinst.
  'passwd',
  'libatomic1',
  'libc6 (>= 2.28)',
  'libstdc++6',
];

export function controlFile({
  version,
  architecture,
}: {
  readonly version: string;
  readonly architecture: Architecture;
}): string {
  return `Package: tessera
Version: ${version}
Architecture: ${architecture}
Maintainer: The Tessera authors
Section: admin
Priority: optional
Depends: ${depends.join(', ')}
Recommends: ca-certificates, restic (>= 0.14)
Suggests: crun, wireguard-go
Tessera-Store-Version: ${storeVersion}
Description: container orchestrator for three to a few hundred hosts
 Managers replicate the cluster state, a scheduler places tasks, and an
 agent on each host runs them with containerd. The CLI follows Docker Swarm's.
 .
 This package contains the daemon tesserad, the command tsctl, and the Node.js
 that both run on.
`;
}
