/** A service as Docker's clients read it. Pure. */
import { ServiceSpec, UpdateState, UpdateStateNames, replicasOf } from '#proto';
import { PublishMode } from '#proto';
import type { Service, ServiceCounts } from '#proto';
import { metaJson, timeText } from '../http/times.ts';
import { addressesWithPrefix } from '../objects/network-json.ts';
import type { NetworksById } from '../objects/network-json.ts';
import { isSame } from '../specs/is-same.ts';
import { shownSpec } from '../specs/notes.ts';
import type { DockerSpec } from '../specs/schema.ts';
import { asSwarmReturns, portToDocker } from '../specs/to-docker.ts';

/** An autoscaled service has the number of replicas that it has now. */
export function specOfService(service: Service): DockerSpec {
  const { spec = ServiceSpec.create(), imageDigests } = service;
  const shown = asSwarmReturns(shownSpec(spec, imageDigests));
  if (spec.autoscale === undefined) return shown;
  return { ...shown, Mode: { Replicated: { Replicas: replicasOf(service) } } };
}

/**
 * Docker forgets a finished update with the next change. Its CLI relies on that: it would not wait for the tasks of
 * `docker service scale` otherwise.
 */
function isSuperseded({
  spec,
  previousSpec,
  imageDigests,
  previousImageDigests,
}: Service): boolean {
  return (
    previousSpec !== undefined &&
    isSame(
      [spec?.task, spec?.endpoint, imageDigests],
      [previousSpec.task, previousSpec.endpoint, previousImageDigests],
    )
  );
}

function updateStatusJson(service: Service) {
  const { updateStatus: status } = service;
  if (status === undefined || status.state === UpdateState.NONE) return undefined;
  const isFinished =
    status.state === UpdateState.COMPLETED || status.state === UpdateState.ROLLBACK_COMPLETED;
  if (isFinished && isSuperseded(service)) return undefined;
  return {
    State: UpdateStateNames[status.state]?.toLowerCase(),
    StartedAt: timeText(status.startedAtMs),
    CompletedAt: status.completedAtMs === 0 ? undefined : timeText(status.completedAtMs),
    Message: status.message,
  };
}

function endpointJson({ spec, endpoint }: Service, shown: DockerSpec, networks: NetworksById) {
  const onHosts = (spec?.endpoint?.ports ?? []).filter(({ mode }) => mode === PublishMode.HOST);
  const ports = [...(endpoint?.ports ?? []), ...onHosts].map(portToDocker);
  const addresses = (endpoint?.virtualAddresses ?? []).flatMap((one) =>
    addressesWithPrefix(networks.get(one.networkId), one)
      .slice(0, 1)
      .map((Addr) => ({ NetworkID: one.networkId, Addr })),
  );
  return {
    Spec: shown.EndpointSpec,
    Ports: ports.length === 0 ? undefined : ports,
    VirtualIPs: addresses.length === 0 ? undefined : addresses,
  };
}

export function serviceJson(service: Service, networks: NetworksById, counts?: ServiceCounts) {
  const { previousSpec, previousImageDigests, jobStatus } = service;
  const Spec = specOfService(service);
  return {
    ID: service.id,
    ...metaJson(service.meta),
    Spec,
    PreviousSpec: previousSpec && asSwarmReturns(shownSpec(previousSpec, previousImageDigests)),
    Endpoint: endpointJson(service, Spec, networks),
    UpdateStatus: updateStatusJson(service),
    ServiceStatus: counts && {
      RunningTasks: counts.running,
      // For a replicated job, Docker gives the number that may run at once.
      DesiredTasks: Spec.Mode?.ReplicatedJob?.MaxConcurrent ?? counts.desired,
      CompletedTasks: counts.completed,
    },
    JobStatus: jobStatus && {
      JobIteration: { Index: jobStatus.lastRun },
      LastExecution: timeText(jobStatus.lastStartAtMs),
    },
  };
}
