/** The reader of Docker's service spec, for requests to the API and for `tsctl import swarm`. */
export { isZero, struct } from '../http/schema.ts';
export { portOf, specFromDocker } from './from-docker.ts';
export * as dockerNames from './names.ts';
export { RefusedField } from './refuse.ts';
export { port as portSchema, serviceSpecSchema, textMap } from './schema.ts';
export type { DockerContainer, DockerMount, DockerSpec } from './schema.ts';
