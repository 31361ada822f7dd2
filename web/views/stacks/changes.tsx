/** The dialog that shows what a revision of a stack has changed. */
import type { JSX } from 'preact';
import { readStackRevision } from '#client/stack/revisions';
import { StackChangeKind, hasRedactedText } from '#proto';
import { connection, useQuery } from '../../api/index.ts';
import { stackChanges } from '../../model/stack-changes.ts';
import { Dialog, closeDialog } from '../../ui/dialog.tsx';
import { FieldChanges } from '../../ui/field-changes.tsx';
import { Loaded } from '../../ui/states.tsx';
import { withHiddenFields } from '#spec/plan/hidden-values';

export function ChangesDialog(props: {
  readonly stack: string;
  readonly from: number;
  readonly to: number;
}): JSX.Element {
  const { stack, from, to } = props;
  const revision = (number: number) => readStackRevision(connection, stack, number);
  const read = async () => {
    const [before, after] = await Promise.all([revision(from), revision(to)]);
    const objects = stackChanges(before.spec, after.spec).map((one) => ({
      ...one,
      fields: withHiddenFields(one.fields, after.hiddenValues, { keepsVariables: true }),
    }));
    return { objects, isRedacted: hasRedactedText([before.spec, after.spec]) };
  };
  const changes = useQuery(read, [stack, from, to]);
  const title = `Changes from revision ${from} to ${to}`;
  return (
    <Dialog label={title} class="is-wide">
      <div class="column dialog-body">
        <h2>{title}</h2>
        <Loaded query={changes}>
          {({ objects, isRedacted }) => (
            <>
              {objects.map(({ kind, type, name, fields }) => (
                <div class="column">
                  <p>
                    <span class="muted">{type}</span> <strong>{name}</strong>
                    {kind === StackChangeKind.CREATED && ` is not in revision ${from}`}
                    {kind === StackChangeKind.REMOVED && ` is not in revision ${to}`}
                  </p>
                  {fields.length > 0 && <FieldChanges fields={fields} />}
                </div>
              ))}
              {objects.length === 0 && <p>No difference was found.</p>}
              <p class="muted small">
                The contents of secrets and of removed configs are not compared.
                {isRedacted && ' Variables and commands are hidden from your role.'}
              </p>
            </>
          )}
        </Loaded>
      </div>
      <div class="row dialog-footer">
        <button type="button" class="button" onClick={closeDialog}>
          Close
        </button>
      </div>
    </Dialog>
  );
}
