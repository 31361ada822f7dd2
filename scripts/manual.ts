/** Reads the Markdown of the manual, for the checks of its links and for `make site`. */
import { dirname, join } from 'node:path';

/** The folders of docs/, in the order in which they are read. The README.md of each lists its pages. */
export const sections = [
  'getting-started',
  'concepts',
  'guides',
  'reference',
  'internals',
] as const;

export const withoutCodeBlocks = (text: string): string => text.replace(/```[\s\S]*?```/g, '');

/** The anchor of a heading by GitHub's rule, so that a link works both there and on the site. */
export const anchorOf = (heading: string): string =>
  heading
    .trim()
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

/** A heading that occurs again gets -1, -2 and so on. */
export function anchorsOf(text: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  for (const [, heading = ''] of withoutCodeBlocks(text).matchAll(/^#+ (.+)$/gm)) {
    const first = anchorOf(heading.replace(/\]\([^)]*\)/g, ''));
    let anchor = first;
    for (let count = 1; anchors.has(anchor); count++) anchor = `${first}-${count}`;
    anchors.add(anchor);
  }
  return anchors;
}

export interface Link {
  /** Relative to the project. */
  readonly path: string;
  /** Empty for the whole file. */
  readonly anchor: string;
}

/** The links and images of the page at `page` that stay within the project. */
export function linksOf(page: string, text: string): readonly Link[] {
  return [...withoutCodeBlocks(text).matchAll(/\]\((?![a-z]+:)([^)#\s]*)(?:#([^)]*))?\)/g)].map(
    ([, path = '', anchor = '']) => ({
      path: path === '' ? page : join(dirname(page), path),
      anchor,
    }),
  );
}

export interface Group {
  /** Empty before the first heading. */
  readonly title: string;
  readonly pages: readonly { readonly title: string; readonly path: string }[];
}

/** The pages that a section's README.md lists: the links that begin the rows of its tables, by their headings. */
export function contentsOf(page: string, text: string): readonly Group[] {
  return text.split(/^(?=## )/m).flatMap((part) => {
    const pages = [...part.matchAll(/^\| \[([^\]]+)\]\(([^)]+)\)/gm)].map(
      ([, title = '', path = '']) => ({ title, path: join(dirname(page), path) }),
    );
    return pages.length === 0 ? [] : [{ title: /^## (.+)/.exec(part)?.[1] ?? '', pages }];
  });
}
