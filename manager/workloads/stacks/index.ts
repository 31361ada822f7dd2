/**
 * Stacks: services deployed as one, with what they need. Owns the tables `stack` and `stackRevision`.
 */
export { removeListed, servicesOfStack } from './apply-stack.ts';
export { cloneStack, keptApart } from './clone/clone-stack.ts';
export { deployStack, withKeptFiles } from './deploy-stack.ts';
export { manifestSecrets } from './namespaces.ts';
export { stackImagesToResolve } from './stack-images.ts';
export { StackLoop } from './stack-loop.ts';
export { contentOf, findStackRevision, hiddenValuesOf, stackRevisions } from './stack-revisions.ts';
export { requestRunState } from './stop-stack.ts';
export {
  emptyVolumeWarnings,
  keptSizeWarnings,
  movedPortWarnings,
  renamedWarnings,
  staleFileWarnings,
} from './deployment-warnings.ts';
