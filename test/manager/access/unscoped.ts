/** Who may read past a caller's view of the store. A new entry needs a reason why its result hides what the view hides. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';

const readers: Readonly<Record<string, readonly string[]>> = {
  'they decide what the caller may see or do, and filter the result': [
    'access/confinement/backup-commands',
    'access/roles/scoped-calls',
    'api/alerts',
    'api/events',
    'api/services/log-scope',
    'monitoring/alerts/list-alerts',
  ],
  'a change must not conflict with hidden objects; errors do not name these': [
    'ingress/proxy-ports',
    'ingress/route-conflicts',
    'workloads/secrets/file-users',
    'workloads/secrets/write-file',
    'workloads/services/service-networks',
    'workloads/services/service-routes',
    'workloads/stacks/clean-stack',
    'workloads/stacks/clone/clone-namespace',
    'workloads/stacks/clone/clone-stack',
    'workloads/stacks/namespaces',
  ],
  'hidden objects take up room on nodes; the result only counts them': [
    'api/placement/simulate',
    'base/objects/cluster-snapshot',
    'monitoring/insight/plan/plan-changes',
    'volumes/place-clones',
    'volumes/require-copies',
    'volumes/served-volumes',
    'workloads/stacks/stack-disks',
  ],
  'they show a status of objects that belong to no stack, such as addresses and issuers': [
    'api/certificates',
    'api/networks/addresses',
    'api/networks/diagnose-networks',
    'api/networks/dns-zones',
    'ingress/certificates/retry',
    'ingress/certificates/status',
    'monitoring/insight/route-status',
  ],
  'they use redacted values, and do not return them': [
    'api/stacks/plan-changes',
    'volumes/object-store',
    'volumes/restic-repositories',
    'workloads/services/task-summaries',
  ],
};

const manager = join(import.meta.dirname, '../../../manager');
const filesWith = (pattern: RegExp): readonly string[] =>
  globSync('**/*.ts', { cwd: manager })
    .filter((file) => pattern.test(readFileSync(join(manager, file), 'utf8')))
    .map((file) => file.replace(/\.ts$/, ''))
    .toSorted();

test("only the listed files read objects that are hidden from a call's caller", (t) => {
  t.deepEqual(filesWith(/\/unscoped\.ts'/), Object.values(readers).flat().toSorted());
  t.deepEqual(filesWith(/\[wholeState\]/), [
    'access/roles/scoped-store',
    'store/types',
    'store/unscoped',
  ]);
});
