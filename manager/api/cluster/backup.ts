import { ClusterError } from '#lib';
import { BackupChunk, BackupHeader } from '#proto';
import { clusterOf } from '../../base/objects/refs.ts';
import { tableNames } from '../../store/tables.ts';
import type { ReadTransaction } from '../../store/types.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

/** Maximum concurrent backups; each one holds a snapshot of the state. */
const backupsMax = 2;

function headerOf(tx: ReadTransaction, nodeId: string, createdAtMs: number): BackupHeader {
  const cluster = clusterOf(tx);
  return BackupHeader.create({
    clusterId: cluster.id,
    clusterName: cluster.spec?.name ?? '',
    version: tx.version,
    createdAtMs,
    tesseraVersion: tx.get('node', nodeId)?.description?.tesseraVersion ?? '',
    counts: Object.fromEntries(tableNames.map((table) => [table, tx.count(table)])),
  });
}

/** The unlock key: backups of a cluster with autolock are encrypted with it. */
function secretOf(tx: ReadTransaction): Uint8Array | undefined {
  const key = clusterOf(tx).lock?.unlockKey;
  return key === undefined || key.length === 0 ? undefined : key;
}

/** Streams the whole state at one version; does not block writes. */
export function backupHandlers(options: ControlOptions): Pick<ControlHandlers, 'backupCluster'> {
  const { store, clock, log } = options;
  const ended = options.metrics.counter(
    'tessera_control_backups_total',
    'Finished backups, by whether they were read completely.',
    ['outcome'],
  );
  let running = 0;
  return {
    async *backupCluster(_request, context) {
      if (running >= backupsMax)
        throw new ClusterError(
          'LIMIT_EXCEEDED',
          `${backupsMax} backups are already running: try again when one has finished`,
        );
      running++;
      let outcome = 'cut-off';
      try {
        await store.readBarrier(context.signal);
        // No await between these two: the header must describe the same state as the image.
        const header = store.view((tx) => headerOf(tx, options.nodeId, clock.now()));
        const secret = store.view(secretOf);
        const image = options.image();
        log.info('backup started', { version: header.version });
        for await (const chunk of options.packBackup(header, image, secret))
          yield BackupChunk.create({ chunk });
        outcome = 'whole';
        log.info('backup finished', { version: header.version });
      } finally {
        running--;
        ended.inc({ outcome });
      }
    },
  };
}
