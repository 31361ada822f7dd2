/** Restores a cluster from a backup file on this host; see docs/internals/decisions/0007-restore.md. */
import { createReadStream } from 'node:fs';
import { ClusterError, messageOf } from '#lib';
import { clusterOfBackup, decodeBackup, restoredState } from '#manager';
import type { RestoreSummary } from '#manager';
import { certificateLifeDefaultMs, newJoinTokens, parseUnlockKey } from '#manager';
import { signingDigest, signingRoot, trustBundle } from '#manager';
import type { BackupHeader, InitRequest } from '#proto';
import { readBackup } from '#proto/backup-io';
import { firstManager, firstNode } from './create-cluster.ts';
import type { CreateClusterOptions } from './create-cluster.ts';
import type { RestoredCluster } from './restored-cluster.ts';

/**
 * Verifies the whole backup file, then creates what this host needs to become the only manager of that cluster. Stores
 * nothing. FAILED_PRECONDITION if the file cannot be read; other errors as for `readBackup`.
 */
export async function restore(options: CreateClusterOptions): Promise<RestoredCluster> {
  const { request, certificates, clock, random } = options;
  const { header, image } = await readFile(request);
  const backup = await decodeBackup(header, streamOf(image));
  const { clusterId } = header;
  const cluster = clusterOfBackup(backup, clusterId);
  const { rootCa, spec } = cluster;
  if (rootCa === undefined || certificates.digestOf(rootCa.certificatePem) !== rootCa.digest)
    throw new ClusterError(
      'DATA_LOSS',
      'the backup contains no valid certificate authority: use another one',
    );
  const lifeMs = spec?.certificateLifeMs || certificateLifeDefaultMs;
  // If the backup was made during a CA rotation, workers may have certificates from either root.
  const root = signingRoot(cluster) ?? rootCa;
  const own = await firstManager(options, root, clusterId, lifeMs);
  const material = { ...own.material, rootPem: trustBundle(cluster) };
  const node = firstNode(own.record.nodeId, signingDigest(cluster), options);
  const joinTokens = newJoinTokens(rootCa.digest, random);
  const nowMs = clock.now();
  const { seed, summary } = restoredState(backup, { clusterId, node, joinTokens, nowMs });
  return {
    ...own,
    material,
    seed,
    tokens: joinTokens,
    notes: notesOf(header, summary, options.advertiseAddress),
  };
}

async function readFile(
  request: InitRequest,
): Promise<{ readonly header: BackupHeader; readonly image: readonly Uint8Array[] }> {
  const { restorePath: path, restoreUnlockKey } = request;
  const secret = restoreUnlockKey === '' ? undefined : parseUnlockKey(restoreUnlockKey);
  const image: Uint8Array[] = [];
  const onImage = (part: Uint8Array): void => void image.push(part);
  try {
    const chunks = createReadStream(path) as AsyncIterable<Uint8Array>;
    const { header } = await readBackup(chunks, { secret, onImage });
    if (header.encryptionSalt.length === 0 || secret !== undefined) return { header, image };
    throw new ClusterError(
      'INVALID_ARGUMENT',
      'the backup is encrypted: enter the unlock key that the cluster had when the backup was made',
    );
  } catch (error) {
    if (error instanceof ClusterError)
      throw new ClusterError(error.code, `${path}: ${error.message}`, { cause: error });
    throw new ClusterError('FAILED_PRECONDITION', `${path}: ${messageOf(error)}`, { cause: error });
  }
}

async function* streamOf(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}

function notesOf(
  header: BackupHeader,
  summary: RestoreSummary,
  address: string,
): readonly string[] {
  const { services, networks, tasksKept, tasksDropped, workers } = summary;
  const { managersRemoved, settingsCommands } = summary;
  const made = new Date(header.createdAtMs).toISOString();
  const isLocked = header.encryptionSalt.length > 0;
  return [
    `Restored from the backup of ${made} at version ${header.version}. Later changes are lost.`,
    `Services: ${services}. Networks: ${networks}. Tasks: ${tasksKept} on workers were kept, ${tasksDropped} on managers or already finished were dropped; services replace missing tasks.`,
    ...(workers.length === 0
      ? []
      : [
          `Workers restored: ${workers.join(', ')}. If one of them was removed from the cluster after the backup, remove it again: 'tsctl node rm --force NODE'.`,
          `Workers reconnect automatically if this host has the address of a manager they know; on other workers run 'tsctl cluster update-address --manager ${address}'.`,
        ]),
    ...(managersRemoved.length === 0
      ? []
      : [
          `Managers of the lost cluster were removed and are refused: ${managersRemoved.join(', ')}. Run 'tsctl leave --force' there before they join again.`,
          ...settingsCommands.map((command) => `Then restore labels and taints: ${command}`),
        ]),
    ...summary.dnsZones.map(
      (zone) =>
        `DNS zone ${zone} is paused. If this cluster is to serve its names, run 'tsctl dns-zone update --take-over ${zone}'.`,
    ),
    'Both join tokens were replaced. Nodes that joined after the backup are refused until they leave and join again.',
    ...(summary.credentialsRemoved === 0
      ? []
      : [
          `All ${summary.credentialsRemoved} tokens, devices and invitations were removed, since some may have been revoked after the backup. Check 'tsctl user ls', then run 'tsctl user invite USER' and 'tsctl token create NAME'.`,
        ]),
    "If the backup may have been disclosed, rotate the root CA next: 'tsctl swarm ca --rotate'.",
    ...(isLocked
      ? [
          "The cluster uses the backup's unlock key. If it was disclosed, run 'tsctl unlock-key --rotate'.",
        ]
      : []),
  ];
}
