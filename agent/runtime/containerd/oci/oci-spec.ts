/**
 * Builds the OCI runtime spec from a container plan: Docker's default confinement, namespaces, cgroup limits. Pure.
 */
import { ClusterError } from '#lib';
import type { ContainerMount, ContainerPlan } from '../../port.ts';
import { cgroupResources } from './cgroup-resources.ts';
import { confinementOf } from './confinement.ts';
import type { ConfinementHost } from './confinement.ts';
import type { HostDevice, OciMount, OciSpec, OciUser } from './oci-types.ts';
import { processLimits, withDefaultLimits } from './process-limits.ts';

/** Host facts that the spec depends on. */
export interface SpecContext extends ConfinementHost {
  readonly user: OciUser;
  /** Host device nodes that the container gets. */
  readonly devices: readonly HostDevice[];
  /** Parent of every container's cgroup, e.g. `/tessera`. */
  readonly cgroupParent: string;
  /** With v2 containers get their own cgroup namespace. */
  readonly cgroupVersion: 1 | 2;
  /** The kernel supports swap limits. */
  readonly hasSwapLimit: boolean;
  /** Folders that are bound recursively read-only. */
  readonly readOnlyFolders: ReadonlySet<string>;
  /** containerd's hard limit of open files; undefined if it is not known. */
  readonly openFilesMax: number | undefined;
  /** The process namespace to join; undefined = a new one. */
  readonly pidNamespacePath?: string | undefined;
}

/** Containers with the same value, i.e. the containers of one task, share a shim. */
const shimGroupAnnotation = 'io.containerd.runc.v2.group';

function namespaces(plan: ContainerPlan, context: SpecContext): OciSpec['linux']['namespaces'] {
  const path = plan.networkNamespacePath;
  return [
    { type: 'pid', ...(context.pidNamespacePath ? { path: context.pidNamespacePath } : {}) },
    { type: 'ipc' },
    { type: 'uts' },
    { type: 'mount' },
    ...(path === '' ? [] : [{ type: 'network', path }]),
    ...(context.cgroupVersion === 2 ? [{ type: 'cgroup' }] : []),
  ];
}

/** Ping sockets and low ports for all users: safe in a separate network namespace. */
function sysctls(plan: ContainerPlan): Readonly<Record<string, string>> {
  const own =
    plan.networkNamespacePath === ''
      ? {}
      : {
          'net.ipv4.ip_unprivileged_port_start': '0',
          'net.ipv4.ping_group_range': '0 2147483647',
        };
  return { ...own, ...plan.sysctls };
}

/** A container's cgroup path; the same for every start. */
export function cgroupPathOf(cgroupParent: string, containerId: string): string {
  return `${cgroupParent.replace(/\/$/, '')}/${containerId}`;
}

/** INVALID_SPEC for a plan without command, with an unknown capability or a relative path. */
export function buildSpec(plan: ContainerPlan, context: SpecContext): OciSpec {
  if (plan.args.length === 0)
    throw new ClusterError(
      'INVALID_SPEC',
      `no command: image ${plan.image} has no default command, specify one after the image`,
    );
  const cwd = plan.workingDirectory === '' ? '/' : plan.workingDirectory;
  if (!cwd.startsWith('/'))
    throw new ClusterError('INVALID_SPEC', `working directory '${cwd}' is not an absolute path`);
  if (plan.security.isNonRoot && context.user.uid === 0)
    throw new ClusterError(
      'INVALID_SPEC',
      `container ${plan.containerName} would run as root, which non-root (runAsNonRoot) forbids: set another user, or use an image that has one`,
    );
  const confinement = confinementOf(plan, context);
  const { capabilities, seccomp, apparmorProfile } = confinement;
  // Users other than root start without capabilities, as after execve(2).
  const granted = context.user.uid === 0 ? capabilities : [];
  const limits = processLimits(withDefaultLimits(plan.ulimits, context.openFilesMax));
  return {
    ociVersion: '1.0.2',
    process: {
      terminal: plan.tty,
      user: context.user,
      args: plan.args,
      env:
        plan.tty && !plan.env.some((e) => e.startsWith('TERM='))
          ? [...plan.env, 'TERM=xterm']
          : plan.env,
      cwd,
      capabilities: { bounding: capabilities, effective: granted, permitted: granted },
      noNewPrivileges: confinement.noNewPrivileges,
      oomScoreAdj: plan.oomScoreAdj,
      ...(limits.length === 0 ? {} : { rlimits: limits }),
      ...(apparmorProfile === '' ? {} : { apparmorProfile }),
    },
    root: { path: 'rootfs', readonly: plan.isRootReadOnly },
    ...(plan.hostname === '' ? {} : { hostname: plan.hostname }),
    mounts: mountsOf(plan, context.readOnlyFolders),
    annotations: { [shimGroupAnnotation]: plan.taskId },
    linux: {
      namespaces: namespaces(plan, context),
      cgroupsPath: cgroupPathOf(context.cgroupParent, plan.id),
      resources: cgroupResources(plan, context.devices, context),
      sysctl: sysctls(plan),
      ...(plan.mounts.some(({ isSlave }) => isSlave) ? { rootfsPropagation: 'rslave' } : {}),
      maskedPaths: confinement.maskedPaths,
      readonlyPaths: confinement.readonlyPaths,
      ...(context.devices.length === 0 ? {} : { devices: context.devices.map(({ node }) => node) }),
      ...(seccomp === undefined ? {} : { seccomp }),
    },
  };
}

