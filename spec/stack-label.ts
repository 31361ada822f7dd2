/** The label that names a service's stack, as Docker sets it. */
export const stackLabel = 'com.docker.stack.namespace';
/** Offers an object to other stacks. Its value lists their names or patterns, separated by commas. */
export const sharingLabel = 'tessera.io/shared-with';
