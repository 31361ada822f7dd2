/** Backups in a folder of a node. */
import type { Volume } from '#proto';

/** Undefined unless `text` is NODE:/PATH. */
export function parseNodePath(
  text: string,
): { readonly node: string; readonly path: string } | undefined {
  const [, node, path] = /^([\w.-]+):(\/[^/\0][^\0]*)$/.exec(text) ?? [];
  return node === undefined || path === undefined ? undefined : { node, path };
}

/** One line if the volume's backups would be lost with its data, or may be once its first task is placed. */
export function sameNodeWarning(
  volume: Volume | undefined,
  hostnameOf: (nodeId: string) => string,
): string[] {
  const { name, backup } = volume?.spec ?? {};
  if (backup?.url !== '' || ![backup.nodeId, ''].includes(volume?.nodeId ?? '')) return [];
  const host = hostnameOf(backup.nodeId);
  return [
    volume?.nodeId === ''
      ? `the backups of volume ${name} go to ${host}, where its data may be placed too: keep its tasks away with the constraint node.hostname!=${host}, or back up to s3://`
      : `the backups of volume ${name} are on ${host} like its data, so both are lost with that node: back up to another node, or to s3://`,
  ];
}
