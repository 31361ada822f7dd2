/** What the scoped store cannot do: the few requests and responses that need a look of their own. */
import { ClusterError, hasCode } from '#lib';
import { Role } from '#proto';
import type {
  CallContext,
  ListImagesResponse,
  Service,
  ServiceSpec,
  Stack,
  UpdateServiceRequest,
} from '#proto';
import { imageName } from '#scheduler';
import { stackRegistry } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import { findService } from '../../base/objects/refs.ts';
import type { ReadTransaction, Store } from '../../store/types.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { methods } from '../methods.ts';
import { refusalOf, specUpdate } from './permissions.ts';
import { specWithoutValues, withoutValues } from './redaction.ts';
import type { Scope } from './scope.ts';
import { withAutoscaleOf } from '../../base/objects/live-count.ts';
import { unscoped } from '../../store/unscoped.ts';

export type AnyHandler = (request: unknown, context: CallContext) => unknown;

/** `spec` with what an operator may change taken from `wanted`: scaling, by hand or automatic, and restarts. */
function operated(spec: ServiceSpec, wanted: ServiceSpec): ServiceSpec {
  const isScaled = spec.mode?.kind === 'replicated' && wanted.mode?.kind === 'replicated';
  const forceUpdate = wanted.task?.forceUpdate ?? 0;
  return {
    ...withAutoscaleOf(spec, wanted),
    mode: isScaled ? wanted.mode : spec.mode,
    task: spec.task && { ...spec.task, forceUpdate },
  };
}

/**
 * An operator sends back the redacted spec that it read. If only the scaling or the restart counter differ, these are
 * applied to the real spec. The real spec is never accepted from an operator, who could otherwise test guesses.
 */
function operatorUpdate(tx: ReadTransaction, scope: Scope, request: UpdateServiceRequest) {
  const current = findService(tx, request.ref);
  const stack = stackOf(current.spec);
  if (scope.roleIn(stack) >= Role.DEPLOYER) return request;
  const { spec: wanted, version, rollback, toRevision = 0, isImageUpdated = false } = request;
  const { spec } = current;
  if (spec === undefined || wanted === undefined || rollback || toRevision > 0 || isImageUpdated)
    throw refusalOf(scope.subject, specUpdate, stack);
  if (version !== current.meta?.version)
    throw new ClusterError(
      'STALE_VERSION',
      `service ${spec.name} has changed since version ${version}: read it again and retry the change`,
    );
  if (!isSame(operated(specWithoutValues(spec), wanted), wanted))
    throw refusalOf(scope.subject, specUpdate, stack);
  return { ...request, ref: current.id, spec: operated(spec, wanted) };
}

/** The stack that an image was pushed or built for, going by its name: `tessera.internal/shop/web`, `shop-web`. */
function stackOfImage(all: ReadTransaction, name: string): string | undefined {
  const [first, second] = name.split('/');
  if (first === stackRegistry) return all.byName('stack', second ?? '')?.name ?? second;
  if (second !== undefined) return undefined;
  return [...name.matchAll(/-/g)]
    .map(({ index }) => all.byName('stack', name.slice(0, index))?.name)
    .findLast((stack) => stack !== undefined);
}

/** A caller sees the images of its stacks, and those of no stack that its services use. */
function shownImages(tx: ReadTransaction, scope: Scope, response: ListImagesResponse) {
  if (scope.includes('')) return response;
  const used = new Set<string>();
  for (const { spec, previousSpec } of tx.list('service'))
    for (const task of [spec?.task, previousSpec?.task])
      for (const { image } of [...(task?.containers ?? []), ...(task?.initContainers ?? [])])
        used.add(imageName(image));
  const isShown = (name: string): boolean => {
    const stack = stackOfImage(unscoped(tx), imageName(name));
    return stack === undefined ? used.has(imageName(name)) : scope.includes(stack);
  };
  const nodes = response.nodes.map((node) => ({
    ...node,
    images: node.images
      .map((image) => ({ ...image, names: image.names.filter(isShown) }))
      .filter(({ names }) => names.length > 0),
  }));
  return { ...response, nodes };
}

/** A write that changes nothing may return an object straight from its transaction, where it is not redacted. */
function shownResult(tx: ReadTransaction, scope: Scope, response: object): object {
  const { service, stack } = response as { service?: Service; stack?: Stack };
  const all = unscoped(tx);
  if (stack !== undefined) return { ...response, stack: scope.shown(all, 'stack', stack) };
  if (service === undefined) return response;
  const isDeployer = scope.roleIn(stackOf(service.spec)) >= Role.DEPLOYER;
  const redacted = isDeployer ? service : withoutValues.service(service);
  return { ...response, service: scope.shown(all, 'service', redacted) };
}

const explained = (error: unknown, { nearMiss }: Scope): unknown =>
  hasCode(error, 'NOT_FOUND') ? (nearMiss ?? error) : error;

/** `handler` was made with `store`, the scoped store of this call. */
export function scopedUnary(handler: AnyHandler, store: Store, scope: Scope): AnyHandler {
  const { method } = scope;
  return async (given, context) => {
    try {
      const request =
        method === methods.updateService
          ? store.view((tx) => operatorUpdate(tx, scope, given as UpdateServiceRequest))
          : given;
      const response = (await handler(request, context)) as object;
      if (method === methods.listImages)
        return store.view((tx) => shownImages(tx, scope, response as ListImagesResponse));
      return method.isRead ? response : store.view((tx) => shownResult(tx, scope, response));
    } catch (error) {
      throw explained(error, scope);
    }
  };
}

export function scopedStream(handler: AnyHandler, scope: Scope): AnyHandler {
  return async function* stream(request, context) {
    try {
      yield* handler(request, context) as AsyncIterable<unknown>;
    } catch (error) {
      throw explained(error, scope);
    }
  };
}
