/** The fields of a container. */
import { UsageError } from '#lib';
import * as proto from '#proto';
import { splitWords } from '../service/syntax/shell-words.ts';
import { quoted } from '../validation/invalid.ts';
import { health, readiness, startup } from './checks.ts';
import { capabilityNeed, mountAccess, sysctlNeed, ulimitNeed } from './container-access.ts';
import { hiddenText, hiddenVariables, hiddenWords } from './hidden.ts';
import { resources } from './resources.ts';
import { checked, coded, each, onNode, onStacks, open, ruled, setting, table } from './table.ts';
import type { Pairs } from './table.ts';
import { duration, integer, onOff, orDefault, text } from './values.ts';
import type { Value } from './values.ts';

const commandLine: Value<readonly string[]> = {
  kind: 'other',
  placeholder: 'command',
  parse: splitWords,
};

const signal: Value<string> = {
  kind: 'other',
  placeholder: 'signal',
  parse(name, given) {
    const word = given.toUpperCase();
    if (/^(?:SIG)?[A-Z][A-Z0-9+-]{1,10}$/.test(word)) return word.replace(/^(?!SIG)/, 'SIG');
    throw new UsageError(`${name} '${given}': use a signal name, e.g. SIGTERM`);
  },
};

const onNodeIfSet = (what: string) => ruled((isSet: boolean) => isSet && onNode(what));
const notNegative = ruled((score: number) => score < 0 && onNode('a negative --oom-score-adj'));
/** More would take processor time from other stacks, and unlike a reservation would not count towards a quota. */
const upToTheDefault = ruled(
  (shares: number) => shares > 1_024 && onStacks('--cpu-shares above 1024', 'reserve CPUs instead'),
);
/** A longer grace period would hold up the drain of a node. */
const upToAnHour = ruled(
  (ms: number) => ms > 3_600_000 && onNode('--stop-grace-period above 1h', 'shorten it'),
);

export const volumeStorage = table(proto.VolumeStorage, {
  ...each(open, 'sizeBytes filesystem snapshotPeriodMs snapshotKeep skipsDeploymentSnapshots'),
  ...each(open, 'standbyPeriodMs resetFields access copies comparePeriodMs'),
});

const mount = table(proto.Mount, {
  // Content is copied, and a subpath is opened, without following links.
  ...each(open, 'target isReadOnly tmpfsSizeBytes tmpfsMode isExisting isCopyDisabled content'),
  ...each(open, 'isShared subpath isInMemory isOpenToAll'),
  kind: checked,
  source: ruled(mountAccess),
  // Another container could replace the file with a link, which the runtime would follow on the node.
  file: ruled(
    (file: string) =>
      file !== '' &&
      onNode('mounting a single file of a volume', 'mount its directory, or make it read-only'),
  ),
  storage: volumeStorage,
});

const fileReference = table(proto.FileReference, {
  ...each(open, 'target uid gid mode env'),
  ...each(checked, 'source name'),
});

/** It runs in the container. */
const hook = table(proto.LifecycleHook, {
  ...each(open, 'user workingDirectory'),
  command: hiddenWords,
  env: hiddenVariables,
});

const security = table(proto.SecurityOptions, {
  ...each(open, 'noNewPrivileges isNonRoot'),
  isSeccompUnconfined: onNodeIfSet('--security-opt seccomp=unconfined'),
  apparmorProfile: ruled(
    (name: string) => name !== '' && onNode(`--security-opt apparmor=${name}`),
  ),
  areSystemPathsUnconfined: onNodeIfSet('--security-opt systempaths=unconfined'),
});

