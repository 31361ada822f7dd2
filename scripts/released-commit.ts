/** The released versions that upgrades start from: tests build them from the repository's history. */
import { project, run } from './steps.ts';

/** Oldest first. */
export const releases = [
  'f656e12d9a1a4d80849485dabc791d08c67beb6b',
  '9cc264ea3bfef1f62e44474d4347e37dd9848d9b',
  '2e1eb0f6b6f9ee57cb79d9dfcc098629fc5e1c36',
  '066f761a1e97b450f2f9e18a0e1900b76b95abb3',
  '4e3471376fcfd5e68316763e5df7c35016a19274',
  '5e8619f0e68747ceef0385af87999c2b39520c83',
] as const;

const fetchDeadlineMs = 60_000;

/** Also works in a checkout owned by another user. */
export const git = ['git', '-c', 'safe.directory=*', '-C', project] as const;

/** Why the commit is missing, e.g. in a source archive; undefined if it exists. A shallow clone fetches it. */
export async function whyNoReleasedCommit(releasedCommit: string): Promise<string | undefined> {
  const isKnown = async (): Promise<boolean> =>
    (await run([...git, 'cat-file', '-e', `${releasedCommit}^{tree}`])).code === 0;
  if (await isKnown()) return undefined;
  const { output } = await run(
    [...git, 'fetch', '--quiet', '--depth=1', 'origin', releasedCommit],
    {
      env: { GIT_TERMINAL_PROMPT: '0' },
      timeoutMs: fetchDeadlineMs,
    },
  );
  if (await isKnown()) return undefined;
  return `commit ${releasedCommit.slice(0, 7)} is not in the history of this checkout (git: ${output.trim().split('\n')[0]})`;
}
