import { ClusterError, durationText } from '#lib';
import type { Ms } from '#lib';
import { dataPathPortDefault, WorkDiagnoseNetworks } from '#proto';
import type { DiagnoseNetworksRequest, WorkTracePackets } from '#proto';
import {
  absentHosts,
  diagnose,
  managerPorts,
  followUpTraces,
} from '../../monitoring/insight/diagnose/index.ts';
import { udpExchange, withTracedRules } from '../../monitoring/insight/diagnose/index.ts';
import { addressProblems } from '../../ingress/addresses/index.ts';
import { untilConnected } from '../../base/agent-requests/index.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { requestReport, requestTraces, withTraces } from './node-reports.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { findNetwork, findNode } from '../../base/objects/refs.ts';
import { unscoped } from '../../store/unscoped.ts';

const timeoutDefaultMs: Ms = 30_000;
const timeoutMaxMs: Ms = 300_000;
const refsMax = 10_000;

/** Collects network reports from all nodes in parallel and returns the problems found. */
export function diagnoseHandlers(
  options: ControlOptions,
): Pick<ControlHandlers, 'diagnoseNetworks'> {
  const { store } = options;
  return {
    async diagnoseNetworks(request: DiagnoseNetworksRequest, { signal }) {
      const { networkRefs, nodeRefs } = request;
      if (networkRefs.length > refsMax || nodeRefs.length > refsMax)
        throw new ClusterError(
          'INVALID_ARGUMENT',
          `too many networks or nodes: use at most ${refsMax}`,
        );
      const timeoutMs = request.timeoutMs || timeoutDefaultMs;
      if (timeoutMs > timeoutMaxMs)
        throw new ClusterError(
          'INVALID_ARGUMENT',
          `--timeout ${durationText(timeoutMs)} is too long: use at most ${durationText(timeoutMaxMs)}`,
        );
      await store.readBarrier(signal);
      const snapshot = store.view((tx) => snapshotOf(tx, networkRefs, nodeRefs));
      await untilConnected(options.work, options.clock, snapshot.nodes);
      const answers = await Promise.all(
        snapshot.nodes.map(async (node) => {
          const nodePorts = snapshot.isWhole ? [...managerPorts(snapshot.all, node.id)] : [];
          const work = { ...snapshot.work, nodePorts };
          const packets = snapshot.packets.get(node.id);
          const [answer, traced] = await Promise.all([
            requestReport(options, node, work, timeoutMs, signal),
            packets === undefined ? [] : requestTraces(options, node, packets, timeoutMs, signal),
          ]);
          return withTraces(answer, traced);
        }),
      );
      const followUps = followUpTraces(answers, snapshot.all);
      const traced = await Promise.all(
        snapshot.nodes.map(async (node) => {
          const packets = followUps.get(node.id);
          const found =
            packets === undefined
              ? []
              : await requestTraces(options, node, packets, timeoutMs, signal);
          return [node.id, found] as const;
        }),
      );
      const reported = new Map(
        snapshot.nodes.map(({ id, description }) => [id, description?.problems ?? []]),
      );
      const found = diagnose(withTracedRules(answers, new Map(traced)), snapshot.names, reported);
      const isWhole = networkRefs.length + nodeRefs.length === 0;
      const ofAddresses = isWhole ? store.view((tx) => addressProblems(unscoped(tx))) : [];
      return { ...found, problems: [...found.problems, ...ofAddresses] };
    },
  };
}

function snapshotOf(
  tx: ReadTransaction,
  networkRefs: readonly string[],
  nodeRefs: readonly string[],
) {
  const all = [...tx.list('node')];
  const named = nodeRefs.map((ref) => findNode(tx, ref));
  const nodes =
    nodeRefs.length === 0 ? all : [...new Map(named.map((one) => [one.id, one])).values()];
  const chosen = networkRefs.map((ref) => findNetwork(tx, ref));
  const networks = [...tx.list('network')];
  // Ports are checked only when all networks are.
  const isWhole = chosen.length === 0;
  const [cluster] = [...tx.list('cluster')];
  return {
    all,
    nodes,
    isWhole,
    packets: isWhole
      ? udpExchange(
          nodes,
          {
            dataPathPort: cluster?.spec?.networks?.dataPathPort || dataPathPortDefault,
            hasEncrypted: networks.some(({ spec }) => spec?.isEncrypted === true),
          },
          [...tx.list('volume')],
        )
      : new Map<string, WorkTracePackets>(),
    work: WorkDiagnoseNetworks.create({
      networkIds: [...new Set(chosen.map(({ id }) => id))],
      absent: [...absentHosts(tx, chosen.length === 0 ? networks : chosen)],
    }),
    names: {
      nodes: new Map(all.map(({ id, description }) => [id, description?.hostname ?? ''])),
      networks: new Map(networks.map(({ id, spec }) => [id, spec?.name ?? ''])),
    },
  };
}
