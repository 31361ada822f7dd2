/** Who may call which method on a manager's port. Covers every API method, including any added later. */
import test from 'ava';
import { hasCode } from '#lib';
import { Channels, anonymousClient } from '#daemon/tls/manager-channels-io';
import * as proto from '#proto';
import type { Method } from '#proto';
import { callDuplex, callServerStream, callUnary, fromStatus } from '#proto/rpc';
import type { grpc } from '#proto/rpc';
import { awaitReady, cluster } from '../_support/daemon-cluster.ts';

type AnyMethod = Method<unknown, unknown>;

/** Methods that non-managers may call. A method added here needs its own checks on what it returns. */
const open = {
  anonymous: [
    // The provider checks who logs in.
    'Authentication/FinishBrowserLogin',
    'Authentication/PollLogin',
    'Authentication/StartBrowserLogin',
    'Authentication/StartLogin',
    'CertificateAuthority/GetRootCertificate',
    'CertificateAuthority/IssueCertificate',
  ],
  worker: [
    // They check the invitation, token or code in the request.
    'Authentication/AcceptInvitation',
    'Authentication/AcceptLoginLink',
    'Authentication/ExchangeToken',
    'Authentication/FinishBrowserLogin',
    'Authentication/PollLogin',
    'Authentication/RenewCredential',
    'Authentication/StartBrowserLogin',
    'Authentication/StartLogin',
    'CertificateAuthority/GetRootCertificate',
    'CertificateAuthority/IssueCertificate',
    'CertificateAuthority/RenewCertificate',
    'Dispatcher/FindBlob',
    'Dispatcher/GetNodeData',
    'Dispatcher/Session',
    'Dispatcher/Work',
  ],
};

const nameOf = ({ path }: AnyMethod): string => path.replace('/tessera.v1.', '');

const methods = Object.entries(proto)
  .filter(([name]) => name.endsWith('Service'))
  .flatMap(([, value]) => Object.values(value) as readonly unknown[])
  .filter(
    (value): value is AnyMethod => typeof value === 'object' && value !== null && 'path' in value,
  );

/** The error of a call with an empty request; undefined if it is answered. */
async function refusal(client: grpc.Client, method: AnyMethod): Promise<unknown> {
  const limits = { deadlineMs: 60_000 };
  const request = method.request.create();
  try {
    if (method.requestStream) {
      const call = callDuplex(client, method, limits);
      call.end();
      for await (const _ of call) break;
    } else if (method.responseStream)
      for await (const _ of callServerStream(client, method, request, limits)) break;
    else await callUnary(client, method, request, limits);
    return undefined;
  } catch (error) {
    return fromStatus(error);
  }
}

test('only managers may call a method, unless it is listed here', async (t) => {
  const [one, two] = await cluster(t, [proto.NodeRole.WORKER]);
  if (two === undefined) return t.fail();
  await awaitReady(one, 2);
  t.true(methods.length > 80, `${methods.length} methods`);
  const channels = new Channels(await two.material());
  t.teardown(() => channels.close());
  const stranger = anonymousClient(one.address, undefined);
  t.teardown(() => stranger.close());
  const callers = [
    ['anonymous', stranger, 'UNAUTHENTICATED'],
    ['worker', channels.channelFor(one.address), 'PERMISSION_DENIED'],
  ] as const;
  for (const [who, client, code] of callers) {
    const answered: string[] = [];
    for (const method of methods) {
      const error = await refusal(client, method);
      const isLocal = method.path.startsWith('/tessera.v1.Local/');
      if (!hasCode(error, isLocal ? 'UNIMPLEMENTED' : code)) answered.push(nameOf(method));
    }
    t.deepEqual(answered.toSorted(), open[who], who);
  }
});
