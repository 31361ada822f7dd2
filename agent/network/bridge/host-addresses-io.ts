import { networkInterfaces } from 'node:os';

const ownDevice = /^(?:lo$|tsb|tessera\d)/;

/** This host's addresses, excluding loopback and the task bridges. */
export function hostAddresses(): readonly string[] {
  return Object.entries(networkInterfaces()).flatMap(([device, infos]) =>
    ownDevice.test(device) ? [] : (infos ?? []).map(({ address }) => address),
  );
}
