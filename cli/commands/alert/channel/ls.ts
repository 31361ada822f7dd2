import { durationText } from '#lib';
import {
  AlertChannel,
  AlertChannelType,
  AlertChannelTypeNames,
  AlertDelivery,
  ControlService,
  toJson,
} from '#proto';
import { ago } from '#spec/units';
import type { CommandModule } from '../../../command.ts';
import { addListFlags } from '../../../flags/shared-flags.ts';
import { printList } from '../../../output/list.ts';
import type { ListOptions } from '../../../output/list.ts';
import { truncated } from '../../../output/table.ts';

const nameOf = ({ spec }: AlertChannel): string => spec?.name ?? '';

function rowOf(channel: AlertChannel, nowMs: number): readonly string[] {
  const { spec } = channel;
  const { sentAtMs, error, waitingCount } = AlertDelivery.create(channel.delivery);
  const head = [nameOf(channel), AlertChannelTypeNames[spec?.type ?? 0]?.toLowerCase() ?? ''];
  if (spec?.type !== AlertChannelType.HEARTBEAT)
    return [...head, sentAtMs === 0 ? 'never' : ago(nowMs, sentAtMs), String(waitingCount), error];
  // The store does not have the time of each heartbeat.
  const isBeating = error === '' && sentAtMs > 0;
  return [...head, isBeating ? `every ${durationText(spec.periodMs || 60_000)}` : '', '', error];
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'WAITING counts the alerts and resolutions that a channel has not accepted yet. ERROR says why the last ' +
          'attempt has failed.',
      )
      .option('--no-trunc', 'do not truncate the output');
    addListFlags(command, ['tsctl alert channel ls'], 'names');
    command.action(async (options: ListOptions) => {
      const { channels } = await (await cli.connect()).call(ControlService.listAlertChannels, {});
      printList(cli, options, {
        headers: ['NAME', 'TYPE', 'LAST SENT', 'WAITING', 'ERROR'],
        items: channels.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b))),
        row: (channel) => rowOf(channel, cli.clock.now()),
        flexible: { ERROR: truncated },
        id: nameOf,
        name: nameOf,
        json: (channel) => toJson(AlertChannel, channel),
      });
    });
  },
};
