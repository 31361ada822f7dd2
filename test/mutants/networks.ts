/** Mutants that give agents wrong network state or misroute traffic. */
import { ava } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const content = ava('test/manager/leader/dispatcher/networks.ts');
const holds = ava('test/manager/leader/dispatcher/deferred-stops.ts');
const answers = ava('test/agent/network/dns/answers.ts');
const overlay = ava('test/agent/network/overlay/overlay.ts');
const portChecks = ava('test/agent/task/port-checks.ts');
const probes = ava('test/agent/network/doctor/reachability.ts');
const diagnosis = ava('test/manager/monitoring/insight/diagnose.ts');
const follower = ava('test/agent/network/view/network-follower.ts');

export const networkMutants: readonly Mutant[] = [
  {
    name: 'task-without-forwarding-entries',
    breaks: 'forwarding entries of a task exist before it starts',
    edits: [
      {
        file: 'agent/network/bridge/attach-script.ts',
        find: 'tasks.flatMap(({ links }) => links.map(forwardingLine));',
        replace: 'tasks.flatMap(({ links }) => links.slice(1).map(forwardingLine));',
      },
    ],
    suite: ava('test/agent/network/bridge/attach-script.ts'),
  },
  {
    name: 'flows-of-removed-tasks-are-kept',
    breaks: 'flows of removed tasks are deleted for both address families',
    edits: [
      {
        file: 'agent/network/load-balancer/load-balancer-host-io.ts',
        find: 'for (const family of families) {',
        replace: 'for (const family of families.slice(0, 1)) {',
      },
    ],
    suite: ava('test/agent/network/load-balancer/conntrack.ts'),
  },
  {
    name: 'child-processes-not-killed',
    breaks: 'a command that takes too long is killed with its child processes',
    edits: [
      {
        file: 'agent/host/shell-io.ts',
        find: "process.kill(-pid, 'SIGKILL');",
        replace: "process.kill(pid, 'SIGCONT');",
      },
    ],
    suite: ava('test/agent/host/shell.ts'),
  },
  {
    name: 'one-lost-ping-is-reported',
    breaks: 'the diagnosis does not report a path because of one lost packet',
    edits: [
      {
        file: 'agent/network/doctor/reachability.ts',
        find: 'i < tries && left.length > 0',
        replace: 'i < 1 && left.length > 0',
      },
    ],
    suite: probes,
  },
  {
    name: 'any-node-is-the-cause',
    breaks: 'the node with most failing pairs is reported as the cause',
    edits: [
      {
        file: 'manager/monitoring/insight/diagnose/fault-groups.ts',
        find: 'one[1] > best[1] ||',
        replace: 'one[1] < best[1] ||',
      },
    ],
    suite: diagnosis,
  },
  {
    name: 'packets-for-a-node-without-ipv6',
    breaks: 'IPv6 addresses of a node without IPv6 are not published',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-content.ts',
        find: "hasIpv6(node) ? own.addressV6 : ''",
        replace: "node !== undefined ? own.addressV6 : ''",
      },
    ],
    suite: content,
  },
  {
    name: 'saved-state-deletes-entries',
    breaks: 'a restarted agent deletes nothing before the managers have sent the network state',
    edits: [
      {
        file: 'agent/network/overlay/overlay.ts',
        find: 'return this.#hasManagerState || !this.#known.has(key);',
        replace: 'return this.#hasManagerState || key !== "";',
      },
    ],
    suite: overlay,
  },
  {
    name: 'running-before-ports-listen',
    breaks: 'a task with published ports is RUNNING once its server is listening',
    edits: [
      {
        file: 'agent/task/port-steps.ts',
        find: 'if (check.closed.length === 0) return',
        replace: 'if (check.closed.length >= 0) return',
      },
    ],
    suite: portChecks,
  },
  {
    name: 'pending-connections-are-dropped',
    breaks: 'pending connections are accepted before the stop signal',
    edits: [
      {
        file: 'agent/task/port-steps.ts',
        find: 'return check.waiting === 0 ?',
        replace: 'return check.waiting >= 0 ?',
      },
    ],
    suite: portChecks,
  },
  {
    name: 'stop-before-rules-are-updated',
    breaks: 'a node that was DOWN routes no traffic to its old tasks when it stops them',
    edits: [
      {
        file: 'agent/task/port-steps.ts',
        find: 'return view.mayReceiveTraffic && needsStopSignal(view)',
        replace: 'return view.mayReceiveTraffic && view.isCleaned && needsStopSignal(view)',
      },
    ],
    suite: ava('test/agent/stale-rules.ts'),
  },
  {
    name: 'task-stopped-too-early',
    breaks: 'a task is removed from names and rules on every host before it is stopped',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-feed.ts',
        find: 'return this.#stops.has(taskId) ||',
        replace: 'return',
      },
    ],
    suite: holds,
  },
  {
    name: 'stop-waits-for-an-abandoned-node',
    breaks: 'a stop does not wait for an abandoned agent',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-feed.ts',
        find: 'this.#stops.giveUp(nodeId);',
        replace: 'void 0;',
      },
    ],
    suite: holds,
  },
  {
    name: 'stop-ignores-a-restarted-agent',
    breaks:
      'no host routes traffic to a task that is being stopped, even if its agent is disconnected for a moment',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-feed.ts',
        find: 'this.#away.add(nodeId);',
        replace: 'this.#stops.giveUp(nodeId);',
      },
    ],
    suite: holds,
  },
  {
    name: 'missed-changes-treated-as-applied',
    breaks: 'a stop waits for a reconnected agent until it has applied the missed changes',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-feed.ts',
        find: 'this.#stops.reconnected(nodeId, follower.sequence);',
        replace: 'this.#stops.giveUp(nodeId);',
      },
    ],
    suite: holds,
  },
  {
    name: 'network-sent-after-leaving',
    breaks: 'a node receives only its own networks',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-feed.ts',
        find: 'if (!hasJoined && follower.known.has(id)) {',
        replace: 'if (!hasJoined && follower.known.has(`${id}/`)) {',
      },
    ],
    suite: content,
  },
  {
    name: 'traffic-to-tasks-of-a-down-node',
    breaks: 'no traffic is routed to a task whose node is down',
    edits: [
      {
        file: 'manager/leader/dispatcher/network-content.ts',
        find: 'node.status?.state !== NodeState.DOWN',
        replace: 'node.status?.state !== NodeState.DISCONNECTED',
      },
    ],
    suite: content,
  },
  {
    name: 'networks-are-acknowledged-too-early',
    breaks: 'an agent acknowledges network state only when it is fully applied',
    edits: [
      {
        file: 'agent/network/view/network-follower.ts',
        find: 'if (generation !== this.#generation || outcomes.includes(false)) return;',
        replace: 'if (outcomes.includes(false)) return;',
      },
    ],
    suite: follower,
  },
  {
    name: 'dns-records-of-stopped-tasks',
    breaks: 'an address is in no DNS answer once its task has stopped serving',
    edits: [
      {
        file: 'agent/network/dns/name-table.ts',
        find: 'if (task.isServing) records.push',
        replace: 'if (task.isServing || task.slot > 0) records.push',
      },
    ],
    suite: answers,
  },
  {
    name: 'stale-udp-flows-are-kept',
    breaks: 'a UDP flow that began before there was a task is routed to the first one',
    edits: [
      {
        file: 'agent/network/load-balancer/load-balancer-rules.ts',
        find: "if (kind !== 'vip') this.#noteNewUdpPort(key);",
        replace: "if (kind === 'vip') this.#noteNewUdpPort(key);",
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer.ts'),
  },
  {
    name: 'connections-of-two-nodes-merged',
    breaks: 'connections forwarded by two nodes are distinguished',
    edits: [
      {
        file: 'agent/network/load-balancer/load-balancer-rules.ts',
        find: "this.contents.set('origin_zones', mac, zone);",
        replace: '',
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer-rules.ts'),
  },
  {
    name: 'closed-connections-are-deleted',
    breaks: 'closed connections, whose ports may be reused, are not deleted',
    edits: [
      {
        file: 'agent/network/load-balancer/conntrack.ts',
        find: "new Set(['LAST_ACK', 'TIME_WAIT', 'CLOSE'])",
        replace: "new Set(['LAST_ACK', 'CLOSE'])",
      },
    ],
    suite: ava('test/agent/network/load-balancer/conntrack.ts'),
  },
  {
    name: 'connections-are-deleted-at-once',
    breaks: 'connections of a removed task are kept for a moment',
    edits: [
      {
        file: 'agent/network/load-balancer/load-balancer.ts',
        find: 'clock.after(drainMs, ',
        replace: 'clock.after(0 * drainMs, ',
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer.ts'),
  },
  {
    name: 'connections-of-a-new-owner-deleted',
    breaks: 'connections to an address that is in use again are kept',
    edits: [
      {
        file: 'agent/network/load-balancer/load-balancer.ts',
        find: 'this.#rules.releasedAddresses.isUnassigned(batch, address);',
        replace: 'this.#rules.releasedAddresses.isUnassigned(batch, address) || true;',
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer.ts'),
  },
  {
    name: 'repeated-release-ignored',
    breaks: 'connections get the full period after every release of an address',
    edits: [
      {
        file: 'agent/network/load-balancer/released-addresses.ts',
        find: 'return this.#last.get(address) === batch;',
        replace: 'return this.#last.has(address) && batch.includes(address);',
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer.ts'),
  },
  {
    name: 'traffic-to-addresses-being-cleaned',
    breaks: 'no traffic is routed to an address while its connections are being deleted',
    edits: [
      {
        file: 'agent/network/load-balancer/load-balancer.ts',
        find: "await this.#deleteFlows(drainedBatch, 'connections');",
        replace: "void this.#deleteFlows(drainedBatch, 'connections');",
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer.ts'),
  },
  {
    name: 'backends-are-deleted-too-early',
    breaks: 'a packet that is balanced during a change finds a backend',
    edits: [
      {
        file: 'agent/network/load-balancer/table-contents.ts',
        find: 'now === undefined && innerMaps.has(map);',
        replace: 'now === undefined && innerMaps.has(`${map}/`);',
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer-rules.ts'),
  },
  {
    name: 'chains-are-added-with-their-references',
    breaks: 'a packet that reaches a new chain finds its rules',
    edits: [
      {
        file: 'agent/network/load-balancer/table-contents.ts',
        find: `      this.#missing().map(partText),
      elementLines(real.filter((change) => !isLate(change))),`,
        replace: `      [
        ...this.#missing().map(partText),
        ...elementLines(real.filter((change) => !isLate(change))),
      ],`,
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer-rules.ts'),
  },
  {
    name: 'an-interrupted-listing-is-accepted',
    breaks: 'entries missing from an interrupted listing are not treated as deleted',
    edits: [
      {
        file: 'agent/network/overlay/read-back.ts',
        find: "*'Dump was interrupted'*) ;; *) break ;;",
        replace: "*'Dump was interrupted'*) out='[]'; break ;; *) break ;;",
      },
    ],
    suite: ava('test/agent/network/overlay/read-back.ts'),
  },
  {
    name: 'traffic-without-links',
    breaks: 'traffic is routed to new tasks once their links are ready',
    edits: [
      {
        file: 'agent/network/load-balancer/load-balancer.ts',
        find: '      await this.#pathsReady;\n',
        replace: '',
      },
    ],
    suite: ava('test/agent/network/load-balancer/load-balancer.ts'),
  },
];
