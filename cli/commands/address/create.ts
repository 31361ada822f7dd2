import { addressText, awaitHolder, createLimits } from '#client/addresses';
import { UsageError } from '#lib';
import { AddressProvider, ControlService, FloatingAddressSpec } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options {
  readonly provider?: string;
  readonly secret?: string;
  readonly url?: string;
  readonly detach?: boolean;
}

const providers: ReadonlyMap<string, AddressProvider> = new Map([
  ['lan', AddressProvider.LAN],
  ['hetzner', AddressProvider.HETZNER],
  ['hook', AddressProvider.HOOK],
]);

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'One ingress node holds the address, and another takes it over when that one fails. Routes, published ports ' +
          "and the HTTP API answer there. On a LAN, choose a free address of the nodes' subnet that DHCP does not " +
          'give out, and let IP protocol 112 pass between the nodes.',
      )
      .argument('<ADDRESS>', 'IPv4 or IPv6 address')
      .option('--provider <NAME>', 'who moves it: lan (default), hetzner or hook')
      .option('--secret <NAME>', "secret with the provider's token")
      .option('--url <URL>', "URL of the hook, or of the provider's API")
      .option('-d, --detach', 'do not wait until a node holds it');
    addExamples(command, [
      'tsctl address create 192.168.1.100',
      'tsctl address create --provider hetzner --secret hcloud 203.0.113.7',
    ]);
    command.action(async (address: string, options: Options) => {
      const { secret = '', url = '' } = options;
      const provider = providers.get(options.provider ?? 'lan');
      if (provider === undefined) throw new UsageError('--provider: use lan, hetzner or hook');
      const connection = await cli.connect();
      const spec = FloatingAddressSpec.create({ address, provider, secret, url });
      const created = await connection.call(ControlService.createAddress, { spec }, createLimits);
      cli.terminal.out(`${addressText(created)}\n`);
      if (options.detach === true) return;
      const { holders, nodes } = await awaitHolder(cli, connection, created);
      const others = nodes.filter(({ isHolder, obstacle }) => !isHolder && obstacle === '');
      cli.terminal.err(`${holders.join()} holds it\n`);
      if (others.length === 0)
        cli.terminal.err(
          `warning: no other node can take it over: see 'tsctl address inspect --pretty ${addressText(created)}'\n`,
        );
    });
  },
};
