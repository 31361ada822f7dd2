/** The people who may use the cluster, for admins. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { listUsers } from '#client/lists';
import { untilFresh } from '#client/updates';
import { ControlService, User } from '#proto';
import type { Invitation, UserDetails } from '#proto';
import { grantCells } from '#spec/grants';
import { call, can, connection, session, useQuery } from '../../api/index.ts';
import { changedMeanwhile, isSame } from '../../model/edits.ts';
import { counted, tsctl } from '../../model/format.ts';
import { formOf, grantFlags, grantsIn } from '../../model/grant-form.ts';
import { sortedBy } from '../../model/rows.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { Allowed } from '../../ui/allowed.tsx';
import { Filter } from '../../ui/controls.tsx';
import { actionColumn } from '../../ui/list.tsx';
import { Page } from '../../ui/page.tsx';
import { Empty, Loaded } from '../../ui/states.tsx';
import { Notice } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Time } from '../../ui/text.tsx';
import { useField } from '../../ui/use-field.ts';
import { GrantFields, TextField, grantColumns, showOnce } from './forms.tsx';

const periodMs = 2_000;

const userOf = ({ user }: UserDetails): User => user ?? User.create();

function isMe({ name }: User): boolean {
  const who = session.value;
  return who.kind === 'in' && who.me.kind === 'user' && who.me.name === name;
}

function showInvitation(name: string, invitation: Invitation | undefined): void {
  const text = (
    <>
      Send this command to {name} privately. It works once, expires{' '}
      <Time atMs={invitation?.expiresAtMs ?? 0} />, and is not shown again.
    </>
  );
  const command = tsctl('context', 'create', 'prod', '--invitation', invitation?.text ?? '');
  showOnce(`Invitation for ${name}`, text, command);
}

function CreateDialog(): JSX.Element {
  const [name, setName] = useState('');
  const [form, setForm] = useState(formOf([]));
  const run = async (): Promise<string> => {
    const grants = grantsIn(form);
    showInvitation(name, (await call(ControlService.createUser, { name, grants })).invitation);
    return `User ${name} was created.`;
  };
  return (
    <ActionDialog
      title="Add a user"
      command={tsctl('user', 'create', name || 'NAME', ...grantFlags(form, false))}
      confirm="Create"
      isBlocked={name === ''}
      run={run}
    >
      <TextField label="Name" value={name} onInput={setName} />
      <GrantFields form={form} onChange={setForm} />
    </ActionDialog>
  );
}

/** It follows the user's role while it is open. */
function RoleDialog(props: { readonly user: User }): JSX.Element {
  const ref = props.user.id;
  const read = async (): Promise<User> => userOf(await call(ControlService.getUser, { ref }));
  const { data: user = props.user, reload } = useQuery(read, [ref], { everyMs: periodMs });
  const { value: form, set: setForm, isReset } = useField(formOf(user.grants));
  const run = async (): Promise<string> => {
    await untilFresh(async () => {
      const { grants, meta } = await read();
      if (!isSame(grants, user.grants)) {
        reload();
        throw changedMeanwhile(`${user.name} has been given another role in the meantime`);
      }
      const request = { ref, version: meta?.version ?? 0, grants: grantsIn(form) };
      await call(ControlService.updateUser, request);
    });
    return `The role of ${user.name} was changed.`;
  };
  return (
    <ActionDialog
      title={`Change the role of ${user.name}`}
      command={tsctl('user', 'update', user.name, ...grantFlags(form, true))}
      confirm="Change"
      run={run}
    >
      {isReset && (
        <Notice tone="warn">
          Somebody has changed the role in the meantime. This is the new one.
        </Notice>
      )}
      <GrantFields form={form} onChange={setForm} />
      {isMe(user) && <Notice tone="warn">This is you. Only an admin can undo it.</Notice>}
    </ActionDialog>
  );
}

