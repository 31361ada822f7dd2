/** The endpoints of Docker that Tessera does not serve, with what to use instead. */
import { unsupported } from './http/errors.ts';
import type { Routes } from './http/route.ts';

const build =
  "build the image with Docker or BuildKit, then use 'docker load' or 'tsctl image push'";
const update = "change the service with 'docker service update'";
const networks = "use 'docker service update --network-add' or '--network-rm'";

const refused: readonly (readonly [what: string, instead: string, ...routes: string[]])[] = [
  ['building images', build, 'POST /build', 'POST /build/{ref}', 'POST /session', 'POST /grpc'],
  ['commit', build, 'POST /commit'],
  [
    'plugins',
    "use 'tsctl volume create' for cluster volumes, and 'tsctl log-drain create' for logs",
    '* /plugins',
    '* /plugins/{ref...}',
  ],
  [
    'checkpoints',
    "keep data in a volume, and save it with 'tsctl volume backup'",
    '* /containers/{ref}/checkpoints',
    'DELETE /containers/{ref}/checkpoints/.+',
  ],
  ['searching registries', "use the registry's own search", 'GET /images/search'],
  ['pushing to a registry', "use 'docker save', and push from there", 'POST /images/{ref...}/push'],
  [
    "reading a container's whole file system",
    "use 'docker cp'",
    'GET /containers/{ref}/export',
    'GET /containers/{ref}/changes',
  ],
  [
    'pausing containers',
    "use 'docker stop', or 'docker service scale SERVICE=0'",
    'POST /containers/{ref}/pause',
    'POST /containers/{ref}/unpause',
  ],
  ['changing a container', update, 'POST /containers/{ref}/update'],
  ['attaching over a WebSocket', "use 'docker attach'", 'GET /containers/{ref}/attach/ws'],
  [
    'changing the networks of a container',
    networks,
    'POST /networks/{ref}/connect',
    'POST /networks/{ref}/disconnect',
  ],
];

export const refusals: Routes = Object.fromEntries(
  refused.flatMap(([what, instead, ...routes]) =>
    routes.map((route) => [route, () => Promise.reject(unsupported(what, instead))]),
  ),
);
