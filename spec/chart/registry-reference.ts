/** References to charts in registries: `oci://HOST[:PORT]/PATH/NAME[:VERSION][@sha256:DIGEST]`. */
import { rcompare, valid } from 'semver';
import { ClusterError, hasCode } from '#lib';
import { matchesVersion } from './chart-functions-io.ts';

export interface ChartReference {
  readonly host: string;
  /** Includes the chart name. */
  readonly path: string;
  readonly version: string;
  /** Of the manifest; empty if the reference pins none. */
  readonly digest: string;
}

/** The path components that registries accept. */
const part = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*';
const pattern = new RegExp(
  `^oci://((?:[\\w.-]+|\\[[\\da-fA-F:]+\\])(?::\\d+)?)/(${part}(?:/${part})*)(?::([\\w][\\w.+-]{0,127}))?(?:@(sha256:[0-9a-f]{64}))?$`,
);
const lengthMax = 400;

export function parseReference(text: string): ChartReference {
  const [, host = '', path = '', version = '', digest = ''] =
    (text.length <= lengthMax ? pattern.exec(text) : null) ?? [];
  if (host === '')
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${text}: use oci://HOST[:PORT]/PATH/NAME[:VERSION][@sha256:DIGEST], in lower case`,
    );
  return { host, path, version, digest };
}

/** Tags cannot contain a plus sign. */
export const tagOf = (version: string): string => version.replaceAll('+', '_');
const versionOfTag = (tag: string): string => tag.replaceAll('_', '+');

/** Whether `version` is an exact version rather than a constraint. */
export const isExact = (version: string): boolean => valid(version) !== null;

/** The newest version that satisfies a constraint; undefined if there is none. */
export function newestTag(tags: readonly string[], constraint: string): string | undefined {
  const isFitting = (version: string): boolean => {
    try {
      return matchesVersion(constraint || '*', version);
    } catch (error) {
      // The constraint itself is invalid.
      if (!hasCode(error, 'INVALID_ARGUMENT')) throw error;
      return false;
    }
  };
  const versions = tags.map(versionOfTag).filter((tag) => valid(tag) !== null && isFitting(tag));
  const [newest] = versions.toSorted(rcompare);
  return newest === undefined ? undefined : tagOf(newest);
}
