/** Swarm's networks, volumes, secrets and configs as the top-level entries of a Compose file. */
import type { DockerMount } from '#gateway/docker/specs/index';
import type { ComposeIpam, ComposeIpamPool, ComposeNetwork } from '#spec/compose/index';
import type { ComposeSecret, ComposeVolume } from '#spec/compose/index';
import type { SwarmFile, SwarmNetwork } from './swarm.ts';
import { compact, labelsOf } from './values.ts';
import type { Note } from './values.ts';

const keptOptions = new Set(['encrypted', 'com.docker.network.driver.mtu']);
const assignedOption = 'com.docker.network.driver.overlay.vxlanid_list';
/** Docker does not say who chose a subnet. These are the first of its default pool, and could collide with the cluster's. */
const assignedSubnet = /^10\.0\.\d+\.0\/24$/;

function poolsOf({ IPAM }: SwarmNetwork, note: Note): readonly ComposeIpamPool[] {
  return (IPAM?.Config ?? []).flatMap(({ Subnet, Gateway, IPRange }) => {
    const pool = compact<ComposeIpamPool>({ subnet: Subnet, gateway: Gateway, ip_range: IPRange });
    if (!assignedSubnet.test(pool.subnet ?? '') || pool.ip_range !== undefined) return [pool];
    note(`it gets a new subnet: add ${pool.subnet} to its ipam if anything relies on it`);
    return [];
  });
}

/** A driver that Tessera lacks stays in the file, so that a deployment is refused until a person has decided. */
export function networkOf(network: SwarmNetwork, note: Note): ComposeNetwork {
  const { Driver: driver } = network;
  const options = Object.entries(network.Options ?? {});
  if (driver === 'bridge') note('it was a bridge on each node, and now spans the cluster');
  for (const [name] of options)
    if (!keptOptions.has(name) && name !== assignedOption) note(`option ${name} is left out`);
  for (const path of network.unknown) note(`${path} is left out`);
  return compact<ComposeNetwork>({
    name: network.Name,
    driver: driver === 'overlay' ? undefined : driver,
    driver_opts: Object.fromEntries(
      options
        .filter(([name]) => keptOptions.has(name))
        // Docker encrypts whatever the value is.
        .map(([name, value]) => [name, name === 'encrypted' ? 'true' : value]),
    ),
    internal: network.Internal,
    attachable: network.Attachable,
    enable_ipv6: network.EnableIPv6,
    ipam: compact<ComposeIpam>({ config: poolsOf(network, note) }),
    labels: labelsOf(network.Labels),
  });
}

/** Swarm has no volume objects: each mount describes its volume. Other drivers stay, as for networks. */
export function volumeOf({ Type, Source, VolumeOptions: options }: DockerMount): ComposeVolume {
  const driver = Type === 'cluster' ? 'csi' : options?.DriverConfig?.Name;
  return compact<ComposeVolume>({
    name: Source,
    driver: driver === 'local' ? undefined : driver,
    driver_opts: options?.DriverConfig?.Options,
    labels: labelsOf(options?.Labels),
  });
}

/** A secret or config whose content is in `file`. */
export function fileOf({ Spec = {}, unknown }: SwarmFile, file: string, note: Note): ComposeSecret {
  for (const path of unknown) note(`${path} is left out`);
  return compact<ComposeSecret>({
    name: Spec.Name,
    file,
    template_driver: Spec.Templating?.Name,
    labels: labelsOf(Spec.Labels),
  });
}
