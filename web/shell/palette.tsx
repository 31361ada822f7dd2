/** Ctrl-K: finds any object or view by a part of its name or id. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { listTokens, listUsers, taskName } from '#client/lists';
import { ControlService } from '#proto';
import { call, can, connection, live, useQuery } from '../api/index.ts';
import { isJob, nameOf } from '../model/objects.ts';
import { paths } from '../model/paths.ts';
import { search } from '../model/search.ts';
import type { Findable } from '../model/search.ts';
import type { State } from '../model/tone.ts';
import { nodes, services, stacks } from '../ui/cluster.ts';
import { Dialog, closeDialog } from '../ui/dialog.tsx';
import { Icon } from '../ui/icon.tsx';
import type { IconName } from '../ui/icon.tsx';
import { navigate } from '../ui/location.ts';
import { Status } from '../ui/status.tsx';
import { navigation } from './routes.ts';

interface Item extends Findable {
  readonly href: string;
  readonly icon: IconName;
  readonly state?: State;
}

const shownMax = 9;

/** An object without a view of its own leads to its row in a list. */
const listed = (kind: string, icon: IconName, list: string, name: string, id = ''): Item => ({
  kind,
  icon,
  name,
  id,
  href: paths.list(list, name),
});

function liveItems(): Item[] {
  const hosts = services.value.flatMap(
    ({ service }) => service.spec?.routes.map(({ host }) => host) ?? [],
  );
  const files = (kind: 'secret' | 'config'): Item[] =>
    [...live[`${kind}s`].value.values()]
      .filter(({ isReplaced }) => !isReplaced)
      .map((file) => listed(kind, 'secret', 'secrets', nameOf(file), file.id));
  return [
    ...Object.values(navigation)
      .flat()
      .map(({ label, href, icon }): Item => ({ kind: 'view', name: label, href, icon })),
    ...stacks.value.map(
      ({ name, state }): Item => ({
        kind: 'stack',
        icon: 'stack',
        name,
        state,
        href: paths.stack(name),
      }),
    ),
    ...services.value.map(({ name, service, state }): Item => {
      const kind = isJob(service) ? 'job' : 'service';
      return { kind, icon: kind, name, id: service.id, state, href: paths.service(name) };
    }),
    ...nodes.value.map(
      ({ name, ref, node, state }): Item => ({
        kind: 'node',
        icon: 'node',
        name,
        id: node.id,
        state,
        href: paths.node(ref),
      }),
    ),
    ...Array.from(new Set(hosts), (host) => listed('route', 'route', 'routes', host)),
    ...Array.from(live.volumes.value.values(), (one) =>
      listed('volume', 'volume', 'volumes', nameOf(one), one.id),
    ),
    ...files('secret'),
    ...files('config'),
    ...Array.from(live.networks.value.values(), (one) =>
      listed('network', 'route', 'services', nameOf(one), one.id),
    ),
  ];
}

async function accessItems(seesUsers: boolean): Promise<Item[]> {
  const [users, tokens] = await Promise.all([
    seesUsers ? listUsers(connection) : [],
    listTokens(connection),
  ]);
  return [
    ...users.map(({ user }) => listed('user', 'user', 'users', user?.name ?? '')),
    ...tokens.map(({ credential }) => listed('token', 'token', 'tokens', credential?.name ?? '')),
  ];
}

/** The page does not hold the tasks, so the managers are asked for text that looks like an id or like `web.3`. */
async function taskItems(text: string): Promise<Item[]> {
  if (!/^(?:[a-z\d]{8,}|\S+\.\d+)$/.test(text)) return [];
  const { task } = await call(ControlService.getTask, { ref: text });
  if (task === undefined) return [];
  return [{ kind: 'task', icon: 'task', name: taskName(task), href: paths.task(task.id) }];
}

export function Palette(): JSX.Element {
  const [text, setText] = useState('');
  const [chosen, setChosen] = useState(0);
  const seesUsers = can('user', 'list').isAllowed;
  const access = useQuery(() => accessItems(seesUsers), [seesUsers]).data;
  const tasks = useQuery(() => taskItems(text.trim()), [text.trim()]).data ?? [];
  const items = useMemo(
    () => [...liveItems(), ...(access ?? [])],
    [access, ...Object.values(live).map(({ value }) => value)],
  );
  const found = [...tasks, ...search(items, text, shownMax - tasks.length)];
  const at = Math.min(chosen, found.length - 1);
  const go = (item: Item | undefined): void => {
    if (item === undefined) return;
    closeDialog();
    navigate(item.href);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'Enter') go(found[at]);
    else if (event.key === 'ArrowDown') setChosen((at + 1) % found.length || 0);
    else if (event.key === 'ArrowUp') setChosen((at + found.length - 1) % found.length || 0);
    else return;
    event.preventDefault();
  };
  return (
    <Dialog label="Find" class="palette">
      <div class="palette-input">
        <Icon name="search" />
        <input
          type="text"
          role="combobox"
          aria-label="Find"
          aria-expanded={found.length > 0}
          aria-controls="found"
          aria-activedescendant={at < 0 ? undefined : `found-${at}`}
          placeholder="Find a service, stack, node, route…"
          autocomplete="off"
          spellcheck={false}
          value={text}
          onKeyDown={onKeyDown}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setChosen(0);
          }}
        />
        <kbd>Esc</kbd>
      </div>
      <ul id="found" role="listbox" aria-label="Results" hidden={found.length === 0}>
        {found.map((item, index) => (
          <li
            id={`found-${index}`}
            role="option"
            aria-selected={index === at}
            onMouseMove={() => setChosen(index)}
            onClick={() => go(item)}
          >
            <Icon name={item.icon} />
            <span class="clip name">{item.name}</span>
            <span class="muted small">{item.kind}</span>
            <span class="push small">{item.state && <Status {...item.state} />}</span>
          </li>
        ))}
      </ul>
      {found.length === 0 && (
        <p class="padded muted" role="status">
          Nothing has such a name or id.
        </p>
      )}
    </Dialog>
  );
}
