/**
 * `make bench ONLY=names`: the name server of one host with 1,000 services of 10 tasks, queried over loopback from another
 * process: at maximum rate, and one query at a time.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { NameServer } from '#agent/network/dns/name-server-io';
import { LiveNetworkView } from '#agent/network/view/view';
import {
  Endpoint,
  Network,
  NetworkChanges,
  NetworkService,
  NetworkSpec,
  SubnetConfig,
} from '#proto';
import type { ClientReport } from './names/client.ts';
import type { Row } from './row.ts';

const address = '127.0.0.2';
const port = 5_354;
const serviceCount = 1_000;
const tasksPerService = 10;
const measuredSeconds = 5;

function networkState(): NetworkChanges {
  const subnets = [SubnetConfig.create({ gateway: address })];
  const spec = NetworkSpec.create({ name: 'net' });
  const services = Array.from({ length: serviceCount }, (_, i) => {
    const own = `10.1.${i >> 8}.${i & 255}`;
    const init = { networkId: 'net', serviceId: `s${i}`, name: `web-${i}`, address: own };
    return NetworkService.create(init);
  });
  const endpoints = services.flatMap(({ serviceId }, i) =>
    Array.from({ length: tasksPerService }, (_unused, slot) =>
      Endpoint.create({
        networkId: 'net',
        taskId: `${serviceId}.${slot}`,
        nodeId: 'n2',
        serviceId,
        slot: slot + 1,
        address: `10.${2 + slot}.${i >> 8}.${i & 255}`,
        isServing: true,
      }),
    ),
  );
  const me = { networkId: 'net', taskId: 'me', nodeId: 'n1', address: '127.0.0.1' };
  return NetworkChanges.create({
    isFull: true,
    networks: [Network.create({ id: 'net', spec, allocation: { vni: 4_097, subnets } })],
    services,
    endpoints: [...endpoints, Endpoint.create(me)],
  });
}

async function asked(inFlight: number): Promise<ClientReport> {
  const argv = [address, port, serviceCount, inFlight, measuredSeconds].map(String);
  const child = fork(join(import.meta.dirname, 'names/client.ts'), argv);
  const [report] = (await once(child, 'message')) as [ClientReport];
  return report;
}

const row = (name: string, unit: string, ours: number): Row => ({
  name,
  unit,
  ours,
  peer: null,
  ratio: null,
  bar: null,
  ok: null,
});

export async function bench(): Promise<readonly Row[]> {
  const server = new NameServer({
    nodeId: 'n1',
    clock: systemClock(),
    random: seededRandom(1),
    log: silentLogger,
    metrics: silentMetrics,
    port,
  });
  const view = new LiveNetworkView();
  await server.apply(view, view.apply(networkState()));
  while (server.listening.length === 0) await new Promise((resolve) => setTimeout(resolve, 10));
  try {
    const many = await asked(64);
    const one = await asked(1);
    return [
      row('names, 64 concurrent questions', 'answers/s', many.answers / many.seconds),
      row('names, 64 concurrent questions, p50', 'ms', many.p50Ms),
      row('names, 64 concurrent questions, p99', 'ms', many.p99Ms),
      row('names, 64 concurrent questions, lost', 'datagrams', many.lost),
      row('names, one question at a time, p50', 'ms', one.p50Ms),
      row('names, one question at a time, p99', 'ms', one.p99Ms),
    ];
  } finally {
    server.close();
  }
}
