import { shortId } from '#lib';
import { ControlService, CredentialKind, UserDetails } from '#proto';
import { ago } from '#spec/units';
import { expiryText } from '../../access/expiry.ts';
import { grantCells } from '#spec/grants';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addFormatFlag } from '../../output/format.ts';
import { forEach, inspectAll, printableMessage } from '../../output/inspect.ts';
import { renderTable } from '../../output/table.ts';

interface Options {
  readonly pretty?: boolean;
  readonly format?: string;
}

const kindNames = {
  [CredentialKind.INVITATION]: 'invitation',
  [CredentialKind.DEVICE]: 'device',
  [CredentialKind.TOKEN]: 'token',
  [CredentialKind.SESSION]: 'session',
  [CredentialKind.LOGIN_LINK]: 'login link',
} as const;

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description("Shows the user's role, devices, open invitation and tokens.")
      .argument('<USER...>', 'names or IDs of users')
      .option('--pretty', 'print the information in a human-friendly format');
    addFormatFlag(command, 'json', '-f, ');
    addExamples(command, ['tsctl user inspect --pretty alice']);
    command.action(async (refs: readonly string[], options: Options) => {
      const connection = await cli.connect();
      const get = (ref: string): Promise<UserDetails> =>
        connection.call(ControlService.getUser, { ref });
      if (options.pretty === true)
        await forEach(cli, refs, async (ref) =>
          cli.terminal.out(prettyText(await get(ref), cli.clock.now())),
        );
      else
        await inspectAll(cli, options.format, refs, async (ref) =>
          printableMessage(UserDetails, await get(ref)),
        );
    });
  },
};

function prettyText({ user, credentials }: UserDetails, nowMs: number): string {
  const [role, stacks] = grantCells(user?.grants ?? []);
  const rows = credentials.map(({ id, kind, name, meta, expiresAtMs }) => [
    shortId(id),
    kindNames[kind],
    name,
    ago(nowMs, meta?.createdAtMs ?? 0),
    expiryText(nowMs, expiresAtMs),
  ]);
  return [
    `ID:      ${user?.id ?? ''}`,
    `Name:    ${user?.name ?? ''}`,
    ...(user?.issuer ? [`Issuer:  ${user.issuer}`] : []),
    `Role:    ${role}`,
    `Stacks:  ${stacks}`,
    '',
    renderTable(['ID', 'KIND', 'NAME', 'CREATED', 'EXPIRES'], rows),
  ].join('\n');
}
