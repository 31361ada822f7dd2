import { authorized } from './authorize.ts';
import { autolockHandlers } from './autolock.ts';
import { backupHandlers } from './backup.ts';
import { clusterHandlers } from './cluster.ts';
import { diagnoseHandlers } from './diagnose-networks.ts';
import { execHandlers } from './exec.ts';
import { explainHandlers } from './explain-placement.ts';
import { fileHandlers } from './files.ts';
import { imageHandlers } from './images.ts';
import { localVolumeHandlers } from './local-volumes.ts';
import { logHandlers } from './logs.ts';
import { networkHandlers } from './networks.ts';
import { nodeHandlers } from './nodes.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { planHandlers } from './plan-changes.ts';
import { rebalanceHandlers } from './rebalance.ts';
import { registryLoginHandlers } from './registry-logins.ts';
import { imageResolver } from './resolve-images.ts';
import { revisionHandlers } from './revisions.ts';
import { rootRotationHandlers } from './root-rotation.ts';
import { updateHandlers } from './service-updates.ts';
import { serviceHandlers } from './services.ts';
import { simulateHandlers } from './simulate.ts';
import { stackHandlers } from './stacks.ts';
import { statsHandlers } from './task-stats.ts';
import { taskHandlers } from './tasks.ts';
import { upgradeHandlers } from './upgrade-node.ts';
import { triggerHandlers } from './trigger-service.ts';
import { volumeDataHandlers } from './volume-data.ts';
import { volumeHandlers } from './volumes.ts';
import { watchHandlers } from './watch.ts';

/**
 * The control API of one manager. Writes need the leader (on others the store returns NOT_LEADER), and so
 * do logs and images, because agents connect to the leader only.
 */
export function controlHandlers(options: ControlOptions): ControlHandlers {
  const log = options.log.child({ module: 'control' });
  const own: ControlOptions = { ...options, log };
  const resolveImages = imageResolver(own);
  return authorized(
    {
      ...clusterHandlers(own),
      ...rootRotationHandlers(own),
      ...autolockHandlers(own),
      ...backupHandlers(own),
      ...nodeHandlers(own),
      ...upgradeHandlers(own),
      ...networkHandlers(own),
      ...fileHandlers(own),
      ...volumeHandlers(own),
      ...volumeDataHandlers(own),
      ...localVolumeHandlers(own),
      ...serviceHandlers(own, resolveImages),
      ...stackHandlers(own, resolveImages),
      ...triggerHandlers(own),
      ...revisionHandlers(own),
      ...updateHandlers(own),
      ...taskHandlers(own),
      ...statsHandlers(own),
      ...explainHandlers(own),
      ...rebalanceHandlers(own),
      ...simulateHandlers(own),
      ...planHandlers(own, resolveImages),
      ...watchHandlers(own),
      ...logHandlers(own),
      ...execHandlers(own),
      ...imageHandlers(own),
      ...registryLoginHandlers(own),
      ...diagnoseHandlers(own),
    },
    own,
  );
}
