import test from 'ava';
import {
  Cluster,
  ClusterSpec,
  ControlService,
  CreateServiceResponse,
  GetClusterResponse,
  Service,
  UpdateClusterResponse,
} from '#proto';
import type { MessageCodec } from '#proto';
import { newerPart } from '#manager/store/newer-fields';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';

test('commands without new options work while some managers are old', async (t) => {
  const stored: (Cluster | Service)[] = [];
  const cluster = Cluster.create({ spec: ClusterSpec.create() });
  const daemon = new FakeDaemon()
    .on(ControlService.createService, ({ spec }) => {
      stored.push(Service.create({ spec }));
      return CreateServiceResponse.create();
    })
    .on(ControlService.getCluster, () => GetClusterResponse.create({ cluster }))
    .on(ControlService.updateCluster, ({ spec }) => {
      stored.push(Cluster.create({ spec }));
      return UpdateClusterResponse.create();
    });
  const create = ['service', 'create', '--detach', '--limit-memory', '64M', '--network', 'n'];
  const mounted = ['--mount', 'type=volume,source=a,target=/b', '--publish', '80:80', 'web:1'];
  await tsctl(daemon, [...create, ...mounted]);
  await tsctl(daemon, ['cluster', 'update', '--task-history-limit', '3']);
  const [service, updated] = stored;
  const firstNew = (codec: unknown, object: unknown): string | undefined =>
    newerPart(
      codec as MessageCodec<never>,
      object as Readonly<Record<string, unknown>>,
      undefined,
      0,
    );
  t.truthy(updated);
  t.is(firstNew(Service, service), undefined);
  t.is(firstNew(Cluster, updated), undefined);
});
