/**
 * Checks ports from a task's network namespace. A shell stays in it between checks, so that each costs one small
 * process; bash connects without further tools.
 */
import { ClusterError, hasCode } from '#lib';
import { missingTool } from '../host/problems/tools.ts';
import { Shell } from '../host/shell-io.ts';
import { checkGrpc } from './grpc-probe-io.ts';
import { connectLines } from './network-probe-script.ts';
import type { OpenNetworkProbe } from './probes.ts';

/** Arguments: port, the task's address, path (empty = only connect). Prints why a check failed. */
const script = String.raw`${connectLines}
[ -n "$3" ] || exit 0
printf 'GET %s HTTP/1.1\r\nHost: localhost:%s\r\nUser-Agent: tessera\r\nAccept: */*\r\nConnection: close\r\n\r\n' "$3" "$1" >&3
IFS= read -r -n 200 -u 3 status
[[ $status =~ ^HTTP/1\.[01]\ [23][0-9][0-9] ]] && exit 0
[ -n "$status" ] || status='no answer'
echo "$status"
for ((i = 0; i < 100; i++)); do
  IFS= read -r -t 1 -n 1000 -u 3 line || exit 1
  case $line in '' | $'\r') break ;; esac
done
IFS= read -r -t 1 -N 1000 -u 3 body
printf '%s' "$body"
exit 1
`;

export const openNetworkProbe: OpenNetworkProbe = (namespacePath, address) => {
  const enter = namespacePath === '' ? [] : ['nsenter', `--net=${namespacePath}`];
  const shell = new Shell(enter);
  const closing = new AbortController();
  return {
    async check(test, timeoutMs) {
      if (test.kind === 'grpc')
        return await checkGrpc({ ...test, enter, address }, timeoutMs, closing.signal);
      const path = test.kind === 'http' ? test.path : '';
      const argv = ['bash', '-c', script, 'check', `${test.port}`, address, path];
      try {
        const { exitCode, stdout } = await shell.run(argv, { deadlineMs: timeoutMs });
        if (exitCode === 127) return missingTool('bash').message;
        return exitCode === 0 ? undefined : readable(stdout);
      } catch (error) {
        if (!hasCode(error, 'DEADLINE_EXCEEDED')) throw error;
        return `no result after ${timeoutMs / 1_000} s`;
      }
    },
    close: () => {
      closing.abort(new ClusterError('CANCELLED', 'the check was cancelled'));
      shell.close();
    },
  };
};

/** Strips HTML tags, carriage returns and the chunk size lines of chunked encoding. */
const readable = (text: string): string =>
  text.replaceAll(/^[0-9a-f]{1,8}\r\n/gm, '').replaceAll(/<[^<>]*>|\r/g, '');
