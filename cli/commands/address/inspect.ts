import { addressText, getAddress } from '#client/addresses';
import { AddressProviderNames, AddressStatus } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addFormatFlag } from '../../output/format.ts';
import { forEach, inspectAll, printableMessage } from '../../output/inspect.ts';
import { renderTable } from '../../output/table.ts';

interface Options {
  readonly pretty?: boolean;
  readonly format?: string;
}

function prettyAddress(status: AddressStatus): string {
  const { provider = 0, secret = '', url = '' } = status.address?.spec ?? {};
  const head = Object.entries({
    Address: addressText(status),
    Provider: AddressProviderNames[provider]?.toLowerCase() ?? '',
    Secret: secret,
    URL: url,
    Problem: status.problem,
  }).flatMap(([name, value]) => (value === '' ? [] : `${`${name}:`.padEnd(10)}${value}\n`));
  const rows = status.nodes.map(({ hostname, isHolder, obstacle }) => [
    hostname,
    isHolder ? 'holder' : obstacle === '' ? 'standby' : 'unavailable',
    obstacle,
  ]);
  return `${head.join('')}\n${renderTable(['NODE', 'STATE', 'REASON'], rows)}`;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('The output says for each ingress node whether it would take the address over.')
      .argument('<ADDRESS...>', 'floating addresses')
      .option('--pretty', 'print the information in a human-friendly format');
    addFormatFlag(command, 'json', '-f, ');
    addExamples(command, ['tsctl address inspect --pretty 192.168.1.100']);
    command.action(async (refs: readonly string[], options: Options) => {
      const connection = await cli.connect();
      if (options.pretty === true)
        await forEach(cli, refs, async (ref) =>
          cli.terminal.out(prettyAddress(await getAddress(connection, ref))),
        );
      else
        await inspectAll(cli, options.format, refs, async (ref) =>
          printableMessage(AddressStatus, await getAddress(connection, ref)),
        );
    });
  },
};
