/**
 * Runs docker's credential helpers, the programs `docker-credential-NAME`. They read the registry from standard input and
 * write the credentials to standard output. Credentials are never passed as arguments or included in errors.
 */
import { spawnSync } from 'node:child_process';
import { ClusterError } from '#lib';
import * as v from 'valibot';
import type { Credentials, CredentialSource } from './docker-config.ts';

type Helper = Extract<CredentialSource, { kind: 'helper' }>;
type Env = Readonly<Record<string, string | undefined>>;

/** Some helpers prompt the user or contact a server. */
const deadlineMs = 30_000;
const answerBytesMax = 1 << 20;
const answerSchema = v.object({ Username: v.string(), Secret: v.string() });
/** The user name that marks a secret as an identity token. */
const tokenUser = '<token>';

function parse(text: string): v.InferOutput<typeof answerSchema> | undefined {
  try {
    const result = v.safeParse(answerSchema, JSON.parse(text));
    return result.success ? result.output : undefined;
  } catch {
    return undefined;
  }
}

/** The last line that the helper printed, except for lines that may contain credentials. */
function lastSafeLine(stdout: string, stderr: string): string {
  const lines = `${stderr}\n${stdout}`.split('\n').map((line) => line.trim());
  const text = lines.findLast((line) => line !== '' && !/[{}"]/.test(line)) ?? '';
  return text.slice(0, 200).replaceAll(/\p{Cc}/gu, ' ');
}

/** undefined if the helper has no credentials for this registry. FAILED_PRECONDITION if it fails. */
export function askHelper(
  { name, serverUrl, field }: Helper,
  configPath: string,
  env: Env,
): Credentials | undefined {
  const program = `docker-credential-${name}`;
  const failed = (why: string, cause?: unknown): ClusterError =>
    new ClusterError(
      'FAILED_PRECONDITION',
      `no credentials for ${serverUrl}: ${program} (${field} in ${configPath}) ${why}`,
      { cause },
    );
  if (!/^[\w.-]+$/.test(name)) throw failed('is not the name of a credential helper');
  const done = spawnSync(program, ['get'], {
    input: serverUrl,
    env: { ...env },
    encoding: 'utf8',
    timeout: deadlineMs,
    killSignal: 'SIGKILL',
    maxBuffer: answerBytesMax,
  });
  const { code } = (done.error ?? {}) as NodeJS.ErrnoException;
  if (code === 'ENOENT') throw failed('is not installed');
  if (code === 'ETIMEDOUT') throw failed(`timed out after ${deadlineMs / 1_000} s`);
  if (code !== undefined) throw failed(`cannot be run: ${code}`);
  if (done.status !== 0) {
    const words = lastSafeLine(done.stdout, done.stderr);
    if (/credentials not found/i.test(done.stdout)) return undefined;
    throw failed(`failed: ${words || `exit status ${done.status ?? done.signal}`}`);
  }
  const answer = parse(done.stdout);
  if (answer === undefined) throw failed('returned no user name and secret');
  if (answer.Secret === '') return undefined;
  return answer.Username === tokenUser
    ? { username: '', password: '', identityToken: answer.Secret }
    : { username: answer.Username, password: answer.Secret, identityToken: '' };
}
