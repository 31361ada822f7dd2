/** Reports what the managers have made of a new `--gateway-port`. */
import type { Connection } from '#client/connection';
import { sleep } from '#lib';
import type { Ms } from '#lib';
import { ControlService, ManagerState, gatewayProblemOf } from '#proto';
import type { ManagerReport } from '#proto';
import type { Cli } from '../cli.ts';

const waitMs: Ms = 5_000;
const pollMs: Ms = 100;

/** Prints the URL of each manager. The exit code is 1 if one that is reachable does not listen. */
export async function reportGateways(
  cli: Cli,
  connection: Connection,
  port: number,
): Promise<void> {
  const isReachable = ({ state }: ManagerReport): boolean => state !== ManagerState.UNREACHABLE;
  const problemOf = (report: ManagerReport): string | undefined => {
    const problem = gatewayProblemOf(report);
    return problem?.port === port ? problem.text : undefined;
  };
  const isPending = (one: ManagerReport): boolean =>
    isReachable(one) && one.gatewayPort !== port && problemOf(one) === undefined;
  const endMs = cli.clock.monotonic() + waitMs;
  let { managers } = await connection.call(ControlService.getClusterStatus);
  while (managers.some(isPending) && cli.clock.monotonic() < endMs) {
    await sleep(cli.clock, pollMs);
    ({ managers } = await connection.call(ControlService.getClusterStatus));
  }
  for (const one of managers) {
    const name = one.hostname || one.nodeId;
    if (one.gatewayPort === port)
      cli.terminal.out(`${name}: https://${one.address.replace(/\d+$/, String(port))}/api/v1/\n`);
    else if (!isReachable(one))
      cli.terminal.err(`warning: ${name} does not answer: it opens the port when it is back\n`);
    else {
      const problem = problemOf(one) ?? `gateway port ${port} is not open yet`;
      cli.terminal.err(`error: ${name}: ${problem}: it keeps trying, see 'tsctl cluster status'\n`);
      cli.setExitCode(1);
    }
  }
}
