/** All routes. The first that matches is used. */
import type { Routes } from './http/route.ts';
import { systemRoutes } from './system/system.ts';

/** Called once for each server. */
export const allRoutes = (): readonly Routes[] => [
  systemRoutes,
  // Services, tasks, secrets, configs, networks and volumes.

  // Containers and images.
];
