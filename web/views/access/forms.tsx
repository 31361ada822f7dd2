/** The parts that the dialogs of users and tokens share. */
import type { ComponentChildren, JSX } from 'preact';
import type { Grant } from '#proto';
import { grantCells } from '#spec/grants';
import type { GrantForm } from '../../model/grant-form.ts';
import { Dialog, closeDialog, openDialog } from '../../ui/dialog.tsx';
import type { Column } from '../../ui/table.tsx';
import { Command } from '../../ui/text.tsx';

const roles: Readonly<Record<string, string>> = {
  viewer: 'Sees the cluster, but no logs, and changes nothing.',
  operator: 'Also reads logs, scales, restarts and silences alerts.',
  deployer: 'Also deploys, rolls back, removes and opens terminals.',
  admin: 'May do everything, on all stacks and nodes.',
};

export function TextField(props: {
  readonly label: string;
  readonly value: string;
  readonly placeholder?: string;
  readonly onInput: (value: string) => void;
}): JSX.Element {
  return (
    <label class="field">
      <span>{props.label}</span>
      <input
        value={props.value}
        placeholder={props.placeholder}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        onInput={(event) => props.onInput(event.currentTarget.value)}
      />
    </label>
  );
}

export function GrantFields(props: {
  readonly form: GrantForm;
  readonly onChange: (form: GrantForm) => void;
}): JSX.Element {
  const { form, onChange } = props;
  return (
    <>
      <fieldset class="roles">
        <legend>Role</legend>
        {Object.entries(roles).map(([role, text]) => (
          <label>
            <input
              type="radio"
              name="role"
              checked={form.role === role}
              onChange={() => onChange({ ...form, role })}
            />
            <strong>{role}</strong>
            <span class="muted small">{text}</span>
          </label>
        ))}
      </fieldset>
      {form.role !== 'admin' && (
        <TextField
          label="Only these stacks"
          placeholder="All stacks. Or, for example: shop, team-*"
          value={form.stacks}
          onInput={(stacks) => onChange({ ...form, stacks })}
        />
      )}
      {form.role === 'deployer' && (
        <label class="row">
          <input
            type="checkbox"
            checked={form.hasHostAccess}
            onChange={(event) => onChange({ ...form, hasHostAccess: event.currentTarget.checked })}
          />
          Allow settings that amount to root on a node
        </label>
      )}
    </>
  );
}

/** Replaces the dialog of the action that has made a credential, once that has closed. */
export function showOnce(title: string, text: ComponentChildren, command: string): void {
  const dialog = (
    <Dialog label={title} class="is-wide">
      <div class="column dialog-body">
        <h2>{title}</h2>
        <p>{text}</p>
        <Command text={command} />
      </div>
      <div class="row dialog-footer">
        <button type="button" class="button is-primary" onClick={closeDialog}>
          Done
        </button>
      </div>
    </Dialog>
  );
  setTimeout(() => openDialog(dialog));
}

export function grantColumns<Row>(grantsIn: (row: Row) => readonly Grant[]): Column<Row>[] {
  const stacksOf = (row: Row): string => grantCells(grantsIn(row))[1].replace('(all)', 'All');
  return [
    {
      title: 'Role',
      sort: (row) => -(grantsIn(row)[0]?.role ?? 0),
      cell: (row) => grantCells(grantsIn(row))[0],
    },
    {
      title: 'Stacks',
      sort: stacksOf,
      cell: (row) => <span class="prose">{stacksOf(row) || '–'}</span>,
    },
  ];
}
