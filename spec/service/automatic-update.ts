/** Records which update settings of a service with routes were not named, so that the managers choose them. */
import { UpdateOrder } from '#proto';
import type { AutomaticUpdate, ServiceSpec } from '#proto';
import type { Flags } from './settings/settings.ts';

export const allAutomatic: AutomaticUpdate = {
  updateOrder: true,
  rollbackOrder: true,
  failureAction: true,
};

const hasTargets = ({ routes }: ServiceSpec): boolean =>
  routes.some(({ redirect }) => redirect === undefined);

/** What was open before a change. A service with routes and without the record keeps the settings that it has. */
export function automaticOf(spec: ServiceSpec): AutomaticUpdate | undefined {
  if (hasTargets(spec)) return spec.automaticUpdate;
  const isOpen = spec.update === undefined;
  return { updateOrder: isOpen, failureAction: isOpen, rollbackOrder: spec.rollback === undefined };
}

/** `spec` with the settings of `open` that `flags` does not name. */
export function withAutomaticUpdate(
  spec: ServiceSpec,
  open: AutomaticUpdate | undefined,
  flags: Flags,
): ServiceSpec {
  const { automaticUpdate: _, ...rest } = spec;
  if (open === undefined || !hasTargets(spec)) return rest;
  const updateOrder = open.updateOrder && flags['updateOrder'] === undefined;
  // Who asks for stop-first does not want two versions at once in a rollback either.
  const mayOverlap = updateOrder || spec.update?.order === UpdateOrder.START_FIRST;
  const automaticUpdate = {
    updateOrder,
    rollbackOrder: mayOverlap && open.rollbackOrder && flags['rollbackOrder'] === undefined,
    failureAction: open.failureAction && flags['updateFailureAction'] === undefined,
  };
  return Object.values(automaticUpdate).includes(true) ? { ...rest, automaticUpdate } : rest;
}
