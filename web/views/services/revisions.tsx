/** The revisions of a service: who changed what, and when. */
import type { JSX } from 'preact';
import { fieldsOf, listRevisions, numberOf } from '#client/service-revisions';
import type { ShownRevision } from '#client/service-revisions';
import { hasRedactedText } from '#proto';
import type { Service } from '#proto';
import { changedFields } from '#spec/plan/field-changes';
import { connection, useQuery } from '../../api/index.ts';
import { imageOf } from '../../model/objects.ts';
import { FieldChanges } from '../../ui/field-changes.tsx';
import { Loaded } from '../../ui/states.tsx';
import { Status } from '../../ui/status.tsx';
import { Time } from '../../ui/text.tsx';
import { RollBack } from './actions.tsx';
import { withHiddenFields } from '#spec/plan/hidden-values';

interface ItemProps {
  readonly service: Service;
  readonly shown: ShownRevision;
  readonly before: ShownRevision | undefined;
  readonly isCurrent: boolean;
}

function Item({ service, shown, before, isCurrent }: ItemProps): JSX.Element {
  const { createdAtMs = 0, author = '', sameAs = 0 } = shown.revision.info ?? {};
  const changed = before && changedFields(fieldsOf(before), fieldsOf(shown));
  const fields =
    changed && withHiddenFields(changed, shown.hiddenValues ?? [], { keepsVariables: true });
  return (
    <li class="padded column">
      <div class="row">
        <h2>Revision {numberOf(shown)}</h2>
        {isCurrent && <Status tone="ok" text="Current" isBadge />}
        <span class="muted">
          <Time atMs={createdAtMs} />
          {author !== '' && ` by ${author}`}
          {sameAs > 0 && ` · restores revision ${sameAs}`}
        </span>
        <span class="push">
          {!isCurrent && <RollBack service={service} revision={numberOf(shown)} />}
        </span>
      </div>
      {fields === undefined ? (
        <p class="muted">
          {numberOf(shown) === 1 ? 'Created' : 'The oldest revision that is kept,'} with{' '}
          <code>{imageOf({ id: service.id, spec: shown.revision.spec })}</code>
        </p>
      ) : fields.length > 0 ? (
        <FieldChanges fields={fields} />
      ) : (
        <p class="muted">Only values that are not shown have changed.</p>
      )}
    </li>
  );
}

export function Revisions({ service }: { readonly service: Service }): JSX.Element {
  const revisions = useQuery(() => listRevisions(connection, service.id), [service.id], {
    refreshOn: [service.revision?.number],
  });
  return (
    <Loaded query={revisions}>
      {(list) => (
        <>
          <ol class="card divided">
            {list.map((shown, at) => (
              <Item
                key={numberOf(shown)}
                service={service}
                shown={shown}
                before={list[at + 1]}
                isCurrent={at === 0}
              />
            ))}
          </ol>
          {hasRedactedText(list.map(({ spec }) => spec)) && (
            <p class="muted">
              Variables and commands are hidden from your role, and may differ too.
            </p>
          )}
        </>
      )}
    </Loaded>
  );
}
