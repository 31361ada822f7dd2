/** Builds a manager with the real disk, gRPC connections and X.509. */
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { hasCode } from '#lib';
import type { ClusterError } from '#lib';
import { GetManagerReportRequest, HistoryService, RaftJoinRequest } from '#proto';
import { RaftLeaveRequest, RaftMembershipService } from '#proto';
import { packBackup } from '#proto/backup-io';
import { callUnary } from '#proto/rpc';
import type { grpc } from '#proto/rpc';
import { isRaftError } from 'raft-ts';
import { nodeDisk } from 'raft-ts/node';
import { networkSender } from './monitoring/alerts/channels/sender-io.ts';
import { certificateEndMs, certificateSigner } from './trust/ca/certificates-io.ts';
import { isHostAnswering } from './leader/dispatcher/host-probes-io.ts';
import type { HistoryPeer } from './monitoring/history/index.ts';
import { CertificateLoop } from './ingress/certificates/certificate-loop.ts';
import { systemPort } from './ingress/certificates/system-io.ts';
import { DnsLoop } from './ingress/dns/dns-loop.ts';
import { openZone } from './ingress/dns/open-io.ts';
import type { MembershipClient } from './replication/join-group.ts';
import { etcdReplication } from './replication/etcd/index.ts';
import type { EtcdSettings } from './replication/etcd/index.ts';
import { Manager } from './manager.ts';
import type { ManagerOptions } from './manager-options.ts';
import { reportDeadlineMs } from './replication/cluster-status.ts';
import { diskUsage } from './replication/disk-usage-io.ts';
import { NodeRaftTransport } from './replication/raft/raft-transport-io.ts';
import { orchestrationLoops } from './orchestration-loops.ts';
import { storeVersion } from './store/stored-versions.ts';

/** Longer than the leader needs to dial back and to finish the previous membership change. */
const joinDeadlineMs = 20_000;
const leaveDeadlineMs = 15_000;
const historyDeadlineMs = 5_000;

type FromMachine =
  | 'disk'
  | 'diskUsage'
  | 'alertSender'
  | 'openZone'
  | 'historyPorts'
  | 'transport'
  | 'client'
  | 'signer'
  | 'packBackup'
  | 'loops'
  | 'replication'
  | 'onFailed';

export interface NodeManagerOptions extends Omit<ManagerOptions, FromMachine> {
  /** The data directory of this manager. */
  readonly directory: string;
  /** host:port -> a client with this node's certificate; called for every request. */
  readonly channelFor: (address: string) => grpc.Client;
  /** host:port -> a connection with this node's certificate for Raft messages. */
  readonly socketFor: (address: string) => Socket;
  /** Stores the state in this etcd; default: Raft among the managers. */
  readonly etcd?: EtcdSettings | undefined;
  /** Default: all loops of a leader. */
  readonly loops?: ManagerOptions['loops'];
  /** Default: exits the process with an uncaught error; after a restart it recovers from its disk. */
  readonly onFailed?: (error: ClusterError) => void;
  /** Called instead of `onFailed` if a restart does not help: a newer version has written the state, or the log is damaged. */
  readonly onUnusable?: (error: ClusterError) => void;
}

function membershipClient(channelFor: (address: string) => grpc.Client): MembershipClient {
  const { join: joinMethod, leave, getManagerReport } = RaftMembershipService;
  return {
    join: (peer, address, raftId, signal) =>
      callUnary(
        channelFor(peer),
        joinMethod,
        RaftJoinRequest.create({ address, raftId, storeVersion }),
        {
          deadlineMs: joinDeadlineMs,
          signal,
        },
      ),
    leave: (peer, force, signal) =>
      callUnary(channelFor(peer), leave, RaftLeaveRequest.create({ force }), {
        deadlineMs: leaveDeadlineMs,
        signal,
      }),
    report: (peer, signal) =>
      callUnary(channelFor(peer), getManagerReport, GetManagerReportRequest.create(), {
        deadlineMs: reportDeadlineMs,
        signal,
      }),
  };
}

function historyPeer(channel: () => grpc.Client, signal: AbortSignal): HistoryPeer {
  const { getEventSegment, listTaskOutputs, getTaskOutput, putTaskOutput } = HistoryService;
  const limits = { deadlineMs: historyDeadlineMs, signal };
  return {
    getEventSegment: (request) => callUnary(channel(), getEventSegment, request, limits),
    listTaskOutputs: (request) => callUnary(channel(), listTaskOutputs, request, limits),
    getTaskOutput: (request) => callUnary(channel(), getTaskOutput, request, limits),
    putTaskOutput: (request) => callUnary(channel(), putTaskOutput, request, limits),
  };
}

const allLoops: ManagerOptions['loops'] = (dependencies) => ({
  ...orchestrationLoops(dependencies),
  dns: () => new DnsLoop({ ...dependencies, open: openZone }),
  certificates: () => new CertificateLoop({ ...dependencies, port: systemPort }),
});

function endProcess(error: ClusterError): void {
  queueMicrotask(() => {
    throw error;
  });
}

/** Whether the state on disk is the problem, and not this process. */
function isUnusable(error: ClusterError): boolean {
  return isRaftError(error.cause, 'DATA_LOSS') || hasCode(error, 'NEWER_FORMAT');
}

export function nodeManager(options: NodeManagerOptions): Manager {
  const { directory, channelFor, etcd, clusterId, onFailed = endProcess } = options;
  const { onUnusable = onFailed } = options;
  return new Manager({
    ...options,
    disk: (name) => nodeDisk(join(directory, name)),
    historyPorts: {
      disk: nodeDisk(join(directory, 'history')),
      peer: (address, signal) => historyPeer(() => channelFor(address), signal),
    },
    transport: (addressOf) => new NodeRaftTransport({ ...options, addressOf }),
    client: membershipClient(channelFor),
    diskUsage: () => diskUsage(join(directory, 'raft')),
    alertSender: networkSender(),
    probeHost: isHostAnswering,
    openZone,
    certificateEndMs,
    signer: certificateSigner,
    packBackup,
    ...(etcd === undefined ? {} : { replication: etcdReplication(etcd, clusterId) }),
    loops: options.loops ?? allLoops,
    onFailed: (error) => (isUnusable(error) ? onUnusable : onFailed)(error),
  });
}
