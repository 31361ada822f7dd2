/** The navigation, with the search and the user. On a phone it folds into a bar. */
import type { JSX } from 'preact';
import { Fragment } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { messageOf } from '#lib';
import { ControlService, RoleNames } from '#proto';
import type { WhoAmIResponse } from '#proto';
import { call, logOut, useQuery } from '../api/index.ts';
import { openProblems } from '../ui/cluster.ts';
import { openDialog, toast } from '../ui/dialog.tsx';
import { Icon, Logo } from '../ui/icon.tsx';
import { path } from '../ui/location.ts';
import { Palette } from './palette.tsx';
import { navigation, sectionOf } from './routes.ts';
import { toggleTheme } from '../ui/theme.ts';

function ProblemCount(): JSX.Element | null {
  const { count, tone } = openProblems.value;
  if (count === 0) return null;
  return (
    <span class={`count push tone-${tone}`}>
      {count}
      <span class="visually-hidden"> problems</span>
    </span>
  );
}

/** So that nobody drains a node of the wrong cluster. */
function ClusterName(): JSX.Element | null {
  const name = useQuery(() => call(ControlService.getCluster), []).data?.cluster?.spec?.name;
  return name === undefined || name === 'default' ? null : (
    <span class="tag clip" title={name}>
      {name}
    </span>
  );
}

function Account({ me }: { readonly me: WhoAmIResponse }): JSX.Element {
  const roles = me.grants.map(({ role, stackPattern }) => {
    const name = (RoleNames[role] ?? '').toLowerCase();
    return stackPattern === '' ? name : `${name} of ${stackPattern}`;
  });
  const leave = (): void => {
    logOut().catch((error: unknown) =>
      toast('bad', `You are still logged in: ${messageOf(error)}`),
    );
  };
  return (
    <div class="account">
      <div title={roles.join(', ')}>
        <span class="clip name">{me.name || me.kind}</span>
        <span class="clip muted small">{roles.join(', ') || 'no role'}</span>
      </div>
      <button
        type="button"
        class="button is-quiet"
        aria-label="Light or dark"
        title="Light or dark"
        onClick={toggleTheme}
      >
        <Icon name="theme" />
      </button>
      <button
        type="button"
        class="button is-quiet"
        aria-label="Log out"
        title="Log out"
        onClick={leave}
      >
        <Icon name="logout" />
      </button>
    </div>
  );
}

export function Sidebar({ me }: { readonly me: WhoAmIResponse }): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [path.value]);
  const section = sectionOf(path.value);
  return (
    <header class="sidebar">
      <a class="brand" href="/">
        <Logo />
        Tessera
        <ClusterName />
      </a>
      <button
        type="button"
        class="button search-button"
        aria-keyshortcuts="Control+K Meta+K"
        onClick={() => openDialog(<Palette />)}
      >
        <Icon name="search" />
        Find
        <kbd class="push wide-only">{navigator.userAgent.includes('Mac') ? '⌘ K' : 'Ctrl K'}</kbd>
      </button>
      <button
        type="button"
        class="button menu-button"
        aria-expanded={isOpen}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon name="menu" />
        Menu
      </button>
      <div class={isOpen ? 'sidebar-menu is-open' : 'sidebar-menu'}>
        <nav aria-label="Views">
          {Object.entries(navigation).map(([group, entries]) => (
            <Fragment key={group}>
              {group !== '' && <div class="nav-group">{group}</div>}
              {entries.map(({ label, href, icon }) => (
                <a
                  class="nav-link"
                  href={href}
                  aria-current={href === section ? 'page' : undefined}
                >
                  <Icon name={icon} />
                  {label}
                  {href === '/' && <ProblemCount />}
                </a>
              ))}
            </Fragment>
          ))}
        </nav>
        <Account me={me} />
      </div>
    </header>
  );
}
