/** ssh:// addresses: the arguments for the system's `ssh`, and what its failures mean. */
import { ClusterError } from '#lib';
import { notReached } from './reconnect.ts';

/** What `tsctl dial-stdio` prints when it has opened the socket. Everything after it comes from the daemon. */
export const dialGreeting = 'tessera-dial-stdio 1\n';

/** The exit code with which the shell that starts `ssh` reports that there is none. */
export const noSshExitCode = 254;

/** No part begins with a dash or contains a character that means something to a shell. */
export interface SshAddress {
  readonly user: string | undefined;
  /** A name, an alias of the ssh configuration, or an IP address without brackets. */
  readonly host: string;
  readonly port: string | undefined;
  /** The daemon's socket on that host, if it is not the default one. */
  readonly socket: string | undefined;
}

export const isSsh = (host: string): boolean => host.startsWith('ssh://');

/** ssh itself puts the user and the host into shell commands, such as a `ProxyCommand`. */
const syntax =
  /^ssh:\/\/(?:(?<user>\w[\w.@+-]*)@)?(?:(?<name>\w[\w.+-]*)|\[(?<ip>[\da-fA-F:.]+)\])(?::(?<port>[1-9]\d{0,4}))?(?:\/|(?<socket>\/[\w./-]+))?$/;
const addressLengthMax = 1_000;

/** INVALID_ARGUMENT unless `text` is `ssh://[USER@]HOST[:PORT][/SOCKET]`. `source` names its origin in errors. */
export function parseSshAddress(source: string, text: string): SshAddress {
  const parts = text.length <= addressLengthMax ? syntax.exec(text)?.groups : undefined;
  const host = parts?.['name'] ?? parts?.['ip'];
  if (parts !== undefined && host !== undefined && Number(parts['port'] ?? 22) <= 65_535)
    return { user: parts['user'], host, port: parts['port'], socket: parts['socket'] };
  throw new ClusterError(
    'INVALID_ARGUMENT',
    /^ssh:\/\/[^:]*:.*@/s.test(text)
      ? `${source} must not contain a password: use ssh://USER@HOST, and a key or the prompt of ssh`
      : `${source} '${text.slice(0, 200)}' is not a valid SSH address: use ssh://[USER@]HOST[:PORT], ` +
          'and put other settings into ~/.ssh/config',
  );
}

/** As with scp, settings for interactive logins are switched off. All others come from the user's configuration. */
const fixedOptions = [
  'ClearAllForwardings=yes',
  'ConnectTimeout=30',
  'ForwardAgent=no',
  'ForwardX11=no',
  'PermitLocalCommand=no',
  'RemoteCommand=none',
];

/** `remote`: the command to run on the host. Its words reach a shell unquoted. */
export function sshArguments(
  { user, host, port, socket }: SshAddress,
  mayPrompt: boolean,
  remote: readonly string[] = ['tsctl', 'dial-stdio', ...(socket === undefined ? [] : [socket])],
): readonly string[] {
  const options = mayPrompt ? fixedOptions : [...fixedOptions, 'BatchMode=yes'];
  return [
    '-T',
    ...options.flatMap((option) => ['-o', option]),
    ...(user === undefined ? [] : ['-l', user]),
    ...(port === undefined ? [] : ['-p', port]),
    ...['--', host, ...remote],
  ];
}

/** How `ssh` ended without a greeting. */
export interface SshOutcome {
  /** `late`: it was stopped at the deadline. `flooded`: it was stopped because it printed too much. */
  readonly end: number | 'late' | 'flooded';
  readonly output: string;
  readonly errors: string;
}

function lastLine(text: string): string {
  const line = text.split(/[\r\n]/).findLast((one) => one.trim() !== '') ?? '';
  return line.trim().slice(0, 300);
}

/**
 * `daemon` names it in the message. Only failures that may end by themselves are UNAVAILABLE, so that a refused login is not
 * repeated.
 */
export function sshFailure(
  daemon: string,
  { user, host, port }: SshAddress,
  { end, output, errors }: SshOutcome,
): ClusterError {
  const login = `'ssh ${port === undefined ? '' : `-p ${port} `}${user === undefined ? '' : `${user}@`}${host}'`;
  const said = lastLine(errors);
  const lasting = (text: string): ClusterError =>
    new ClusterError('FAILED_PRECONDITION', `cannot reach ${daemon}: ${text}`);
  const passing = (text: string): ClusterError =>
    new ClusterError('UNAVAILABLE', `cannot reach ${daemon}: ${text}`, { details: notReached });
  if (end === noSshExitCode)
    return lasting("the program 'ssh' is not installed on this machine: install an OpenSSH client");
  if (end === 255) {
    if (errors.includes('IDENTIFICATION HAS CHANGED'))
      return lasting(
        `the host key of ${host} has changed: ask its administrator why before you replace the key; ${login} shows the details`,
      );
    if (errors.includes('Host key verification failed'))
      return lasting(
        `the host key of ${host} is not known: run ${login} once and check the fingerprint, or add the key to ~/.ssh/known_hosts`,
      );
    if (/Permission denied \(|Too many authentication failures/.test(errors))
      return lasting(
        `the SSH login was refused (${said}): check the user and the key with ${login}`,
      );
    return passing(`${said || 'ssh failed'}: check that ${login} works`);
  }
  if (end === 127 || /tsctl: (?:command )?not found|command not found: tsctl/i.test(errors))
    return lasting(
      `tsctl was not found on ${host}: install Tessera there, with tsctl on the PATH of non-interactive logins`,
    );
  if (errors.includes("'dial-stdio' is not a tsctl command"))
    return lasting(`tsctl on ${host} is too old for ssh://: upgrade Tessera there`);
  if (/^tsctl: .*permission denied/m.test(errors))
    return lasting(
      `the user may not use the socket: run 'usermod -aG tessera ${user ?? 'USER'}' as root on ${host}`,
    );
  if (said.startsWith('tsctl: ')) return passing(`on ${host}: ${said.slice('tsctl: '.length)}`);
  if (end === 'late' && output === '') return passing(`timed out: check that ${login} works`);
  const printed = (end === 'flooded' ? '' : lastLine(output)) || said;
  return lasting(
    `the login on ${host} ${end === 'flooded' ? 'prints too much' : 'did not start tsctl'}${printed === '' ? '' : ` (it printed '${printed}')`}: ` +
      "make the user's shell and its startup files run commands quietly when there is no terminal",
  );
}
