import type { NetworkReport, PacketTraces, WorkDiagnoseNetworks, WorkTracePackets } from '#proto';

/** Port for diagnosing the host's networks. Real: `NetworkDoctor`. */
export interface NetworkDiagnostics {
  diagnose(request: WorkDiagnoseNetworks, signal: AbortSignal): Promise<NetworkReport>;
  /** Exchanges test packets with other nodes, which do the same at the same time. */
  tracePackets(request: WorkTracePackets, signal: AbortSignal): Promise<PacketTraces>;
}
