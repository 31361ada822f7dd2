/**
 * Network diagnosis of a node, requested by the managers: probes the other nodes over each network, compares the kernel's
 * state with the network state, checks the name server and looks for port conflicts. Runs one diagnosis at a time, limited
 * in size, and does not change the host's configuration. The analysis is pure; `DoctorHost` runs `ip`, `ping` and the like.
 */
export { probingHost } from './doctor-host-io.ts';
export { NetworkDoctor } from './network-doctor.ts';
export { PathExaminer } from './path-examiner.ts';
export { pathHost } from './path-host-io.ts';
export { PortExaminer } from './port-examiner.ts';
export { portHost } from './port-host-io.ts';
