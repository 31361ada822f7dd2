/** Mutants of the log in etcd (docs/internals/decisions/0005-log-in-etcd.md). */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const lostAnswers = ava('test/manager/replication/etcd/lost-answers.ts');
const values = ava('test/manager/replication/etcd/values.ts');
const lease = ava('test/manager/replication/etcd/lease.ts');
const damage = ava('test/manager/replication/etcd/damage.ts');
const writer = 'manager/replication/etcd/log-writer.ts';

export const etcdMutants: readonly Mutant[] = [
  {
    name: 'etcd-leader-not-compared',
    breaks: 'a replaced leader cannot write',
    edits: [
      {
        file: writer,
        find: "{ key: keys.leader, target: 'created', revision: term },\n",
        replace: '',
      },
    ],
    suite: lostAnswers,
  },
  {
    name: 'etcd-head-not-compared',
    breaks: 'a retried entry is in the log only once',
    edits: [
      {
        file: writer,
        find: "{ key: keys.head, target: 'modified', revision: head.modRevision },\n",
        replace: '',
      },
    ],
    suite: lostAnswers,
  },
  {
    name: 'etcd-lost-response-is-a-refusal',
    breaks: 'an entry that was written is reported as committed',
    edits: [
      {
        file: writer,
        find: "known.proposal === id ? 'committed' : 'not-leader'",
        replace: "'not-leader'",
      },
    ],
    suite: values,
  },
  {
    name: 'etcd-lease-counted-from-the-response',
    breaks: 'a leader steps down before its lease can have expired',
    edits: [
      {
        file: 'manager/replication/etcd/lease-keeper.ts',
        find: 'this.#extend(askedAt + ttlMs);',
        replace: 'this.#extend(clock.monotonic() + ttlMs);',
      },
    ],
    suite: lease,
  },
  {
    name: 'etcd-checksum-not-verified',
    breaks: 'damaged data is refused',
    edits: [
      {
        file: 'manager/replication/etcd/values.ts',
        find: 'if (view.getUint32(1) !== checksumOf(version, bytes.subarray(5)))',
        replace: 'if (view.getUint32(1) === -1)',
      },
    ],
    suite: values,
  },
  {
    name: 'etcd-stale-read-accepted',
    breaks: 'an older read never replaces newer state',
    edits: [
      {
        file: 'manager/replication/etcd/live-view.ts',
        find: 'if (revision < this.#seenRevision) return;',
        replace: '',
      },
    ],
    suite: values,
  },
  {
    name: 'etcd-missing-entries-not-detected',
    breaks: 'a log with a missing end is refused',
    edits: [
      {
        file: 'manager/replication/etcd/log-follower.ts',
        find: 'if (this.#appliedVersion < head.version) throw holeInLog(this.#appliedVersion + 1);',
        replace: '',
      },
    ],
    suite: damage,
  },
];
