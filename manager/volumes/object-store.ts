/** S3-compatible stores for backups: their URLs, and the credentials in cluster secrets. Has no side effects. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { ObjectStore, backupName } from '#proto';
import type { StorePlace } from '#spec/validation';
import type { ReadTransaction } from '../store/types.ts';
import { unscoped } from '../store/unscoped.ts';

/** Key names from the AWS credentials and config files. */
const fields = {
  aws_access_key_id: 'accessKey',
  aws_secret_access_key: 'secretKey',
  aws_session_token: 'sessionToken',
  region: 'region',
  endpoint_url: 'endpoint',
} as const;

const defaultRegion = 'us-east-1';

const isObject = (path: string): boolean => /\.tar(?:\.gz)?$/.test(path);

/** The key of a new backup at `place`. Retention deletes none without an `owner`. */
export function backupKey({ path }: StorePlace, volumeName: string, atMs: Ms, owner = ''): string {
  if (isObject(path)) return path;
  return `${path === '' ? '' : `${path}/`}${backupName(volumeName, atMs, owner)}`;
}

/** The key of an existing archive. INVALID_ARGUMENT if the URL names a folder. */
export function archiveKey({ path }: StorePlace): string {
  if (isObject(path)) return path;
  throw new ClusterError('INVALID_ARGUMENT', 'the URL names no archive: use s3://BUCKET/NAME.tar');
}

/** FAILED_PRECONDITION if the content is not in the format of an AWS credentials file. */
function parseCredentials(name: string, data: Uint8Array): Partial<ObjectStore> {
  const found: Record<string, string> = {};
  for (const line of Buffer.from(data).toString().split('\n')) {
    const [, key = '', value = ''] = /^\s*(\w+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    const field = Object.entries(fields).find(([one]) => one === key)?.[1];
    if (field !== undefined) found[field] ??= value;
  }
  const refuse = (why: string): never => {
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `secret ${name} ${why}: it needs the lines of an AWS credentials file, aws_access_key_id=... and` +
        ' aws_secret_access_key=..., and for other stores endpoint_url=https://HOST',
    );
  };
  if (!found['accessKey'] || !found['secretKey']) refuse('has no credentials');
  const { endpoint } = found;
  if (endpoint !== undefined && !/^https?:\/\/[^/?#@]+(?:\/[^?#]*)?$/.test(endpoint))
    refuse('has an invalid endpoint_url');
  return found;
}

/** Where an object is, with the current credentials. */
export function objectStoreOf(
  tx: ReadTransaction,
  secretName: string,
  { bucket }: StorePlace,
  key: string,
): ObjectStore {
  if (secretName === '')
    throw new ClusterError(
      'INVALID_ARGUMENT',
      "no credentials for the store: name a secret that has them, see 'tsctl volume backup --help'",
    );
  const secret = tx.byName('secret', secretName);
  if (secret === undefined)
    throw new ClusterError('NOT_FOUND', `secret ${secretName} not found: see 'tsctl secret ls'`);
  // A caller's view has no data of a shared secret. The credentials go only to the node.
  const { data } = unscoped(tx).get('secret', secret.id) ?? secret;
  const given = parseCredentials(secretName, data);
  const region = given.region || defaultRegion;
  const endpoint = given.endpoint || `https://s3.${region}.amazonaws.com`;
  return ObjectStore.create({ ...given, region, endpoint, bucket, key });
}
