/** The versions of Docker's API, as the number after "1.". */
import { badRequest } from './errors.ts';

export const versionMin = 24;
export const versionMax = 51;

/** Splits `/v1.41/info`. A path without a version means the newest one. */
export function splitVersion(path: string): { readonly version: number; readonly rest: string } {
  const [start, text] = /^\/v(\d[\d.]*)(?=\/)/.exec(path) ?? [];
  if (start === undefined || text === undefined) return { version: versionMax, rest: path };
  const [major = 0, version = 0] = text.split('.').map(Number);
  if (major < 1 || (major === 1 && version < versionMin))
    throw badRequest(
      `client version ${text} is too old. Minimum supported API version is 1.${versionMin}, please upgrade your client to a newer version`,
    );
  if (major > 1 || version > versionMax)
    throw badRequest(
      `client version ${text} is too new. Maximum supported API version is 1.${versionMax}`,
    );
  return { version, rest: path.slice(start.length) };
}
