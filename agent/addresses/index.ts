/**
 * Floating addresses on a node (docs/guides/addresses.md): steers keepalived for those of a LAN, and puts those of providers on
 * the loopback device. Loaded with the first address. Owns `description.floating_addresses`.
 */
export { addressHost } from './address-host-io.ts';
export { AddressKeeper } from './address-keeper.ts';
