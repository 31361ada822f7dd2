/** Workloads with given pods and containers, for tests of their conversion. */
import { ContainerSpec, ServiceSpec, TaskSpec } from '#proto';
import type { ConvertedManifests } from '#spec/kubernetes/index';
import { object, serviceOf, workload } from './manifests.ts';

/** The Deployment `web`, unless `rest` names another kind. */
export const web = (container: object = {}, pod: object = {}, rest: object = {}) => ({
  ...workload('web', {
    ...rest,
    pod: { containers: [{ name: 'web', image: 'app:1', ...container }], ...pod },
  }),
  ...('kind' in rest && rest.kind === 'DaemonSet' ? { apiVersion: 'apps/v1' } : {}),
});

export const webService = (converted: ConvertedManifests): ServiceSpec =>
  serviceOf(converted, 'web') ?? ServiceSpec.create();

export const webTask = (converted: ConvertedManifests): TaskSpec =>
  webService(converted).task ?? TaskSpec.create();

export const webContainer = (converted: ConvertedManifests): ContainerSpec =>
  webTask(converted).containers[0] ?? ContainerSpec.create();

export const secret = (name: string, stringData: object) => object('Secret', name, { stringData });
export const configMap = (name: string, data: object) => object('ConfigMap', name, { data });
