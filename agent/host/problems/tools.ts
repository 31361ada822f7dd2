/** The programs that the agent needs, and their packages. Pure. */
import { ClusterError } from '#lib';

interface Tool {
  readonly package: string;
  /** The package on Fedora and RHEL. */
  readonly rpm: string;
  readonly purpose: string;
}

export const tools: Readonly<Record<string, Tool>> = {
  nft: { package: 'nftables', rpm: 'nftables', purpose: 'networks and published ports of tasks' },
  ip: { package: 'iproute2', rpm: 'iproute', purpose: 'networks of tasks' },
  bridge: { package: 'iproute2', rpm: 'iproute', purpose: 'overlay networks' },
  ss: { package: 'iproute2', rpm: 'iproute', purpose: 'published ports' },
  conntrack: {
    package: 'conntrack',
    rpm: 'conntrack-tools',
    purpose: 'updates of services with UDP ports',
  },
  rsync: { package: 'rsync', rpm: 'rsync', purpose: 'moves and backups of volumes in use' },
};

/** How to install the program; empty if it is not known. */
export function installing(name: string): string {
  const tool = tools[name];
  if (tool === undefined) return '';
  return `install it with 'apt install ${tool.package}' or 'dnf install ${tool.rpm}'`;
}

export const isToolMissing = (error: unknown): boolean =>
  error instanceof ClusterError && error.details['tool'] !== undefined;

/** The error for a program that is not installed. */
export function missingTool(name: string, cause?: unknown): ClusterError {
  const advice = installing(name);
  return new ClusterError(
    'FAILED_PRECONDITION',
    `the program '${name}' is not installed on this host${advice === '' ? '' : `; ${advice}`}`,
    { cause, details: { tool: name } },
  );
}
