/** Set in bundles by scripts/build.ts. */
declare const BUILD_VERSION: string | undefined;

/**
 * The version of this program. A bundle's version includes its commit, e.g. 0.2.0+743.gabc1234. When run from source it
 * is the version in package.json, which a test checks.
 */
export const version: string = typeof BUILD_VERSION === 'undefined' ? '0.10.0' : BUILD_VERSION;
