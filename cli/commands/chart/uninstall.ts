import { StackState } from '#proto';
import type { Connection } from '#client/connection';
import { findRelease, requireRelease } from '#client/stack/release';
import type { CurrentRelease } from '#client/stack/release';
import { policies, policyLabel } from '#spec/namespace';
import { addHooksFlag, addNamespaceFlag } from '../../chart/release-flags.ts';
import type { HooksFlag, NamespaceFlag } from '../../chart/release-flags.ts';
import { hooksFor, runHooks } from '../../chart/run-hooks.ts';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { addWaitFlags, timeoutOf } from '../../service/progress/wait-flags.ts';
import { removeServices } from '../../stack/remove-services.ts';
import { removeStacks } from '../../stack/remove-stacks.ts';
import type { RemovalFlags } from '../../stack/remove-stacks.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description('Uninstalls releases and waits until they are removed. Volumes are kept.')
      .argument('<NAME...>', 'names of releases')
      .option(
        '-v, --volumes',
        'also remove the volumes and their data, even after the releases are gone',
      );
    addNamespaceFlag(command);
    addHooksFlag(command, 'delete');
    addWaitFlags(command, 'exit immediately instead of waiting for the removal to finish');
    addExamples(command, ['tsctl chart uninstall site']);
    command.action(
      async (names: readonly string[], options: RemovalFlags & NamespaceFlag & HooksFlag) => {
        const connection = await cli.connect();
        // The volumes of a release outlive it.
        const check = options.volumes === true ? findRelease : requireRelease;
        await removeStacks(cli, connection, names, options, async (name) => {
          const release = await check(connection, name, options.namespace);
          if (release !== undefined) await runDeleteHooks(cli, connection, release, options);
        });
      },
    );
  },
};

/** The later hooks run when the services are gone, but the secrets, configs and network that they need are not. */
async function runDeleteHooks(
  cli: Cli,
  connection: Connection,
  { spec, stack }: CurrentRelease,
  flags: RemovalFlags & HooksFlag,
): Promise<void> {
  if (stack.status?.state === StackState.REMOVING) return;
  const { pre, post } = hooksFor(spec, 'delete', flags);
  const timeoutMs = timeoutOf(flags);
  await runHooks(
    cli,
    connection,
    pre,
    `${spec.name} was not uninstalled; --no-hooks skips it`,
    timeoutMs,
  );
  if (post.length === 0) return;
  const services = spec.services.filter(({ labels }) => labels[policyLabel] !== policies.keep);
  await removeServices(cli, connection, spec.name, services, { ...flags, detach: false });
  const outcome = `the services of ${spec.name} are removed; uninstall the rest with --no-hooks`;
  await runHooks(cli, connection, post, outcome, timeoutMs);
}
