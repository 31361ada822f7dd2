/** Tokens for machines. Admins see all of them, and others their own. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { listTokens } from '#client/lists';
import { ControlService, Credential } from '#proto';
import type { TokenDetails } from '#proto';
import { grantCells } from '#spec/grants';
import { call, can, connection, useQuery } from '../../api/index.ts';
import { tsctl } from '../../model/format.ts';
import { formOf, grantFlags, grantsIn } from '../../model/grant-form.ts';
import { sortedBy } from '../../model/rows.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { Filter } from '../../ui/controls.tsx';
import { actionColumn } from '../../ui/list.tsx';
import { Page } from '../../ui/page.tsx';
import { Empty, Loaded } from '../../ui/states.tsx';
import { Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Time } from '../../ui/text.tsx';
import { GrantFields, TextField, grantColumns, showOnce } from './forms.tsx';

const periodMs = 2_000;
const dayMs = 86_400_000;

const tokenOf = ({ credential }: TokenDetails): Credential => credential ?? Credential.create();

function CreateDialog(): JSX.Element {
  const [name, setName] = useState('');
  const [form, setForm] = useState(formOf([]));
  const [days, setDays] = useState(90);
  const run = async (): Promise<string> => {
    const request = { name, grants: grantsIn(form), lifeMs: days * dayMs };
    const { token, managerAddresses } = await call(ControlService.createToken, request);
    showOnce(
      `Token ${name}`,
      'Set these variables where tsctl runs. The token is not shown again.',
      `export TESSERA_HOST=${managerAddresses[0] ?? 'HOST:7377'} TESSERA_TOKEN=${token}`,
    );
    return `Token ${name} was created.`;
  };
  const flags = [...grantFlags(form, false), '--expires', `${days}d`];
  return (
    <ActionDialog
      title="Create a token"
      command={tsctl('token', 'create', name || 'NAME', ...flags)}
      confirm="Create"
      isBlocked={name === ''}
      run={run}
    >
      <TextField label="Name" value={name} onInput={setName} />
      <GrantFields form={form} onChange={setForm} />
      <label class="field">
        <span>Expires after</span>
        <select value={days} onChange={(event) => setDays(Number(event.currentTarget.value))}>
          {[7, 30, 90, 365].map((count) => (
            <option value={count}>{count} days</option>
          ))}
        </select>
      </label>
    </ActionDialog>
  );
}

function Remove({ id, name }: Credential): JSX.Element {
  const run = async (): Promise<string> => {
    await call(ControlService.removeToken, { ref: id });
    return `Token ${name} was removed.`;
  };
  const dialog = (
    <ActionDialog
      title={`Remove token ${name}`}
      command={tsctl('token', 'rm', name)}
      confirm="Remove"
      isDanger
      run={run}
    >
      <p>Whatever uses it loses its access at once.</p>
    </ActionDialog>
  );
  return <Action label="Remove" look="quiet" verdict={can('token', 'remove')} dialog={dialog} />;
}

const columns: readonly Column<TokenDetails>[] = [
  {
    title: 'Name',
    sort: (row) => tokenOf(row).name,
    cell: (row) => <span class="name clip">{tokenOf(row).name}</span>,
  },
  ...grantColumns((row: TokenDetails) => tokenOf(row).grants),
  {
    title: 'Owner',
    isWideOnly: true,
    sort: ({ owner }) => owner,
    cell: ({ owner }) => owner || 'root',
  },
  {
    title: 'Created',
    isWideOnly: true,
    sort: (row) => -tokenOf(row).issuedAtMs,
    cell: (row) => (
      <span class="muted">
        <Time atMs={tokenOf(row).issuedAtMs} />
      </span>
    ),
  },
  {
    title: 'Expires',
    sort: (row) => tokenOf(row).expiresAtMs,
    cell: (row) =>
      tokenOf(row).expiresAtMs > Date.now() ? (
        <Time atMs={tokenOf(row).expiresAtMs} />
      ) : (
        <Status tone="warn" text="Expired" />
      ),
  },
  actionColumn((row: TokenDetails) => <Remove {...tokenOf(row)} />),
];

export function View(): JSX.Element {
  const found = useQuery(() => listTokens(connection), [], { everyMs: periodMs });
  const create = (
    <Action
      label="Create a token"
      icon="plus"
      look="primary"
      verdict={can('token', 'create')}
      dialog={<CreateDialog />}
    />
  );
  const empty = (
    <Empty
      icon="token"
      title="No tokens yet"
      text="A token lets a machine, such as a CI job, use the cluster with at most your own role."
      command="tsctl token create ci --role deployer --stack shop"
    />
  );
  return (
    <Page title="Tokens" summary="Admins see all tokens, and others their own." actions={create}>
      <Loaded query={found}>
        {(tokens) => (
          <div class="column">
            {tokens.length > 0 && (
              <div class="row">
                <Filter label="Filter by name, role or owner" />
              </div>
            )}
            <Table
              label="Tokens"
              columns={columns}
              rows={sortedBy(tokens, (row) => tokenOf(row).name)}
              keyOf={(row) => tokenOf(row).id}
              textOf={(row) =>
                [tokenOf(row).name, row.owner, ...grantCells(tokenOf(row).grants)].join(' ')
              }
              empty={empty}
            />
          </div>
        )}
      </Loaded>
    </Page>
  );
}
