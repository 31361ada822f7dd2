import { Stack, toJson } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { ago } from '#spec/units';
import { listAllStacks } from '#client/stack/list-stacks';
import { stackStateText } from '../../stack/states.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command.description(
      "Lists stacks. One that is 'unmanaged' has no revisions, because it was deployed with 'docker stack deploy' or its services were only given its label. --quiet and --format leave those out.",
    );
    addListFlags(command, ['tsctl stack ls', "tsctl stack ls --format '{{.Name}}'"], 'names');
    command.action(async (options: ListOptions) => {
      const nowMs = cli.clock.now();
      const stacks = await listAllStacks(await cli.connect());
      // Scripts pass the names to commands that need a revision.
      const isForScript = options.quiet === true || options.format !== undefined;
      printList(cli, options, {
        headers: ['NAME', 'SERVICES', 'REVISION', 'STATE', 'DEPLOYED'],
        items: stacks.filter(({ stack }) => !isForScript || stack.revision > 0),
        row: ({ stack, services }) => [
          stack.name,
          String(services),
          ...(stack.revision === 0
            ? ['-', 'unmanaged', '-']
            : [
                String(stack.revision),
                stackStateText(stack),
                ago(nowMs, stack.status?.startedAtMs ?? 0),
              ]),
        ],
        id: ({ stack }) => stack.name,
        name: ({ stack }) => stack.name,
        json: ({ stack, services }) => ({
          ...(toJson(Stack, { ...stack, deployment: undefined }) as object),
          services,
        }),
      });
    });
  },
};
