import { ServiceRevision, ServiceSpec, toJson } from '#proto';
import type { CommandModule } from '../../command.ts';
import { addListFlags } from '../../flags/shared-flags.ts';
import { printList } from '../../output/list.ts';
import type { ListOptions } from '../../output/list.ts';
import { ago } from '#spec/units';
import { changedFields, listRevisions, numberOf } from '#client/service-revisions';
import type { ShownRevision } from '#client/service-revisions';
import { containerOf } from '#spec/service/edit';

export const command: CommandModule = {
  configure(command, cli) {
    command.argument('<SERVICE>', 'name or ID of the service');
    addListFlags(command, ['tsctl service history web', 'tsctl service rollback web --to 3']);
    command.action(async (ref: string, options: ListOptions) => {
      const revisions = await listRevisions(await cli.connect(), ref);
      const nowMs = cli.clock.now();
      const changes = (one: ShownRevision): string => {
        const before = revisions[revisions.indexOf(one) + 1];
        const same = one.revision.info?.sameAs ?? 0;
        const fields = before === undefined ? '' : changedFields(before, one).join(', ');
        return same === 0 ? fields : `${fields} (same as ${same})`;
      };
      printList(cli, options, {
        headers: ['REVISION', 'CREATED', 'IMAGE', 'CHANGED', 'AUTHOR'],
        items: revisions,
        row: (one) => [
          String(numberOf(one)),
          ago(nowMs, one.revision.info?.createdAtMs ?? 0),
          containerOf(one.revision.spec ?? ServiceSpec.create()).image,
          changes(one),
          one.revision.info?.author ?? '',
        ],
        id: (one) => String(numberOf(one)),
        name: (one) => String(numberOf(one)),
        json: ({ revision }) => toJson(ServiceRevision, revision),
      });
    });
  },
};
