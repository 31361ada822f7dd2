/** On a service of a stack: the floating addresses that its deployment creates, separated by commas. */
export const addressesLabel = 'tessera.io/addresses';