function UserActions({ user }: { readonly user: User }): JSX.Element {
  const { id: ref, name, issuer } = user;
  const invite = async (): Promise<string> => {
    showInvitation(name, await call(ControlService.inviteUser, { ref }));
    return `${name} has a new invitation.`;
  };
  const remove = async (): Promise<string> => {
    const { tokens } = await call(ControlService.removeUser, { ref });
    return `User ${name} was removed${tokens.length > 0 ? `, with ${counted(tokens.length, 'token')}` : ''}.`;
  };
  const invitation = (
    <ActionDialog
      title={`Invite ${name}`}
      command={tsctl('user', 'invite', name)}
      confirm="Invite"
      run={invite}
    >
      <p>An invitation lets {name} log in from one more device.</p>
    </ActionDialog>
  );
  const removal = (
    <ActionDialog
      title={`Remove ${name}`}
      command={tsctl('user', 'rm', name)}
      confirm="Remove"
      isDanger
      run={remove}
    >
      <p>
        The devices, sessions and tokens of {name} stop working at once.
        {issuer !== '' && ' Remove them at the provider too, or they can log in again.'}
      </p>
      {isMe(user) && <Notice tone="warn">This is you. You will be logged out.</Notice>}
    </ActionDialog>
  );
  const obstacle = issuer === '' ? undefined : 'The provider and its rules decide this.';
  const props = { look: 'quiet', obstacle } as const;
  return (
    <>
      <Action
        label="Change role"
        {...props}
        verdict={can('user', 'update')}
        dialog={<RoleDialog user={user} />}
      />
      <Action label="Invite" {...props} verdict={can('user', 'invite')} dialog={invitation} />
      <Action label="Remove" look="quiet" verdict={can('user', 'remove')} dialog={removal} />
    </>
  );
}

const columns: readonly Column<UserDetails>[] = [
  {
    title: 'Name',
    sort: (row) => userOf(row).name,
    cell: (row) => (
      <span class="clip">
        <a
          class="name"
          title="Show in the audit log"
          href={`/audit?user=${encodeURIComponent(userOf(row).name)}`}
        >
          {userOf(row).name}
        </a>
        {isMe(userOf(row)) && <span class="muted"> (you)</span>}
      </span>
    ),
  },
  ...grantColumns((row: UserDetails) => userOf(row).grants),
  {
    title: 'Logs in with',
    isWideOnly: true,
    cell: ({ user, deviceCount }) =>
      user?.issuer ? (
        <span title={user.issuer}>Single sign-on</span>
      ) : deviceCount > 0 ? (
        counted(deviceCount, 'device')
      ) : (
        <span class="muted">No device yet</span>
      ),
  },
  {
    title: 'Created',
    isWideOnly: true,
    sort: ({ user }) => -(user?.meta?.createdAtMs ?? 0),
    cell: ({ user }) => (
      <span class="muted">
        <Time atMs={user?.meta?.createdAtMs ?? 0} />
      </span>
    ),
  },
  actionColumn((row: UserDetails) => <UserActions user={userOf(row)} />),
];

function Users(): JSX.Element {
  const found = useQuery(() => listUsers(connection), [], { everyMs: periodMs });
  const empty = (
    <Empty
      icon="user"
      title="No users yet"
      text="Without users, only root on a manager can use the cluster. Give each person a name and a role of their own."
      command="tsctl user create alice --role admin"
    />
  );
  return (
    <Loaded query={found}>
      {(users) => (
        <div class="column">
          {users.length > 0 && (
            <div class="row">
              <Filter label="Filter by name, role or stack" />
            </div>
          )}
          <Table
            label="Users"
            columns={columns}
            rows={sortedBy(users, (row) => userOf(row).name)}
            keyOf={(row) => userOf(row).id}
            textOf={(row) => [userOf(row).name, ...grantCells(userOf(row).grants)].join(' ')}
            empty={empty}
          />
        </div>
      )}
    </Loaded>
  );
}

export function View(): JSX.Element {
  const add = (
    <Action
      label="Add a user"
      icon="plus"
      look="primary"
      verdict={can('user', 'create')}
      dialog={<CreateDialog />}
    />
  );
  return (
    <Page title="Users" actions={add}>
      <Allowed verdict={can('user', 'list')}>
        <Users />
      </Allowed>
    </Page>
  );
}
