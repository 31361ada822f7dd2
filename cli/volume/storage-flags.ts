import type { Command } from 'commander';
import { snapshotKeepDefault } from '#spec/volume-storage';

/** The flags of `StorageOptions`. `size`: the help for --size. */
export function addStorageFlags(command: Command, size: string): void {
  command
    .option('--size <bytes>', size)
    .option(
      '--filesystem <type>',
      'btrfs, or ext4 for cheaper commits without snapshots (default btrfs)',
    )
    .option('--snapshot-every <duration>', 'time between scheduled snapshots, e.g. 1h')
    .option(
      '--snapshot-keep <n>',
      `number of scheduled snapshots to keep (default ${snapshotKeepDefault})`,
    )
    .option('--deployment-snapshots', 'take a snapshot before each deployment (default)')
    .option('--no-deployment-snapshots', 'take no snapshots before deployments')
    .option(
      '--standby-every <duration>',
      'keep a copy on another node, and update it this often, e.g. 10s',
    )
    .option(
      '--access <mode>',
      'one, or many to let tasks on any node mount it by NFS (default one)',
    )
    .option('--copies <n>', '1, or 2 to have every synced write on a second node, which takes over')
    .option('--compare-every <duration>', 'time between comparisons of two copies (default 168h)');
}
