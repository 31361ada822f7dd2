/**
 * Flags of `docker service create` and `docker run` that are not supported. Each fails with an error that says what to use
 * instead. They are hidden from help and completion.
 */
import { Option } from 'commander';
import type { Command } from 'commander';
import { UsageError } from '#lib';

const logs = "logs are kept on the nodes: read them with 'tsctl service logs'";
const windows = 'Windows containers are not supported';
const namespaces = 'containers always have their own namespaces';
const blockDevices = 'disk I/O cannot be limited';
const attached = "services run in the background: use 'tsctl service logs -f' to see their output";
const cpus = 'use --limit-cpu and --reserve-cpu';
const cpuSet =
  'containers cannot be pinned to CPUs: use --limit-cpu, or --constraint to choose nodes';

/** What to use instead, keyed by flag in commander syntax. */
const advice: Readonly<Record<string, string>> = {
  '--cap-add <capability>': 'use --cap-add-add',
  '--cap-drop <capability>': 'use --cap-drop-add',
  '--config <config>': 'use --config-add',
  '--config-add <config>': 'use --config',
  '--config-rm <config>': 'omit --config',
  '--secret <secret>': 'use --secret-add',
  '--secret-add <secret>': 'use --secret',
  '--secret-rm <secret>': 'omit --secret',
  '--credential-spec <spec>': windows,
  '--isolation <technology>': windows,
  '--log-driver <driver>': logs,
  '--log-opt <option>': logs,
  '--memory-swappiness <n>': 'use --memory-swap',
  '--add-host <host>': 'use --host NAME:ADDRESS',
  '--annotation <annotation>': 'use --container-label',
  '-a, --attach <stream>': attached,
  '--blkio-weight <n>': blockDevices,
  '--cgroup-parent <path>':
    'use the tesserad option of the same name, which applies to all containers on a node',
  '--cgroupns <mode>': namespaces,
  '--cidfile <file>': "use 'tsctl service ps'",
  '--cpu-period <n>': cpus,
  '--cpu-quota <n>': cpus,
  '--cpus <n>': 'use --limit-cpu',
  '--cpuset-cpus <cpus>': cpuSet,
  '--cpuset-mems <nodes>': cpuSet,
  '--device-cgroup-rule <rule>': 'use --device',
  '--device-read-bps <limit>': blockDevices,
  '--device-read-iops <limit>': blockDevices,
  '--device-write-bps <limit>': blockDevices,
  '--device-write-iops <limit>': blockDevices,
  '--expose <port>': 'tasks on the same network can connect to all ports: omit it',
  '--gpus <gpus>': 'use --generic-resource gpu=N, and --device for the device nodes',
  '-i, --interactive': attached,
  '--ip <address>': 'use --network name=NETWORK,ip=ADDRESS',
  '--ip6 <address>': 'use --network name=NETWORK,ip=ADDRESS',
  '--ipc <mode>': namespaces,
  '--label-file <file>': 'use --label',
  '--link <container>': 'services on the same network resolve each other by name: use --network',
  '--mac-address <address>': 'MAC addresses are allocated by the cluster: omit it',
  '-m, --memory <bytes>': 'use --limit-memory',
  '--memory-reservation <bytes>': 'use --reserve-memory',
  '--net <network>': 'use --network',
  '--network-alias <name>': 'use --network name=NETWORK,alias=NAME',
  '--oom-kill-disable': 'use --oom-score-adj',
  '--pid <mode>': namespaces,
  '--pids-limit <n>': 'use --limit-pids',
  '--platform <platform>': 'use --constraint node.platform.arch==ARCHITECTURE',
  '-P, --publish-all': 'use --publish for each port',
  '--pull <when>': 'nodes pull missing images: omit it',
  '--restart <policy>': 'use --restart-condition',
  '--rm': 'stopped containers are removed automatically: omit it',
  '--runtime <name>': 'use tesserad --oci-runtime, which applies to all containers on a node',
  '--shm-size <bytes>': 'use --mount type=tmpfs,target=/dev/shm,tmpfs-size=SIZE',
  '--stop-timeout <seconds>': 'use --stop-grace-period',
  '--storage-opt <option>': 'the size of a container cannot be limited: omit it',
  '--tmpfs <path>': 'use --mount type=tmpfs,target=PATH',
  '--userns <mode>': namespaces,
  '--uts <mode>': namespaces,
  '-v, --volume <volume>':
    'use --mount source=VOLUME,target=PATH, or --mount type=bind,source=PATH,target=PATH',
  '--volume-driver <driver>': 'use --mount type=bind for storage that the nodes have mounted',
  '--volumes-from <container>': 'use --mount source=VOLUME,target=PATH in both services',
};

export const addUnsupportedFlags = (command: Command): void => refuseFlags(command, advice);

/** `refused`: what to use instead, by flag. Skips flags whose long or short name the command already has. */
export function refuseFlags(command: Command, refused: Readonly<Record<string, string>>): void {
  const known = new Set(command.options.flatMap(({ long, short }) => [long, short]));
  for (const [flags, instead] of Object.entries(refused)) {
    const option = new Option(flags).hideHelp();
    if (known.has(option.long) || known.has(option.short ?? '')) continue;
    command.addOption(option);
    command.on(`option:${option.name()}`, () => {
      throw new UsageError(`${option.long} is not supported: ${instead}`);
    });
  }
}
