/**
 * Stacks: services deployed as one, with what they need. Owns the tables `stack` and `stackRevision`.
 */
export { removeListed, servicesOfStack } from './apply-stack.ts';
export { removeLeftVolumes, removeStack, usedByOthers } from './clean-stack.ts';
export { deployStack, requireRevision, restoreRevision } from './deploy-stack.ts';
export { withKeptFiles } from './kept-files.ts';
export { stackImagesToResolve } from './stack-images.ts';
export { StackLoop } from './stack-loop.ts';
export { contentOf, findStackRevision, isSameContent, stackRevisions } from './stack-revisions.ts';
