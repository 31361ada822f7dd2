/** The fields that differ between two specs, as in a plan or between two revisions. */
import type { JSX } from 'preact';
import { Fragment } from 'preact';
import { useState } from 'preact/hooks';
import type { PlannedField } from '#proto';
import { fieldValues } from '#spec/plan/field-values';
import { withoutVariableValues } from '../model/variables.ts';

export function FieldChanges(props: { readonly fields: readonly PlannedField[] }): JSX.Element {
  const [showsValues, setShowsValues] = useState(false);
  return (
    <dl class="facts changes">
      {props.fields.map((field) => {
        const masked = withoutVariableValues(field);
        const { name, before, after } = fieldValues(showsValues ? field : masked);
        return (
          <Fragment key={field.path}>
            <dt class="mono">{name}</dt>
            <dd class="mono">
              {field.before !== '' && before.map((text) => <del>{text}</del>)}
              {field.after !== '' && after.map((text) => <ins>{text}</ins>)}
              {before.length + after.length === 0 && <span class="muted">changed, not shown</span>}
              {masked !== field && (
                <button
                  type="button"
                  class="button is-quiet"
                  onClick={() => setShowsValues(!showsValues)}
                >
                  {showsValues ? 'Hide values' : 'Show values'}
                </button>
              )}
            </dd>
          </Fragment>
        );
      })}
    </dl>
  );
}
