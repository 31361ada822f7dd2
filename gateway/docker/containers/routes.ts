/** The routes of containers and execs. */
import type { Routes } from '../http/route.ts';
import { archiveRoutes } from './archive.ts';
import { inDockerWords } from '../specs/faults.ts';
import { createContainer } from './create.ts';
import { execRoutes } from './exec.ts';
import { listRoutes } from './list.ts';
import { containerLogRoutes } from './logs.ts';
import { renameRoutes } from './rename.ts';
import type { Attachments } from './sessions.ts';
import { startRoutes } from './start.ts';
import { statsRoutes } from './stats.ts';
import { stopRoutes } from './stop.ts';

export function containerRoutes(attachments: Attachments): Routes {
  return {
    'POST /containers/create': inDockerWords('dockerRun', createContainer),
    ...listRoutes,
    ...renameRoutes,
    ...containerLogRoutes(attachments),
    ...statsRoutes,
    ...archiveRoutes,
    ...execRoutes(),
    ...startRoutes(attachments),
    ...stopRoutes(attachments),
  };
}
