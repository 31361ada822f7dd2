import { ClusterError } from '#lib';
import type { ExecProcess } from '#proto';
import type { OciSpec } from '../oci/oci-types.ts';
import { resolveUser, withHome } from '../oci/user.ts';
import type { UserFiles } from '../oci/user.ts';

type ProcessSpec = OciSpec['process'];

const nameOf = (entry: string): string => entry.split('=', 1)[0] ?? '';

/** The spec of an exec process: the main process's spec with the requested changes. Pure. */
export function processFor(
  first: ProcessSpec,
  request: ExecProcess,
  files: UserFiles,
): ProcessSpec & { readonly consoleSize?: { readonly width: number; readonly height: number } } {
  const { args, env: added, workingDirectory, user, terminal } = request;
  if (args.length === 0) throw new ClusterError('INVALID_ARGUMENT', 'no command specified');
  if (workingDirectory !== '' && !workingDirectory.startsWith('/'))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `working directory '${workingDirectory}' is not an absolute path`,
    );
  const defaults = terminal === undefined ? [] : ['TERM=xterm'];
  // The last value of a name takes precedence. For another user, the OCI runtime sets HOME.
  const inherited = user === '' ? first.env : first.env.filter((one) => nameOf(one) !== 'HOME');
  const env = new Map([...defaults, ...inherited, ...added].map((one) => [nameOf(one), one]));
  const own = user === '' ? first.user : resolveUser(user, [], files);
  const { bounding } = first.capabilities;
  const granted = user === '' ? first.capabilities.effective : own.uid === 0 ? bounding : [];
  return {
    ...first,
    args,
    env:
      user === '' || own.uid === 0
        ? [...env.values()]
        : withHome([...env.values()], own.uid, files),
    cwd: workingDirectory === '' ? first.cwd : workingDirectory,
    user: own,
    capabilities: { bounding, effective: granted, permitted: granted },
    terminal: terminal !== undefined,
    ...(terminal === undefined
      ? {}
      : { consoleSize: { width: terminal.columns, height: terminal.rows } }),
  };
}