function systemMounts(isPrivileged: boolean): readonly OciMount[] {
  const mount = (
    destination: string,
    type: string,
    source: string,
    ...options: readonly string[]
  ): OciMount => ({ destination, type, source, options });
  const access = isPrivileged ? 'rw' : 'ro';
  return [
    mount('/proc', 'proc', 'proc', 'nosuid', 'noexec', 'nodev'),
    mount('/dev', 'tmpfs', 'tmpfs', 'nosuid', 'strictatime', 'mode=755', 'size=65536k'),
    mount(
      '/dev/pts',
      'devpts',
      'devpts',
      'nosuid',
      'noexec',
      'newinstance',
      'ptmxmode=0666',
      'mode=0620',
      'gid=5',
    ),
    mount('/sys', 'sysfs', 'sysfs', 'nosuid', 'noexec', 'nodev', access),
    // Only the container's own cgroup, where programs find their limits.
    mount('/sys/fs/cgroup', 'cgroup', 'cgroup', access, 'nosuid', 'noexec', 'nodev'),
    mount('/dev/mqueue', 'mqueue', 'mqueue', 'nosuid', 'noexec', 'nodev'),
    mount('/dev/shm', 'tmpfs', 'shm', 'nosuid', 'noexec', 'nodev', 'mode=1777', 'size=65536k'),
  ];
}

function taskMount(mount: ContainerMount, folders: ReadonlySet<string>): OciMount {
  if (!mount.target.startsWith('/'))
    throw new ClusterError(
      'INVALID_SPEC',
      `mount target '${mount.target}' is not an absolute path`,
    );
  const access = mount.isReadOnly ? 'ro' : 'rw';
  if (mount.kind === 'bind') {
    const isThroughout = mount.isReadOnly && folders.has(mount.source);
    const propagation = mount.isSlave === true ? 'rslave' : 'rprivate';
    const options = ['rbind', propagation, access, ...(isThroughout ? ['rro'] : [])];
    return { destination: mount.target, type: 'bind', source: mount.source, options };
  }
  const size = mount.sizeBytes > 0 ? [`size=${mount.sizeBytes}`] : [];
  const mode = [`mode=${(mount.mode === 0 ? 0o1777 : mount.mode).toString(8)}`];
  const options = ['nosuid', 'nodev', 'noexec', access, ...size, ...mode];
  return { destination: mount.target, type: 'tmpfs', source: 'tmpfs', options };
}

/**
 * A container's mounts: the standard ones and its task's. Pure.
 * A mount comes after the mounts that contain it, and replaces a standard mount on the same target. `readOnlyFolders`:
 * sources that are bound recursively read-only. INVALID_SPEC for a relative target.
 */
function mountsOf(plan: ContainerPlan, readOnlyFolders: ReadonlySet<string>): readonly OciMount[] {
  const own = plan.mounts.map((mount) => taskMount(mount, readOnlyFolders));
  const targets = new Set(own.map((mount) => mount.destination));
  const depth = (mount: OciMount): number =>
    mount.destination.split('/').filter((part) => part !== '').length;
  return [
    ...systemMounts(plan.isPrivileged).filter((mount) => !targets.has(mount.destination)),
    ...own.toSorted((a, b) => depth(a) - depth(b)),
  ];
}
