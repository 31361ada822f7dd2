/** Names that lead to their objects. */
import type { JSX } from 'preact';
import { shortId } from '#lib';
import { paths } from '../model/paths.ts';
import { nodesById } from './cluster.ts';

export function NodeLink({ id }: { readonly id: string }): JSX.Element {
  const row = nodesById.value.get(id);
  if (row === undefined) return <span class="muted">{id === '' ? '–' : shortId(id)}</span>;
  return (
    <a class="plain" href={paths.node(row.ref)}>
      {row.name}
    </a>
  );
}

export function StackLink({ name }: { readonly name: string }): JSX.Element {
  if (name === '') return <span class="muted">–</span>;
  return (
    <a class="plain" href={paths.stack(name)}>
      {name}
    </a>
  );
}
