/** The routes of containers and execs. */
import type { Routes } from '../http/route.ts';
import { archiveRoutes } from './archive.ts';
import { createContainer } from './create.ts';
import { execRoutes } from './exec.ts';
import { listRoutes } from './list.ts';
import { containerLogRoutes } from './logs.ts';
import { Attachments } from './sessions.ts';
import { startRoutes } from './start.ts';
import { statsRoutes } from './stats.ts';
import { stopRoutes } from './stop.ts';

export function containerRoutes(): Routes {
  const attachments = new Attachments();
  return {
    'POST /containers/create': createContainer,
    ...listRoutes,
    ...containerLogRoutes,
    ...statsRoutes,
    ...archiveRoutes,
    ...execRoutes(),
    ...startRoutes(attachments),
    ...stopRoutes(attachments),
  };
}
