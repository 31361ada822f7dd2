/**
 * Floating addresses (docs/guides/addresses.md). Users own `spec` and begin a `move`. The leader's loop owns the other fields.
 * On a LAN the nodes choose the holder among themselves and report it; with a provider the leader chooses.
 */
export { AddressLoop } from './address-loop.ts';
export { ingressNodes, isUp, machineLabel, membersMax, supportsAddresses } from './holders.ts';
export { candidatesOf } from './holders.ts';
export { nextProviderStep } from './next-state.ts';
export { addressPlans, concernsAddresses } from './plans.ts';
export { addressProblems, addressStatus, observeAddresses } from './status.ts';
export { checkedSpec, createAddress, draftAddress, findAddress } from './write-address.ts';
export { moveAddress, requireNew } from './write-address.ts';
export type { Probed } from './write-address.ts';
