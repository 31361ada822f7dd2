/** Mutants that let one stack have another's requests, or that lose requests. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

export const routeMutants: readonly Mutant[] = [
  {
    name: 'names-of-hidden-stacks-are-free',
    breaks: 'a name belongs to one stack, also if the caller cannot see that stack',
    edits: [
      {
        file: 'manager/ingress/route-conflicts.ts',
        find: 'const tx = unscoped(scoped);',
        replace: 'const tx = scoped;',
      },
    ],
    suite: ava('test/manager/ingress/routes.ts'),
  },
  {
    name: 'first-drained-proxy-releases-the-stop',
    breaks: 'a task is stopped only after all proxies have finished its requests',
    edits: [
      {
        file: 'manager/leader/dispatcher/request-drains.ts',
        find: ' === true && waitingFor.size === 0',
        replace: ' === true',
      },
    ],
    suite: ava('test/manager/leader/dispatcher/routes.ts'),
  },
  {
    name: 'requests-before-links',
    breaks: 'a task gets requests only when its link is ready',
    edits: [
      {
        file: 'agent/network/view/route-follower.ts',
        find: 'this.#unlinked.has(key) ? { ...one, isServing: false } : one',
        replace: 'one',
      },
    ],
    suite: ava('test/agent/network/view/route-follower.ts'),
  },
];
