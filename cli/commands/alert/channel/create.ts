import { UsageError } from '#lib';
import { AlertChannelSpec, AlertChannelType, ControlService } from '#proto';
import { parseDuration } from '#spec/scalars/duration';
import { warner } from '../../../cli.ts';
import type { Cli } from '../../../cli.ts';
import type { CommandModule } from '../../../command.ts';
import { readInput } from '../../../files/input-file-io.ts';
import { isInTheClear } from '../../../flags/in-the-clear.ts';
import { addExamples, collect, once } from '../../../flags/shared-flags.ts';

const types = {
  webhook: [AlertChannelType.WEBHOOK, 'post signed JSON to this URL'],
  slack: [AlertChannelType.SLACK, 'post to this incoming webhook of Slack'],
  discord: [AlertChannelType.DISCORD, 'post to this webhook of Discord'],
  ntfy: [AlertChannelType.NTFY, 'publish to this topic, e.g. https://ntfy.sh/TOPIC'],
  smtp: [AlertChannelType.SMTP, 'send mail through smtp[s]://[USER:PASSWORD@]HOST[:PORT]'],
  heartbeat: [AlertChannelType.HEARTBEAT, 'request this URL while the cluster has a leader'],
} as const;

type Flag = keyof typeof types;
const flags = Object.keys(types) as readonly Flag[];

interface Options extends Readonly<Partial<Record<Flag, string>>> {
  readonly from?: string;
  readonly to?: readonly string[];
  readonly every?: string;
  readonly caFile?: string;
}

async function readAddress(cli: Cli, flag: Flag, given: string): Promise<string> {
  if (given === '-') return (await cli.readSecret('URL: ')).trim();
  return given.startsWith('@') ? (await readInput(cli, `--${flag}`, given.slice(1))).trim() : given;
}

function periodOf(every: string | undefined): number {
  if (every === undefined) return 0;
  const periodMs = parseDuration('--every', every);
  if (periodMs === 0) throw new UsageError(`--every '${every}': use a duration of 1s or more`);
  return periodMs;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'The URL is a secret, and is never shown again. To keep it out of the shell history and the process list, ' +
          'give - to read it from standard input, or @FILE to read it from a file. For a webhook, the command ' +
          'prints the secret that signs the messages.',
      )
      .argument('<NAME>', 'name of the new channel');
    for (const flag of flags) command.option(`--${flag} <url>`, types[flag][1], once(`--${flag}`));
    command
      .option('--from <address>', 'sender of the mails')
      .option('--to <address>', 'recipient of the mails (repeatable)', collect)
      .option('--every <duration>', 'time between two heartbeats (default 1m)')
      .option('--ca-file <file>', "certificates to trust instead of the system's");
    addExamples(command, [
      'tsctl alert channel create ops --webhook https://example.com/hook > secret',
      'tsctl alert channel create chat --slack -',
      'tsctl alert channel create mail --smtp @smtp-url \\',
      '  --from tessera@example.com --to ops@example.com',
      'tsctl alert channel create watcher --heartbeat @ping-url --every 1m',
    ]);
    command.action(async (name: string, options: Options) => {
      const [flag, other] = flags.filter((one) => options[one] !== undefined);
      if (flag === undefined || other !== undefined)
        throw new UsageError(`give exactly one of ${flags.map((one) => `--${one}`).join(', ')}`);
      const { caFile } = options;
      const spec = AlertChannelSpec.create({
        name,
        type: types[flag][0],
        periodMs: periodOf(options.every),
        caPem: caFile === undefined ? '' : await readInput(cli, '--ca-file', caFile),
        address: await readAddress(cli, flag, options[flag] ?? ''),
        sender: options.from ?? '',
        recipients: options.to ?? [],
      });
      const connection = await cli.connect();
      const { channel } = await connection.call(ControlService.createAlertChannel, { spec });
      if (isInTheClear(spec.address))
        warner(cli)('the URL and the messages are not encrypted on their way: prefer https://');
      const secret = channel?.signingSecret ?? '';
      if (secret !== '')
        cli.terminal.err(`Channel ${name} signs with this secret, which is not shown again:\n`);
      cli.terminal.out(`${secret || name}\n`);
    });
  },
};
