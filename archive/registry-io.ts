/** The client of OCI registries, for the images of nodes and the charts of `tsctl`. */
export { RegistryClient, TransientError } from './registry/client-io.ts';
export type { RegistryEndpoint, RegistryRequest } from './registry/client-io.ts';
export type { RegistryLogin } from './registry/tokens-io.ts';
