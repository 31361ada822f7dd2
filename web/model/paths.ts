/** The address of every view, and the way back from an address to a view. */

type Query = Readonly<Record<string, string | undefined>>;

function address(segments: readonly string[], query: Query = {}): string {
  const given = Object.entries(query).flatMap(([name, value]) => (value ? [[name, value]] : []));
  const search = new URLSearchParams(given).toString();
  const path = segments.filter((one) => one !== '').map(encodeURIComponent);
  return `/${path.join('/')}${search === '' ? '' : `?${search}`}`;
}

export const paths = {
  overview: '/',
  stack: (name: string, tab: '' | 'revisions' = ''): string => address(['stacks', name, tab]),
  service: (name: string, tab: '' | 'revisions' | 'spec' = '', query?: Query): string =>
    address(['services', name, tab], query),
  /** `ref`: a host name or an id. */
  node: (ref: string): string => address(['nodes', ref]),
  /** `label`: as for `tsctl simulate --lose`. */
  loss: (label: string): string => address(['simulate'], { lose: label }),
  volume: (name: string): string => address(['volumes', name]),
  task: (id: string): string => address(['tasks', id]),
  /** `task` is an id, and comes with its `service`. */
  logs: (of: { stack?: string; service?: string; task?: string }): string => address(['logs'], of),
  exec: (taskId: string): string => address(['tasks', taskId, 'terminal']),
  deploy: (stack?: string): string => address(['deploy'], { stack }),
  /** A list, such as `volumes`, filtered by some words. */
  list: (name: string, filter?: string): string => address([name], { q: filter }),
} as const;

export type Params = Readonly<Record<string, string>>;

/**
 * The values of the pattern's `:name` segments, or undefined if the path does not match. A last segment
 * `:name?` may be missing.
 */
export function matchPath(pattern: string, path: string): Params | undefined {
  const split = (text: string): string[] => text.split('/').filter((one) => one !== '');
  const [wanted, given] = [split(pattern), split(path)];
  if (given.length > wanted.length) return undefined;
  const params: Record<string, string> = {};
  for (const [at, segment] of wanted.entries()) {
    const value = given[at];
    if (value === undefined) return segment.endsWith('?') ? params : undefined;
    if (segment.startsWith(':')) params[segment.slice(1).replace('?', '')] = decoded(value);
    else if (segment !== value) return undefined;
  }
  return params;
}

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
