/** Secrets and configs, with the services that use them. The API never returns the value of a secret. */
import type { JSX } from 'preact';
import { ControlService } from '#proto';
import type { Config, Secret } from '#proto';
import { call, live, useQuery } from '../../api/index.ts';
import { tsctl } from '../../model/format.ts';
import { usersOf } from '../../model/inventory.ts';
import { nameOf, stackOf } from '../../model/objects.ts';
import { sortedBy } from '../../model/rows.ts';
import { Filter } from '../../ui/controls.tsx';
import { Dialog, closeDialog, openDialog } from '../../ui/dialog.tsx';
import { StackLink } from '../../ui/links.tsx';
import { ServiceLinks, actionColumn } from '../../ui/list.tsx';
import { Page } from '../../ui/page.tsx';
import { Empty, Loaded } from '../../ui/states.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Command, Time } from '../../ui/text.tsx';

interface Row {
  readonly kind: 'Secret' | 'Config';
  readonly file: Secret | Config;
  readonly users: readonly string[];
}

const shownBytesMax = 64 << 10;

function Content({ file }: Pick<Row, 'file'>): JSX.Element {
  const found = useQuery(() => call(ControlService.getConfig, { ref: file.id }), [file.id]);
  return (
    <Dialog label={nameOf(file)} class="is-wide">
      <div class="column dialog-body">
        <h2>{nameOf(file)}</h2>
        <Loaded query={found}>
          {({ config: { data = new Uint8Array() } = {} }) =>
            data.length === 0 ? (
              <p class="muted">It is empty, or your role may not read it.</p>
            ) : (
              <pre class="output">
                {new TextDecoder().decode(data.subarray(0, shownBytesMax))}
                {data.length > shownBytesMax && '\n… (the rest is left out)'}
              </pre>
            )
          }
        </Loaded>
        <Command text={tsctl('config', 'inspect', '--pretty', nameOf(file))} />
      </div>
      <div class="row dialog-footer">
        <button type="button" class="button" onClick={closeDialog}>
          Close
        </button>
      </div>
    </Dialog>
  );
}

const columns: readonly Column<Row>[] = [
  {
    title: 'Name',
    sort: ({ file }) => nameOf(file),
    cell: ({ file }) => <span class="name clip">{nameOf(file)}</span>,
  },
  { title: 'Kind', sort: ({ kind }) => kind, cell: ({ kind }) => kind },
  {
    title: 'Stack',
    isWideOnly: true,
    sort: ({ file }) => stackOf(file),
    cell: ({ file }) => <StackLink name={stackOf(file)} />,
  },
  {
    title: 'Used by',
    sort: ({ users }) => users.length,
    cell: ({ users }) => <ServiceLinks names={users} />,
  },
  { title: 'Revision', isWideOnly: true, isEnd: true, cell: ({ file }) => file.revision || 1 },
  {
    title: 'Changed',
    isWideOnly: true,
    isEnd: true,
    sort: ({ file }) => -(file.meta?.createdAtMs ?? 0),
    cell: ({ file }) => (
      <span class="muted">
        <Time atMs={file.meta?.createdAtMs ?? 0} />
      </span>
    ),
  },
  actionColumn(
    ({ kind, file }: Row) =>
      kind === 'Config' && (
        <button
          type="button"
          class="button is-quiet"
          onClick={() => openDialog(<Content file={file} />)}
        >
          Show
        </button>
      ),
  ),
];

function rowsOf(kind: Row['kind'], list: 'secrets' | 'configs'): Row[] {
  const users = usersOf(live.services.value.values(), list);
  return [...live[list].value.values()]
    .filter(({ isReplaced }) => !isReplaced)
    .map((file) => ({ kind, file, users: users.get(nameOf(file)) ?? [] }));
}

export function View(): JSX.Element {
  const rows = [...rowsOf('Secret', 'secrets'), ...rowsOf('Config', 'configs')];
  const empty = (
    <Empty
      icon="secret"
      title="No secrets or configs yet"
      text="Both are files that the cluster stores and gives only to the tasks that use them."
      command="tsctl secret create db_password ./password.txt"
    />
  );
  return (
    <Page title="Secrets and configs" summary="The value of a secret is never sent to a browser.">
      <div class="column">
        {rows.length > 0 && (
          <div class="row">
            <Filter label="Filter by name or service" />
          </div>
        )}
        <Table
          label="Secrets and configs"
          columns={columns}
          rows={sortedBy(rows, ({ file }) => nameOf(file))}
          keyOf={({ file }) => file.id}
          textOf={({ kind, file, users }) => [nameOf(file), kind, ...users].join(' ')}
          empty={empty}
        />
      </div>
    </Page>
  );
}
