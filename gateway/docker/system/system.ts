/** `_ping` and `version`. */
import { version } from '#lib';
import { json } from '../http/reply.ts';
import type { Handler, Routes } from '../http/route.ts';
import { versionMax, versionMin } from '../http/versions.ts';

const ping: Handler = () => ({ kind: 'whole', status: 200, headers: {}, body: 'OK' });

export const systemRoutes: Routes = {
  'HEAD /_ping': ping,
  'GET /_ping': ping,
  'GET /version': () =>
    json({ Version: version, ApiVersion: `1.${versionMax}`, MinAPIVersion: `1.${versionMin}` }),
  'GET /info': () => json({ Swarm: { LocalNodeState: 'active', ControlAvailable: true } }),
};
