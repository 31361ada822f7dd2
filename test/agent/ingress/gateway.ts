/** The route of the HTTP API: from the store, through the real HAProxy, to a real gateway. */
import { once } from 'node:events';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { WebSocket } from 'ws';
import { Gateway } from '#gateway';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { ClusterSpec, IngressSpec, ManagerStatus, RootCa } from '#proto';
import type { RoutedService } from '#proto';
import { methods } from '#manager/access/methods';
import { makeRootCa } from '#manager/trust/ca/root-io';
import { makeServerCertificate } from '#manager/trust/ca/server-certificate-io';
import { routedGateway } from '#manager/leader/dispatcher/route-content';
import { gatewayKeyOf } from '#manager/ingress/gateway-route';
import { clusterOf } from '#manager/base/objects/refs';
import { aReadyNode, makeTestControl } from '#test/_support/control';
import { GatewayClient, withoutLogins } from '#test/_support/gateway';
import { RealProxy } from '#test/_support/real-proxy';

const url = 'https://api.test/api/v1/ListServices';

async function started(t: ExecutionContext) {
  const nowMs = Date.now();
  const [root, foreign] = [await makeRootCa('cluster', nowMs), await makeRootCa('cluster', nowMs)];
  const signedBy = (by: typeof root) =>
    makeServerCertificate({ root: by, names: ['127.0.0.1'], nowMs, lifeMs: 86_400_000 });
  const { control, store } = await makeTestControl();
  const clients: string[] = [];
  const gateway = new Gateway({
    ...{ clock: systemClock(), log: silentLogger, metrics: silentMetrics, random: seededRandom(1) },
    ...withoutLogins,
    control,
    methods,
    certificate: await signedBy(root),
    proxyKey: () => gatewayKeyOf(store.view(clusterOf)),
    authenticate: (_, address) => {
      clients.push(address.replace(/:\d+$/, ''));
      return Promise.resolve({ kind: 'local' });
    },
  });
  const gatewayPort = await gateway.listen('127.0.0.1', 0);
  t.teardown(() => gateway.close());
  await store.update((tx) => {
    const spec = ClusterSpec.create({
      gatewayPort,
      ingress: IngressSpec.create({ gatewayHost: 'api.test' }),
    });
    tx.update('cluster', { ...clusterOf(tx), spec, rootCa: RootCa.create(root) });
    tx.create(
      'node',
      aReadyNode('m1', 'm1', {
        managerStatus: ManagerStatus.create({ address: '127.0.0.1:7377' }),
      }),
    );
  });
  const proxy = await RealProxy.create(t);
  proxy.services.set('gateway', store.view(routedGateway) as RoutedService);
  await proxy.certify('api.test');
  await proxy.apply();
  const direct = new GatewayClient(gatewayPort, root.certificatePem);
  t.teardown(() => direct.close());
  return { proxy, gateway, direct, clients, foreign: () => signedBy(foreign) };
}

test("calls and streams pass, with the client's own address, and only to a verified manager", async (t) => {
  const { proxy, gateway, direct, clients, foreign } = await started(t);
  t.deepEqual(proxy.problems, []);
  const headers = {
    'tessera-client': `${'0'.repeat(64)} 192.0.2.1 1`,
    'x-forwarded-for': '192.0.2.1',
  };
  const options = { method: 'POST', localAddress: '127.0.0.9', headers };
  t.is((await proxy.ask(url, options)).status, 200);
  t.is((await direct.call('ListServices', {}, 'token', { headers })).status, 200);

  const socket = new WebSocket(`wss://127.0.0.1:${proxy.host.setup.httpsPort}/api/v1/Watch`, {
    ...{ servername: 'api.test', localAddress: '127.0.0.8' },
    rejectUnauthorized: false,
    headers: { host: 'api.test' },
  });
  await once(socket, 'open');
  socket.send('{}');
  t.regex(String((await once(socket, 'message'))[0]), /^\{"result"/);
  socket.terminate();
  t.deepEqual(clients, ['127.0.0.9', '127.0.0.1', '127.0.0.8']);

  gateway.useCertificate(await foreign());
  t.is((await proxy.ask(url, options)).status, 503);
  t.is(clients.length, 3);
});
