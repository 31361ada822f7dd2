/** All routes. The first that matches is used. */
import { containerRoutes } from './containers/routes.ts';
import { Attachments } from './containers/sessions.ts';
import type { Routes } from './http/route.ts';
import { imageRoutes } from './images/images.ts';
import { transferRoutes } from './images/transfers.ts';
import { distributionRoutes } from './objects/distribution.ts';
import { fileRoutes } from './objects/files.ts';
import { networkRoutes } from './objects/networks.ts';
import { volumeRoutes } from './objects/volumes.ts';
import { refusals } from './refusals.ts';
import { logRoutes } from './services/logs.ts';
import { serviceRoutes } from './services/services.ts';
import { taskRoutes } from './services/tasks.ts';
import { membershipRoutes } from './swarm/membership.ts';
import { nodeRoutes } from './swarm/nodes.ts';
import { swarmRoutes } from './swarm/swarm.ts';
import { diskUsageRoutes } from './system/disk-usage.ts';
import { eventRoutes } from './system/events.ts';
import { systemRoutes } from './system/system.ts';

/** Called once for each server. */
export const allRoutes = (attachments = new Attachments()): readonly Routes[] => [
  systemRoutes,
  diskUsageRoutes,
  eventRoutes(attachments),
  membershipRoutes,
  swarmRoutes,
  nodeRoutes,
  // Services, tasks, secrets, configs, networks and volumes.
  serviceRoutes,
  taskRoutes,
  logRoutes,
  fileRoutes,
  networkRoutes,
  volumeRoutes,
  distributionRoutes,

  // Containers and images.
  containerRoutes(attachments),
  transferRoutes,
  imageRoutes,

  // Last, so that they hide no route.
  refusals,
];
