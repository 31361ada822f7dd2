/** The gRPC health check against real servers on this host. */
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { createServer as createHttpServer } from 'node:http2';
import grpc from '@grpc/grpc-js';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { openNetworkProbe } from '#agent/health/network-probe-io';

/** Answers each service name with the bytes of a HealthCheckResponse, or a gRPC status. */
const answers: Readonly<Record<string, Buffer | grpc.status>> = {
  '': Buffer.of(8, 1),
  db: Buffer.of(8, 2),
  fresh: Buffer.alloc(0),
};

const method = {
  path: '/grpc.health.v1.Health/Check',
  requestStream: false,
  responseStream: false,
  requestSerialize: (bytes: Buffer) => bytes,
  requestDeserialize: (bytes: Buffer) => bytes,
  responseSerialize: (bytes: Buffer) => bytes,
  responseDeserialize: (bytes: Buffer) => bytes,
};

async function grpcServer(
  t: ExecutionContext,
  services: Readonly<Record<string, typeof method>>,
): Promise<number> {
  const server = new grpc.Server();
  t.teardown(() => server.forceShutdown());
  server.addService(services, {
    check: ((call, reply) => {
      const answer = answers[call.request.subarray(2).toString()] ?? grpc.status.NOT_FOUND;
      if (Buffer.isBuffer(answer)) reply(null, answer);
      else reply({ code: answer, details: 'unknown service: 100 %' });
    }) as grpc.handleUnaryCall<Buffer, Buffer>,
  });
  return await new Promise((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (error, port) =>
      error === null ? resolve(port) : reject(error),
    );
  });
}

const check = async (port: number, service = '', timeoutMs = 20_000) => {
  const probe = openNetworkProbe('', '');
  try {
    return await probe.check({ kind: 'grpc', port, service }, timeoutMs);
  } finally {
    probe.close();
  }
};

test('only a service that is SERVING passes', async (t) => {
  const port = await grpcServer(t, { check: method });
  t.is(await check(port), undefined);
  t.is(await check(port, 'db'), 'NOT_SERVING');
  t.is(await check(port, 'fresh'), 'UNKNOWN');
  t.is(await check(port, 'mail'), 'gRPC status 5: unknown service: 100 %');
});

test('a server without the health service, without gRPC, or without a response fails', async (t) => {
  const other = await grpcServer(t, { other: { ...method, path: '/a.B/C' } });
  t.is(await check(other), 'the server has no service grpc.health.v1.Health');
  const web = createHttpServer((_request, response) => response.writeHead(404).end());
  const mute = createServer(() => undefined);
  const plain = createServer((socket) => socket.end('SSH-2.0\r\n'));
  const ports: number[] = [];
  for (const server of [web, mute, plain]) {
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.teardown(() => server.close());
    ports.push((server.address() as AddressInfo).port);
  }
  const [webPort = 0, mutePort = 0, plainPort = 0] = ports;
  t.is(await check(webPort), 'no gRPC: HTTP status 404');
  t.is(await check(mutePort, '', 300), 'no result after 0.3 s');
  t.regex((await check(plainPort)) ?? '', /^(?:no gRPC: |the connection ended)/);
});

test('a closed port fails, and a closed probe cancels its check', async (t) => {
  const server = createServer(() => undefined);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const probe = openNetworkProbe('', '');
  const checked = probe.check({ kind: 'grpc', port, service: '' }, 60_000);
  probe.close();
  await t.throwsAsync(checked, { message: 'the check was cancelled' });
  await new Promise((resolve) => server.close(resolve));
  t.is(await check(port), `nothing accepts connections on port ${port}`);
});
