/** The routes of services. */
import { listServices } from '#client/lists';
import { ControlService } from '#proto';
import type { Service } from '#proto';
import { isRunJob } from '../containers/container.ts';
import { empty, json } from '../http/reply.ts';
import type { Routes } from '../http/route.ts';
import { networksById } from '../objects/network-json.ts';
import { withDefaults } from '../specs/to-docker.ts';
import { inDockerWords } from '../specs/faults.ts';
import { findService } from './find-service.ts';
import { serviceJson } from './service-json.ts';
import { createService, updateService } from './write-service.ts';

/** As in `replicated-job`. */
const modeOf = ({ spec }: Service): string => (spec?.mode?.kind ?? '').replace('Job', '-job');

export const serviceRoutes: Routes = {
  async 'GET /services'({ connection, query }) {
    const filters = query.filters(['id', 'name', 'label', 'mode', 'runtime']);
    const [{ services, counts }, networks] = await Promise.all([
      listServices(connection),
      networksById(connection),
    ]);
    const hasStatus = query.flag('status');
    const shown = services.filter(
      (one) =>
        !one.isRemoving &&
        !isRunJob(one) &&
        filters.prefix('id', one.id) &&
        filters.prefix('name', one.spec?.name ?? '') &&
        filters.labels('label', one.spec?.labels ?? {}) &&
        filters.equals('mode', modeOf(one)) &&
        filters.equals('runtime', 'container'),
    );
    return json(
      shown.map((one) => serviceJson(one, networks, hasStatus ? counts.get(one.id) : undefined)),
    );
  },

  async 'GET /services/{ref}'(request) {
    const [service, networks] = await Promise.all([
      findService(request, request.ref),
      networksById(request.connection),
    ]);
    const shown = serviceJson(service, networks);
    if (!request.query.flag('insertDefaults')) return json(shown);
    return json({ ...shown, Spec: withDefaults(shown.Spec) });
  },

  'POST /services/create': inDockerWords('docker', createService),
  'POST /services/{ref}/update': inDockerWords('docker', updateService),

  async 'DELETE /services/{ref}'(request) {
    const { id } = await findService(request, request.ref);
    await request.connection.call(ControlService.removeService, { ref: id });
    return empty();
  },
};
