/** An at-most-one slot never has two running tasks: checked whenever a container starts on any host. */
import type { Random } from '#lib';
import { StartOrder } from '#proto';
import type { SimHost } from './cluster-host.ts';

const slotOf = (labels: Readonly<Record<string, string>>): string =>
  `${labels['tessera.service.id']}/${labels['tessera.task.slot']}`;

export const someSlotSettings = (isReplicated: boolean, random: Random) => ({
  isAtMostOne: random.below(2) === 0 && isReplicated,
  startOrder: random.below(4) === 0 && isReplicated ? StartOrder.ORDERED : StartOrder.PARALLEL,
});

/** Reports through `fail`, because an exception would only make the agent retry. */
export function watchSlots(hosts: readonly SimHost[], fail: (what: string) => void): void {
  for (const host of hosts) {
    const { runtime } = host;
    const { behaviourOf } = runtime;
    runtime.behaviourOf = (plan) => {
      const task = host.agent?.tasks().find((view) => view.task.id === plan.taskId)?.task;
      const isStarting = runtime
        .peek()
        .some(({ id, phase }) => id === plan.id && phase === 'created');
      if (isStarting && task?.spec?.isAtMostOne === true)
        for (const other of hosts)
          for (const { id, phase, labels } of other.runtime.peek())
            if (phase === 'running' && id !== plan.id && slotOf(labels) === slotOf(plan.labels))
              fail(`${host.id} starts ${plan.id} while ${other.id} runs ${id} of the same slot`);
      return behaviourOf(plan);
    };
  }
}
