import { errorWithoutCredentials, withoutCredentials } from '#spec/plan/private-values';
import type { Cli, Terminal } from '../cli.ts';

/** Keeps credentials out of the error and the standard error of `run`, which quote managers and the output of failed tasks. */
export async function hidingCredentials(
  cli: Cli,
  credentials: readonly string[],
  run: (cli: Cli) => Promise<void>,
): Promise<void> {
  const err: Terminal['err'] = (text) =>
    cli.terminal.err(typeof text === 'string' ? withoutCredentials(text, credentials) : text);
  // Both objects have getters, which a copy would lose.
  const terminal = Object.create(cli.terminal, { err: { value: err } }) as Terminal;
  try {
    await run(Object.create(cli, { terminal: { value: terminal } }) as Cli);
  } catch (error) {
    throw errorWithoutCredentials(error, credentials);
  }
}
