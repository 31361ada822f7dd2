/** Prefix of taint keys reserved for managers. */
export const reservedTaintPrefix = 'node.tessera.io/';
export const unreachableTaintKey = `${reservedTaintPrefix}unreachable`;
