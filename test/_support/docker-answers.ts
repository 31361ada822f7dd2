/** The fields that Docker's clients read from answers without a check, in the forms that they can parse. */
import * as v from 'valibot';

const text = (pattern: RegExp) => v.pipe(v.string(), v.regex(pattern));
const some = <Item extends v.GenericSchema>(item: Item) => v.pipe(v.array(item), v.minLength(1));
const integer = v.pipe(v.number(), v.integer());
const positive = v.pipe(integer, v.minValue(1));
const time = text(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?Z$/);
const seconds = v.pipe(integer, v.maxValue(1e10));
const address = text(/^\d+(?:\.\d+){3}$/);
const masked = text(/^\d+(?:\.\d+){3}\/\d+$/);
const id = text(/^[\da-z]{25}$/);
const longId = text(/^[\da-f]{64}$/);
const digest = text(/^sha256:[\da-f]{64}$/);
const labels = v.record(v.string(), v.string());
const meta = { ID: id, Version: v.object({ Index: positive }), CreatedAt: time, UpdatedAt: time };
const taskSpec = v.object({ ContainerSpec: v.object({ Image: v.string() }) });
const names = { RepoTags: some(v.string()), RepoDigests: v.array(v.string()) };
const containerName = text(/^\/\w/);
const swarmLabels = v.object({
  'com.docker.swarm.task': v.literal(''),
  'com.docker.swarm.task.id': id,
  'com.docker.swarm.task.name': v.string(),
  'com.docker.swarm.node.id': id,
  'com.docker.swarm.service.id': id,
  'com.docker.swarm.service.name': v.string(),
});
const NetworkSettings = v.object({
  Networks: v.pipe(
    v.record(
      v.string(),
      v.object({ NetworkID: id, IPAddress: address, Gateway: v.union([v.literal(''), address]) }),
    ),
    v.minEntries(1),
  ),
});
const cpu = v.object({
  cpu_usage: v.object({ total_usage: positive }),
  system_cpu_usage: positive,
  online_cpus: positive,
});

/** Services, tasks and containers are those of a running replicated service on an overlay network. */
const answers = {
  info: v.object({
    Swarm: v.object({
      ...{ NodeID: id, NodeAddr: address, LocalNodeState: v.string(), Error: v.string() },
      ...{ ControlAvailable: v.boolean(), Nodes: positive, Managers: positive },
      RemoteManagers: some(v.object({ NodeID: id, Addr: v.string() })),
      Cluster: v.object(meta),
    }),
  }),
  swarm: v.object({
    ...meta,
    Spec: v.looseObject({}),
    JoinTokens: v.object({ Worker: text(/./), Manager: text(/./) }),
  }),
  node: v.object({
    ...meta,
    Spec: v.looseObject({ Role: v.string(), Availability: v.string() }),
    Description: v.object({ Hostname: v.string() }),
    Status: v.object({ State: v.string(), Addr: address }),
  }),
  service: v.object({
    ...meta,
    Spec: v.looseObject({
      Labels: labels,
      Mode: v.object({ Replicated: v.object({ Replicas: integer }) }),
      EndpointSpec: v.looseObject({ Mode: v.literal('vip') }),
      TaskTemplate: v.looseObject({ ContainerSpec: v.looseObject({ Image: v.string() }) }),
    }),
    Endpoint: v.object({ VirtualIPs: some(v.object({ NetworkID: id, Addr: masked })) }),
  }),
  task: v.object({
    ...{ ...meta, ServiceID: id, NodeID: id, Slot: positive, Spec: taskSpec },
    Status: v.object({ Timestamp: time, ContainerStatus: v.object({ ContainerID: longId }) }),
    NetworksAttachments: some(v.object({ Network: v.object({ ID: id }), Addresses: some(masked) })),
  }),
  file: v.object({ ...meta, Spec: v.looseObject({ Name: v.string(), Labels: labels }) }),
  network: v.object({
    ...{ Id: id, Name: v.string(), Created: time, Scope: v.literal('swarm'), Labels: labels },
    IPAM: v.object({ Config: some(v.object({ Subnet: masked })) }),
  }),
  volume: v.object({ Name: v.string(), Driver: v.string(), Labels: labels }),
  listedContainer: v.object({
    ...{ Id: longId, Names: some(containerName), Created: seconds, Labels: swarmLabels },
    ...{ State: v.literal('running'), Status: text(/^Up /), NetworkSettings },
  }),
  container: v.object({
    ...{ Id: longId, Name: containerName, Created: time, NetworkSettings },
    State: v.object({ StartedAt: time, FinishedAt: v.literal('0001-01-01T00:00:00Z') }),
    Config: v.object({ Tty: v.boolean(), Labels: swarmLabels }),
  }),
  stats: v.object({
    ...{ id: longId, name: containerName, read: time, cpu_stats: cpu, precpu_stats: cpu },
    memory_stats: v.object({
      ...{ usage: positive, limit: positive },
      stats: v.object({ inactive_file: integer }),
    }),
    networks: v.record(v.string(), v.object({ rx_bytes: integer, tx_bytes: integer })),
    blkio_stats: v.object({
      io_service_bytes_recursive: some(v.object({ op: text(/^[rw]/i), value: integer })),
    }),
    pids_stats: v.object({ current: positive }),
  }),
  exec: v.object({
    ...{ ID: longId, ContainerID: longId, Running: v.boolean(), Pid: integer },
    ...{ ExitCode: v.nullable(integer), ProcessConfig: v.object({ entrypoint: v.string() }) },
  }),
  event: v.object({
    ...{ Type: v.string(), Action: v.string(), scope: v.string(), time: seconds },
    ...{ timeNano: positive, id: longId, status: v.string(), from: v.string() },
    Actor: v.object({
      ID: longId,
      Attributes: v.looseObject({ image: v.string(), name: text(/^\w/) }),
    }),
  }),
  listedImage: v.object({ Id: digest, ...names, Created: seconds, Size: positive }),
  image: v.object({ Id: digest, ...names, Config: v.object({}) }),
  layer: v.object({
    ...{ Id: v.string(), Created: seconds, CreatedBy: v.string(), Size: integer },
    ...{ Tags: v.nullable(v.array(v.string())), Comment: v.string() },
  }),
};

type Answers = typeof answers;

/** Throws with the paths of the fields that are wrong. */
export function checked<Kind extends keyof Answers>(
  kind: Kind,
  answer: unknown,
): v.InferOutput<Answers[Kind]> {
  const result = v.safeParse(answers[kind], answer);
  if (result.success) return result.output;
  throw new Error(`${kind}: ${v.summarize(result.issues)}\nin ${JSON.stringify(answer)}`);
}
