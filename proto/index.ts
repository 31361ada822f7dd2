/**
 * All messages, enums and services of Tessera's API, generated from tessera/v1/*.proto
 * (`npm run proto`). Messages are plain readonly objects; unset message fields are `undefined`,
 * everything else has its default.
 */
export {
  clusterPorts,
  dataPathPortDefault,
  managerPortDefault,
  portText,
  volumePort,
  volumeTunnelPort,
  wireGuardPorts,
} from './cluster-ports.ts';
export type { FieldInfo, MessageCodec, Method } from './codec.ts';
export { formatInvitation, formatToken, parseInvitation, parseToken } from './credential-text.ts';
export { audienceOf, formatLoginAddress, jobClaims, parseLoginAddress } from './credential-text.ts';
export { formatLoginCode, tokenOfLoginCode } from './credential-text.ts';
export type { CredentialText, LoginAddress } from './credential-text.ts';
export { isRevocable } from './handlers.ts';
export type { CallContext, Caller, Handlers } from './handlers.ts';
export * from './gen/tessera.ts';
export {
  FrameReader,
  frameBytesMax,
  frameOf,
  raftLinkProtocol,
  sessionProtocol,
  streamProtocol,
  taskSocketProtocol,
} from './frames.ts';
export { dockerSocketPath, dockerSocketText, dockerSocketsOf } from './docker-socket.ts';
export { isDockerSocketPath, isHostSocket } from './docker-socket.ts';
export { compileLogFilter, hasLogFilter } from './log-filter.ts';
export type { LineTest } from './log-filter.ts';
export type { NodeStream } from './node-stream.ts';
export { ReceiveWindow, SendWindow, windowBytes } from './window.ts';
export {
  clusterMountsOf,
  diskOf,
  hasSnapshots,
  hasVolumePerSlot,
  heldCopy,
  isMissing,
  isPresent,
  isServed,
  hasTwoCopies,
  mayHaveData,
  maySecondaryBeNewer,
  mirrorCopy,
  neededDisk,
  wantsTwoCopies,
  standbyCopy,
} from './cluster-volumes.ts';
export type { NeededDisk } from './cluster-volumes.ts';
export { compactTime, isUserSnapshot, parseSnapshotId, snapshotId } from './snapshots.ts';
export {
  deploymentSnapshotsKept,
  snapshotNamePattern,
  snapshotsOf,
  timedSnapshotId,
} from './snapshots.ts';
export type { Snapshot, SnapshotKind } from './snapshots.ts';
export { mountText, mountsLocalVolume, writtenMountsOf } from './written-mounts.ts';
export { needsAnotherPass } from './volume-passes.ts';
export { composeServiceOf, mainContainer } from './main-container.ts';
export { filesOf, hasContentMounts, isContent, payloadVariablesOf } from './file-paths.ts';
export type { UsedPayload } from './file-paths.ts';
export { allocatableOf, reservationsOf, resourcesOf } from './container-resources.ts';
export type { ContainerFile } from './file-paths.ts';
export {
  leaseEndMs,
  leaseMs,
  replaceAfterMs,
  silentPeriodsMax,
  stopGraceMsOf,
} from './task-lease.ts';
export {
  fullDelayMs,
  containerRestartCount,
  hasFailedContainer,
  localRestartsText,
  restartConfigOf,
  stableAfterMs,
} from './restart-policy.ts';
export type { RestartConfig } from './restart-policy.ts';
export {
  anonymousVolumeName,
  anonymousVolumesOf,
  containerIdOf,
  isForCopying,
  isStandalone,
  isUnstartedContainer,
  runLabel,
} from './standalone.ts';
export { toFields, toJson } from './json.ts';
export { defaultRegistry, registryName } from './registry-name.ts';
export { noIngressNodeText } from './ingress-label.ts';
export { keepsEarlierData, leftDataWarnings, onlyCopiesText } from './node-data.ts';
export { askingContainers, forbiddenOn } from './node-allowances.ts';
export type { Allowances } from './node-allowances.ts';
export { LogPositions } from './log-positions.ts';
export { terminalLabel } from './terminal-label.ts';
export { encodedBy, ownEncoding } from './shared-encoding.ts';
export { changedUnknown, unknownFields, unknownNumbers, withoutUnknown } from './unknown-fields.ts';
export { hasRedactedText, hiddenName, redactedText } from './redacted.ts';
export {
  gatewayProblemOf,
  isImageMissing,
  isStoppedForVolume,
  pauseOf,
  subjectOf,
} from './older-texts.ts';
export { quorumKeptText } from './quorum-text.ts';
export { hashVerifier } from './password-hash.ts';
export {
  downWindowMsDefault,
  idleMsDefault,
  replicasMaxOf,
  replicasOf,
  withinRange,
} from './replicas.ts';
export { coarseUsage, fineUsage, noSample } from './usage-steps.ts';
export type { UsageResolution } from './usage-steps.ts';
export { backupName, backupOwner, backupSecrets, parseBackupName } from './backup-names.ts';
export { isNodeAway, isNodeNotReady, nodeDisconnected, nodeNotReady } from './node-errors.ts';
export {
  indexLabels,
  kindLabel,
  labelsOfSlot,
  matchesLabels,
  nameLabel,
  namespaceLabel,
} from './pod-labels.ts';
