/** Swarm's networks, volumes, secrets and configs as the top-level entries of a Compose file. */
import type { ComposeIpam, ComposeIpamPool, ComposeNetwork } from '#spec/compose/index';
import type { ComposeSecret, ComposeVolume } from '#spec/compose/index';
import type { Fields } from './fields.ts';
import { compact, labelsOf } from './values.ts';
import type { Note } from './values.ts';

const keptOptions = new Set(['encrypted', 'com.docker.network.driver.mtu']);
const assignedOption = 'com.docker.network.driver.overlay.vxlanid_list';
/** Docker does not say who chose a subnet. These are the first of its default pool, and could collide with the cluster's. */
const assignedSubnet = /^10\.0\.\d+\.0\/24$/;

function poolsOf(ipam: Fields, note: Note): readonly ComposeIpamPool[] {
  return ipam.list('Config').flatMap((fields) => {
    const pool = compact<ComposeIpamPool>({
      subnet: fields.text('Subnet'),
      gateway: fields.text('Gateway'),
      ip_range: fields.text('IPRange'),
    });
    if (!assignedSubnet.test(pool.subnet ?? '') || pool.ip_range !== undefined) return [pool];
    note(`it gets a new subnet: add ${pool.subnet} to its ipam if anything relies on it`);
    return [];
  });
}

/** A driver that Tessera lacks stays in the file, so that a deployment is refused until a person has decided. */
export function networkOf(network: Fields, note: Note): ComposeNetwork {
  const driver = network.text('Driver');
  const options = Object.entries(network.map('Options'));
  const ipam = network.struct('IPAM');
  if (driver === 'bridge') note('it was a bridge on each node, and now spans the cluster');
  for (const [name] of options)
    if (!keptOptions.has(name) && name !== assignedOption) note(`option ${name} is left out`);
  ipam.skip(['Driver'], ['default']);
  network.skip(['Id', 'Created', 'Scope', 'Containers', 'Peers', 'Services', 'Status']);
  network.skip(['EnableIPv4']);
  const declared = compact<ComposeNetwork>({
    name: network.text('Name'),
    driver: driver === 'overlay' ? undefined : driver,
    driver_opts: Object.fromEntries(
      options
        .filter(([name]) => keptOptions.has(name))
        // Docker encrypts whatever the value is.
        .map(([name, value]) => [name, name === 'encrypted' ? 'true' : value]),
    ),
    internal: network.flag('Internal'),
    attachable: network.flag('Attachable'),
    enable_ipv6: network.flag('EnableIPv6'),
    ipam: compact<ComposeIpam>({ config: poolsOf(ipam, note) }),
    labels: labelsOf(network),
  });
  for (const path of network.unread()) note(`${path} is left out`);
  return declared;
}

/** Swarm has no volume objects: each mount describes its volume. Other drivers stay, as for networks. */
export function volumeOf(mount: Fields): ComposeVolume {
  const options = mount.struct('VolumeOptions');
  const config = options.struct('DriverConfig');
  const driver = mount.text('Type') === 'cluster' ? 'csi' : config.text('Name');
  return compact<ComposeVolume>({
    name: mount.text('Source'),
    driver: driver === 'local' ? undefined : driver,
    driver_opts: config.map('Options'),
    labels: labelsOf(options),
  });
}

/** A secret or config whose content is in `file`. */
export function fileOf(spec: Fields, file: string, note: Note): ComposeSecret {
  const declared = compact<ComposeSecret>({
    name: spec.text('Name'),
    file,
    template_driver: spec.struct('Templating').text('Name'),
    labels: labelsOf(spec),
  });
  spec.skip(['Data']);
  for (const path of spec.unread()) note(`${path} is left out`);
  return declared;
}
