import { ControlService, NetworkDriver, NetworkSpec } from '#proto';
import type { SubnetConfig } from '#proto';
import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { parseInteger } from '#spec/scalars/integer';
import { parseLabel, splitPair } from '#spec/scalars/key-value';
import { parseChoice } from '#spec/scalars/choice';

interface Options {
  readonly driver?: string;
  readonly subnet?: readonly string[];
  readonly gateway?: readonly string[];
  readonly ipRange?: readonly string[];
  readonly ipv6?: boolean;
  readonly internal?: boolean;
  readonly attachable?: boolean;
  readonly isolated?: boolean;
  readonly namespace?: string;
  readonly opt?: readonly string[];
  readonly label?: readonly string[];
}

const drivers = { overlay: NetworkDriver.OVERLAY, bridge: NetworkDriver.BRIDGE };
const dockerMtu = 'com.docker.network.driver.mtu';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('The cluster allocates a subnet unless --subnet is given.')
      .argument('<NAME>', 'name of the new network')
      .option('-d, --driver <driver>', 'network driver: overlay or bridge (default overlay)')
      .option(
        '--subnet <cidr>',
        'subnet in CIDR format; at most one each for IPv4 and IPv6',
        collect,
      )
      .option('--gateway <address>', 'gateway for the subnet (default: its first address)', collect)
      .option(
        '--ip-range <cidr>',
        'allocate task addresses from a sub-range of the subnet',
        collect,
      )
      .option('--ipv6', 'enable IPv6')
      .option('--internal', 'restrict external access to the network')
      .option('--attachable', 'allow standalone containers to attach')
      .option('--isolated', "only allow traffic permitted by 'service create --allow-from'")
      .option(
        '--namespace <name>',
        'also resolve each name on the network as NAME.NAMESPACE[.svc[.cluster.local]]',
      )
      .option(
        '-o, --opt <key=value>',
        'driver option: mtu=N, or encrypted to encrypt traffic between nodes',
        collect,
      )
      .option('--label <key=value>', 'network label (repeatable)', collect);
    addExamples(command, [
      'tsctl network create backend',
      'tsctl network create --subnet 10.1.0.0/24 --gateway 10.1.0.254 db',
      '# Encrypt the traffic between nodes',
      'tsctl network create --opt encrypted payments',
    ]);
    command.action(async (name: string, options: Options) => {
      const spec = specOf(name, options);
      const connection = await cli.connect();
      const answer = await connection.call(ControlService.createNetwork, { spec });
      for (const warning of answer.warnings) cli.terminal.err(`tsctl: warning: ${warning}\n`);
      cli.terminal.out(`${answer.network?.id ?? ''}\n`);
    });
  },
};

function specOf(name: string, options: Options): NetworkSpec {
  let mtu = 0;
  let isEncrypted = false;
  for (const text of options.opt ?? []) {
    const [key, value] = splitPair(text);
    if (key === 'mtu' || key === dockerMtu) mtu = parseInteger('--opt mtu', value, 0, 65_535);
    else if (key === 'encrypted') isEncrypted = value !== 'false';
    else throw new UsageError(`--opt '${text}': use mtu=N or encrypted`);
  }
  const labels = (options.label ?? []).map((text) => parseLabel('--label', text));
  return NetworkSpec.create({
    name,
    labels: Object.fromEntries(labels),
    driver: parseChoice('--driver', options.driver ?? 'overlay', drivers),
    subnets: subnetsOf(options),
    isIpv6: options.ipv6 === true,
    isInternal: options.internal === true,
    isAttachable: options.attachable === true,
    isEncrypted,
    isIsolated: options.isolated === true,
    namespace: options.namespace ?? '',
    mtu,
  });
}

const familyOf = (text: string): 4 | 6 => (text.includes(':') ? 6 : 4);

/** Gateways and ranges belong to the subnet of the same IP version, regardless of the order of the flags. */
function subnetsOf(options: Options): readonly SubnetConfig[] {
  const { subnet: subnets = [], gateway: gateways = [], ipRange: ranges = [] } = options;
  const find = (flag: string, list: readonly string[], family: 4 | 6): string => {
    const found = list.filter((text) => familyOf(text) === family);
    if (found.length > 1)
      throw new UsageError(`${flag} is given twice for IPv${family}: ${found.join(', ')}`);
    return found[0] ?? '';
  };
  return ([4, 6] as const).flatMap((family) => {
    const config = {
      subnet: find('--subnet', subnets, family),
      gateway: find('--gateway', gateways, family),
      ipRange: find('--ip-range', ranges, family),
    };
    return Object.values(config).every((text) => text === '') ? [] : [config];
  });
}
