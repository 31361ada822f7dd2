/** The fields that differ between two specs, as in a plan or between two revisions. */
import type { JSX } from 'preact';
import { Fragment } from 'preact';
import type { PlannedField } from '#proto';
import { fieldValues } from '#spec/plan/field-values';

export function FieldChanges(props: { readonly fields: readonly PlannedField[] }): JSX.Element {
  return (
    <dl class="facts changes">
      {props.fields.map((field) => {
        const { name, before, after } = fieldValues(field);
        return (
          <Fragment key={field.path}>
            <dt class="mono">{name}</dt>
            <dd class="mono">
              {field.before !== '' && before.map((text) => <del>{text}</del>)}
              {field.after !== '' && after.map((text) => <ins>{text}</ins>)}
              {before.length + after.length === 0 && <span class="muted">changed, not shown</span>}
            </dd>
          </Fragment>
        );
      })}
    </dl>
  );
}
