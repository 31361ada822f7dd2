/** The rule for log drains. Pure. */
import type { Ms } from '#lib';
import type { LogReports } from '../../../base/agent-requests/log-reports.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { isDown } from './nodes.ts';
import { hostOf, namesText } from './verdict.ts';
import type { Verdicts } from './verdict.ts';

/** The reports of the nodes are not in the store, so they are polled. */
const pollMs: Ms = 15_000;

export type DrainReports = Pick<LogReports, 'drainOf'>;

export function judgeDrain(
  tx: ReadTransaction,
  name: string,
  reports: DrainReports,
  nowMs: Ms,
): Verdicts {
  const recheckAtMs = nowMs + pollMs;
  const all = [...tx.list('node')].map((node) => ({
    node,
    error: reports.drainOf(node.id, name)?.error,
  }));
  const live = all.filter(({ node }) => !isDown(node));
  const failing = live.filter(({ error }) => error);
  const [first] = failing;
  if (first === undefined) {
    // A new leader has no reports yet, and a node that is down has not said that it works again.
    const isUndecided =
      live.every(({ error }) => error === undefined) || all.some(({ error }) => error);
    return { 'log-drain-failing': { isUndecided, recheckAtMs } };
  }
  const condition = {
    summary: `log drain ${name} receives no logs`,
    cause: `${namesText(failing.map(({ node }) => hostOf(node)))} cannot send to it: ${first.error}`,
    remedy:
      "check the receiver; the nodes keep trying, and 'tsctl log-drain ls' shows what they have dropped",
  };
  return { 'log-drain-failing': { condition, recheckAtMs } };
}
