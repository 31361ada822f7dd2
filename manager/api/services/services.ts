import { Pacer, newId } from '#lib';
import {
  CreateServiceResponse,
  GetServiceResponse,
  ListServicesResponse,
  RemoveServiceResponse,
  Service,
  UpdateServiceResponse,
} from '#proto';
import type {
  CallContext,
  CreateServiceRequest,
  GetServiceRequest,
  ListServicesRequest,
  RemoveServiceRequest,
  ServiceCounts,
  UpdateServiceRequest,
} from '#proto';
import { checkedServiceSpec } from '#spec/validation';
import {
  digestsAfter,
  imagesToResolve,
  knownImages,
  unresolvedWarning,
} from '../../images/index.ts';
import type { ResolvedImages } from '../../images/index.ts';
import type { ReadTransaction, UpdateResult } from '../../store/types.ts';
import { requireOwnCertificates } from '../../ingress/certificates/own-certificates-io.ts';
import { committed } from '../committed.ts';
import { generateName } from '../../workloads/services/normalise-spec.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pageOf } from '../pages.ts';
import { redactService } from '../../base/objects/redact.ts';
import { findService } from '../../base/objects/refs.ts';
import { countSlice, countTasks } from '../../workloads/services/service-counts.ts';
import { requireDependencies } from '../../workloads/services/service-dependencies.ts';
import { requireNoServiceConflict } from '../../workloads/services/service-networks.ts';
import { isolationWarnings, withLoginOf } from '../../workloads/services/service-like.ts';
import { imageVolumeWarnings } from '../../workloads/services/data-warnings.ts';
import { serviceWarnings } from '../../workloads/services/service-warnings.ts';
import {
  isRollback,
  requireSpec,
  toResolve,
  updateService,
} from '../../workloads/services/update-service.ts';
import type { ResolveImages } from '../images/resolve-images.ts';
import {
  newService,
  requireNameFree,
  resolveReferences,
} from '../../workloads/services/write-service.ts';
import { lostGuardWarnings, neighboursOf } from '../../workloads/services/lost-guards.ts';
import { attachAuthServers } from '../../workloads/services/service-routes.ts';

type ServiceHandlers = Pick<
  ControlHandlers,
  'createService' | 'listServices' | 'getService' | 'updateService' | 'removeService'
>;

/** Services: create, read, update with rollback, remove. */
export function serviceHandlers(options: ControlOptions, resolve: ResolveImages): ServiceHandlers {
  const { store } = options;
  /** Reads locally, and again after a barrier if that fails: a deposed leader may have read stale state. */
  const viewLatest = <T>(
    { signal }: CallContext,
    read: (tx: ReadTransaction) => T,
  ): T | Promise<T> => {
    try {
      return store.view(read);
    } catch {
      return store.readBarrier(signal).then(() => store.view(read));
    }
  };
  const written = (
    result: UpdateResult<string>,
    unknown: ResolvedImages['unknown'],
  ): { service: Service; warnings: readonly string[] } => {
    const service = committed(result, 'service', result.value);
    const warnings = store.view((tx) => serviceWarnings(tx, service));
    const imageWarnings = unknown.map((one) => unresolvedWarning(one, service.imageDigests));
    return { service: redactService(service), warnings: [...warnings, ...imageWarnings] };
  };
  return {
    async createService(request: CreateServiceRequest, context) {
      const given = requireSpec(request.spec);
      const name = given.name === '' ? generateName(options.random) : given.name;
      const { like } = request;
      const model =
        like === undefined ? undefined : await viewLatest(context, (tx) => findService(tx, like));
      if (model !== undefined) options.confinement?.requireModel(model);
      const spec = withLoginOf(model, checkedServiceSpec({ ...given, name }));
      const free = viewLatest(context, (tx) => requireNameFree(tx, name));
      if (free instanceof Promise) await free;
      const images = imagesToResolve({
        spec: spec.task,
        present: model === undefined ? [] : knownImages(model),
        isReplacing: true,
      });
      const found = resolve(images, request.isImageUnresolved);
      const resolved = found instanceof Promise ? await found : found;
      const digests =
        model === undefined
          ? resolved.digests
          : digestsAfter(spec.task, model.imageDigests, resolved.digests);
      // Write nothing if the client has cancelled the call in the meantime.
      context.signal.throwIfAborted();
      const result = await store.update((tx) => {
        requireNameFree(tx, name);
        const stored = resolveReferences(tx, spec);
        requireNoServiceConflict(tx, '', stored);
        requireDependencies(tx, stored);
        requireOwnCertificates(tx, stored);
        const service = newService(newId(options.random), stored, digests, options.clock.now());
        tx.create('service', service);
        attachAuthServers(tx, name, options.clock.now());
        return service.id;
      });
      options.log.info('service created', { serviceId: result.value, service: spec.name });
      const { service, warnings } = written(result, resolved.unknown);
      const denied = model === undefined ? [] : store.view((tx) => isolationWarnings(tx, model));
      return CreateServiceResponse.create({ service, warnings: [...warnings, ...denied] });
    },

    async listServices(request: ListServicesRequest, { signal }) {
      await store.readBarrier(signal);
      const image = store.readSnapshot();
      const { items: services, nextAfterId } = pageOf(
        image.list('service', request.afterId),
        (service) => redactService({ ...service, previousSpec: undefined }),
        (service) => Service.encode(service),
      );
      const pacer = new Pacer(options.clock, countSlice);
      const counts: ServiceCounts[] = [];
      for (const service of services) counts.push(await countTasks(image, service, pacer, signal));
      return ListServicesResponse.create({ services, counts, nextAfterId });
    },

    async getService(request: GetServiceRequest, { signal }) {
      await store.readBarrier(signal);
      const image = store.readSnapshot();
      const service = findService(image, request.ref);
      const counts = await countTasks(image, service, new Pacer(options.clock, countSlice), signal);
      const warnings = imageVolumeWarnings(image, service);
      return GetServiceResponse.create({ service: redactService(service), counts, warnings });
    },

    async updateService(request: UpdateServiceRequest, context) {
      const planned = viewLatest(context, (tx) => toResolve(tx, request));
      const images = planned instanceof Promise ? await planned : planned;
      const found = resolve(images, request.isImageUnresolved);
      const { digests, unknown } = found instanceof Promise ? await found : found;
      // Write nothing if the client has cancelled the call in the meantime.
      context.signal.throwIfAborted();
      let lost: readonly string[] = [];
      const result = await store.update((tx) => {
        const before = findService(tx, request.ref);
        const id = updateService(tx, request, digests, options.clock.now());
        const after = findService(tx, id);
        const others = neighboursOf(tx, [before, after]);
        lost = lostGuardWarnings([before, ...others], [after, ...others]);
        return id;
      });
      const { value: serviceId } = result;
      options.log.info('service updated', { serviceId, isRollback: isRollback(request) });
      const { service, warnings } = written(result, unknown);
      return UpdateServiceResponse.create({ service, warnings: [...lost, ...warnings] });
    },

    async removeService(request: RemoveServiceRequest) {
      const { value: id } = await store.update((tx) => {
        const current = findService(tx, request.ref);
        if (!current.isRemoving) tx.update('service', { ...current, isRemoving: true });
        return current.id;
      });
      options.log.info('service removal started', { serviceId: id });
      return RemoveServiceResponse.create({ id });
    },
  };
}
