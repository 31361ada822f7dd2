/**
 * IP address management: assigns networks their VNI, subnets and gateways; services their virtual
 * addresses and published ports; tasks and nodes their addresses. Owns Network.allocation, error
 * and hosts, Service.endpoint, Task.networks, and a task's transition from NEW to PENDING. Nothing
 * is assigned twice: only the leader decides, from a state rebuilt from the store, and every
 * decision is rechecked in the transaction that writes it.
 */
export { Allocator } from './allocator.ts';