export const container = table(proto.ContainerSpec, {
  ...each(open, 'isAttached isSidecar'),
  name: { ...open, kubernetes: 'container.name' },
  image: coded(
    'image',
    ruled((name: string) => ({ kind: 'image', name })),
    {
      compose: 'image',
      kubernetes: 'container.image',
      docker: 'ContainerSpec.Image',
      dockerRun: 'Image',
    },
  ),
  command: setting('entrypoint', commandLine, hiddenWords, {
    help: "override the image's default entrypoint",
    compose: 'entrypoint',
    kubernetes: 'container.command',
    docker: 'ContainerSpec.Command',
    dockerRun: 'Entrypoint',
  }),
  args: coded('args', hiddenWords, {
    compose: 'command',
    kubernetes: 'container.args',
    docker: 'ContainerSpec.Args',
    dockerRun: 'Cmd',
  }),
  env: coded('env', hiddenVariables, {
    compose: 'environment',
    kubernetes: 'container.env',
    docker: 'ContainerSpec.Env',
    dockerRun: 'Env',
  }),
  // The agent drops the labels that it or containerd would interpret.
  labels: coded('container-label', open, {
    compose: ['labels', 'annotations'],
    docker: 'ContainerSpec.Labels',
    dockerRun: 'Labels',
  }),
  expandsVariables: setting('expand-env', onOff, open, {
    help: 'replace $(NAME) in variables, entrypoint and arguments with the value of that variable, also of a secret',
    label: 'Expand env',
  }),
  workingDirectory: setting('workdir', text('dir'), open, {
    short: 'w',
    help: 'working directory inside the container',
    label: 'Dir',
    compose: 'working_dir',
    kubernetes: 'container.workingDir',
    docker: 'ContainerSpec.Dir',
    dockerRun: 'WorkingDir',
  }),
  user: setting('user', text('user'), open, {
    short: 'u',
    help: 'user name or UID, optionally with a group: USER[:GROUP]',
    label: 'User',
    compose: 'user',
    kubernetes: ['container.securityContext.runAsUser', 'pod.securityContext.runAsUser'],
    docker: 'ContainerSpec.User',
    dockerRun: 'User',
  }),
  groups: coded('group', open, {
    compose: 'group_add',
    kubernetes: 'pod.securityContext.supplementalGroups',
    docker: 'ContainerSpec.Groups',
    dockerRun: 'HostConfig.GroupAdd',
  }),
  tty: setting('tty', onOff, open, {
    short: 't',
    help: 'allocate a pseudo-TTY',
    compose: 'tty',
    kubernetes: 'container.tty',
    docker: 'ContainerSpec.TTY',
    dockerRun: 'Tty',
  }),
  isReadOnly: setting('read-only', onOff, open, {
    help: "mount the container's root filesystem as read-only",
    label: 'Read-only',
    compose: 'read_only',
    kubernetes: 'container.securityContext.readOnlyRootFilesystem',
    docker: 'ContainerSpec.ReadOnly',
    dockerRun: 'HostConfig.ReadonlyRootfs',
  }),
  stopSignal: setting('stop-signal', signal, open, {
    help: "signal to stop the container (default: the image's stop signal, or SIGTERM)",
    label: 'Stop signal',
    compose: 'stop_signal',
    kubernetes: 'container.lifecycle.stopSignal',
    docker: 'ContainerSpec.StopSignal',
    dockerRun: 'StopSignal',
  }),
  stopGracePeriodMs: setting('stop-grace-period', duration(), upToAnHour, {
    help: 'time to wait before killing the container (default 10s)',
    label: 'Stop grace period',
    compose: 'stop_grace_period',
    kubernetes: 'pod.terminationGracePeriodSeconds',
    docker: 'ContainerSpec.StopGracePeriod',
    dockerRun: 'StopTimeout',
  }),
  hasInit: setting('init', onOff, open, {
    help: 'run an init process that forwards signals and reaps processes',
    label: 'Init',
    compose: 'init',
    docker: 'ContainerSpec.Init',
    dockerRun: 'HostConfig.Init',
  }),
  isPrivileged: setting('privileged', onOff, onNodeIfSet('--privileged'), {
    help: 'give extended privileges to the container (only on nodes that allow it)',
    label: 'Privileged',
    compose: 'privileged',
    kubernetes: 'container.securityContext.privileged',
    dockerRun: 'HostConfig.Privileged',
  }),
  oomScoreAdj: setting('oom-score-adj', integer(-1_000, 1_000), notNegative, {
    heading: 'Resources',
    help: 'OOM score adjustment, -1000 to 1000 (default 0)',
    label: 'OOM score',
    compose: 'oom_score_adj',
    docker: 'ContainerSpec.OomScoreAdj',
    dockerRun: 'HostConfig.OomScoreAdj',
  }),
  cpuShares: setting('cpu-shares', orDefault(integer(0, 262_144)), upToTheDefault, {
    heading: 'Resources',
    short: 'c',
    help: 'CPU weight on a busy node, instead of the one from --reserve-cpu; 1024 is the weight of one reserved CPU',
    label: 'CPU shares',
    compose: 'cpu_shares',
    dockerRun: 'HostConfig.CpuShares',
  }),
  capabilityAdd: coded(
    'cap-add',
    ruled((names: readonly string[]) => names.map(capabilityNeed)),
    {
      compose: 'cap_add',
      kubernetes: 'container.securityContext.capabilities.add',
      docker: 'ContainerSpec.CapabilityAdd',
      dockerRun: 'HostConfig.CapAdd',
    },
  ),
  capabilityDrop: coded('cap-drop', open, {
    compose: 'cap_drop',
    kubernetes: 'container.securityContext.capabilities.drop',
    docker: 'ContainerSpec.CapabilityDrop',
    dockerRun: 'HostConfig.CapDrop',
  }),
  sysctls: coded(
    'sysctl',
    ruled((sysctls: Pairs) => Object.keys(sysctls).map(sysctlNeed)),
    {
      compose: 'sysctls',
      kubernetes: 'pod.securityContext.sysctls',
      docker: 'ContainerSpec.Sysctls',
      dockerRun: 'HostConfig.Sysctls',
    },
  ),
  ulimits: {
    ...table(proto.Ulimit, { name: checked, soft: open, hard: ruled(ulimitNeed) }),
    flag: 'ulimit',
    compose: 'ulimits',
    docker: 'ContainerSpec.Ulimits',
    dockerRun: 'HostConfig.Ulimits',
  },
  security: coded('security-opt', security, {
    compose: 'security_opt',
    kubernetes: ['container.securityContext', 'pod.securityContext'],
    docker: 'ContainerSpec.Privileges',
    dockerRun: 'HostConfig.SecurityOpt',
  }),
  devices: {
    ...table(proto.DeviceMapping, {
      ...each(open, 'target access'),
      source: ruled((source: string) => onNode(`--device ${quoted(source)}`)),
    }),
    flag: 'device',
    compose: 'devices',
    dockerRun: 'HostConfig.Devices',
  },
  dockerSocket: {
    ...table(proto.DockerSocket, { targets: open, ...each(checked, 'role isClusterWide') }),
    set: (socket) => ({ kind: 'socket', socket }),
    flag: 'docker-socket',
  },
  mounts: coded('mount', mount, {
    compose: ['volumes', 'tmpfs'],
    kubernetes: 'container.volumeMounts',
    docker: 'ContainerSpec.Mounts',
    dockerRun: ['HostConfig.Mounts', 'HostConfig.Binds', 'HostConfig.Tmpfs'],
  }),
  secrets: {
    ...fileReference,
    set: (files) => files.map((file) => ({ kind: 'secret', file })),
    flag: 'secret',
    compose: 'secrets',
    docker: 'ContainerSpec.Secrets',
  },
  configs: {
    ...fileReference,
    set: (files) => files.map((file) => ({ kind: 'config', file })),
    flag: 'config',
    compose: 'configs',
    docker: 'ContainerSpec.Configs',
  },
  registryAuth: {
    ...table(proto.RegistryAuth, each(hiddenText, 'username password identityToken')),
    see: () => undefined,
  },
  health,
  readiness,
  startup,
  postStart: { ...hook, compose: 'post_start', kubernetes: 'container.lifecycle.postStart' },
  preStop: { ...hook, compose: 'pre_stop', kubernetes: 'container.lifecycle.preStop' },
  resources,
  terminationMessagePath: { ...open, kubernetes: 'container.terminationMessagePath' },
});
