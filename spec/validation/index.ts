/**
 * The checks of specs that need no cluster state, and the limits on user input. Managers run them before every write;
 * `tsctl` runs the same ones where it works without a cluster. Pure. Errors are INVALID_SPEC, with the field's path.
 */
export { checkedServiceSpec, normaliseSpec } from './checked-service.ts';
export { checkedStack, within } from './checked-stack.ts';
export { arePortsInConflict, requireNoInnerConflict } from './conflicts.ts';
export { lastDueMs, nextStartMs, scheduleProblem } from './cron-schedule-io.ts';
export { parseImageReference, stackRegistry } from './image-reference.ts';
export {
  invalid,
  quoted,
  requireCount,
  requireDuration,
  requireEnum,
  requireRange,
} from './invalid.ts';
export { limits } from '../limits.ts';
export { parseStoreUrl } from './store-url.ts';
export type { StorePlace } from './store-url.ts';
export { isNodeNetwork } from './service/validate-attachments.ts';
export { takesRequests, validateAutoscale } from './service/validate-autoscale.ts';
export { validateImage } from './service/validate-container.ts';
export { checkedFile, requireDistinctTargets } from './validate-files.ts';
export { validateLabels } from './validate-labels.ts';
export { checkedNetworkSpec, isUsable, requireSubnet } from './validate-network.ts';
export { validateNodeAffinity } from './placement/validate-node-affinity.ts';
export { validateName, validateServiceSpec } from './service/validate-service.ts';
export { isTaintKey, isTaintValue } from './placement/validate-tolerations.ts';
export { checkedVolumeSpec } from './validate-volume.ts';
export { parseNodePath, sameNodeWarning } from './backup-place.ts';
