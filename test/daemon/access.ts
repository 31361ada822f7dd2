/** Users and tokens on the port of real managers, with the client's own way to connect. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import tls from 'node:tls';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { acceptInvitation, renewCredential } from '#client/device-credential-io';
import { requireManager } from '#client/pinned-root-io';
import { tokenChannel } from '#client/token-channel-io';
import { anonymousClient } from '#daemon/tls/manager-channels-io';
import type { TlsMaterial } from '#daemon/tls/peer-identity';
import { certificateDigest } from '#manager/trust/ca/certificates-io';
import { CertificateAuthorityService, ControlService, NodeRole, Role } from '#proto';
import { SecretSpec, formatToken, frameOf, parseToken } from '#proto';
import type { Method } from '#proto';
import { clientProtocol } from '#proto/client-link-io';
import { callServerStream, callUnary, grpc } from '#proto/rpc';
import { aGrant } from '#test/_support/callers';
import { awaitVoters, cluster } from '#test/_support/daemon-cluster';
import { poll } from '#test/_support/poll';
import type { TestDaemon } from '#test/_support/test-daemon';
import { deadline, foreignRoot, hourMs, materialOf, root } from '#test/_support/tls-port';

const { MANAGER, WORKER } = NodeRole;
const admin = [aGrant(Role.ADMIN)];
const invalid = { code: 'UNAUTHENTICATED', message: /^the token or invitation is not valid/ };

function asRoot<Request, Response>(
  daemon: TestDaemon,
  method: Method<Request, Response>,
  request: Partial<Request> = {},
): Promise<Response> {
  return daemon.call(method, method.request.create(request));
}

function connect(t: ExecutionContext, address: string, token: string) {
  const channel = tokenChannel(token);
  const client = new grpc.Client(address, channel.credentials, channel.options);
  t.teardown(() => client.close());
  const call = <Request, Response>(
    method: Method<Request, Response>,
    request: Partial<Request> = {},
  ) =>
    callUnary(client, method, method.request.create(request), deadline).catch((error: unknown) => {
      throw channel.failure() ?? error;
    });
  return { client, call };
}

test.serial(
  'a token works on a follower at once, for the control API only, until it is removed',
  async (t) => {
    const [leader, follower] = await cluster(t, [MANAGER]);
    if (follower === undefined) return t.fail();
    await awaitVoters(leader, 2);
    const { token } = await poll('the cluster version', () =>
      asRoot(leader, ControlService.createToken, { name: 'ci', grants: admin }),
    );
    // A name that no certificate contains.
    const { client, call } = connect(t, follower.address.replace('127.0.0.1', 'localhost'), token);
    const large = { spec: SecretSpec.create({ name: 'large' }), data: new Uint8Array(400 << 10) };
    t.is((await call(ControlService.createSecret, large)).secret?.spec?.name, 'large');
    t.is((await call(ControlService.getClusterStatus)).voters, 2);
    await t.throwsAsync(call(CertificateAuthorityService.renewCertificate), {
      code: 'UNIMPLEMENTED',
    });
    t.is(await follower.metric('tessera_client_connections'), 1);

    // Any gRPC client can send it, within the limits for strangers.
    const plain = anonymousClient(follower.address, undefined);
    t.teardown(() => plain.close());
    const metadata = new grpc.Metadata();
    metadata.set('authorization', `Bearer ${token}`);
    const plainCall = <Request, Response>(
      method: Method<Request, Response>,
      request: Partial<Request> = {},
    ) => callUnary(plain, method, method.request.create(request), { ...deadline, metadata });
    t.is((await plainCall(ControlService.listSecrets)).secrets.length, 1);
    await t.throwsAsync(plainCall(ControlService.createSecret, large), { code: 'LIMIT_EXCEEDED' });
    await t.throwsAsync(plainCall(CertificateAuthorityService.renewCertificate), {
      code: 'UNAUTHENTICATED',
    });

    const watch = callServerStream(
      client,
      ControlService.watch,
      ControlService.watch.request.create(),
      deadline,
    );
    t.true((await watch.next()).value?.isSnapshot);
    await asRoot(leader, ControlService.removeToken, { ref: 'ci' });
    await t.throwsAsync(Array.fromAsync(watch), { code: 'UNAUTHENTICATED' });
    await t.throwsAsync(call(ControlService.listNodes), invalid);
    await t.throwsAsync(connect(t, leader.address, token).call(ControlService.listNodes), invalid);
    const secret = parseToken(token)?.secret ?? '';
    t.false([...leader.lines, ...follower.lines].some((line) => line.includes(secret)));
  },
);

test.serial(
  'invitations, devices and tokens outlast rotations of the root that they have missed',
  async (t) => {
    const [one] = await cluster(t, []);
    const { token } = await asRoot(one, ControlService.createToken, { name: 'ci', grants: admin });
    const invite = async (name: string): Promise<string> =>
      (await asRoot(one, ControlService.createUser, { name, grants: admin })).invitation?.text ??
      '';
    const [early, late] = [await invite('ann'), await invite('bob')];
    const laptop = { deviceKey: new Uint8Array(32), deviceName: 'laptop' };
    const device = await acceptInvitation(early, laptop);
    t.like(device, { user: 'ann', managers: [one.address] });
    t.is((await acceptInvitation(early, laptop)).token, device.token);
    await t.throwsAsync(
      acceptInvitation(early, { ...laptop, deviceKey: new Uint8Array(32).fill(1) }),
      invalid,
    );

    let digest = '';
    for (const _ of [1, 2]) {
      digest =
        (await asRoot(one, ControlService.rotateRootCertificate)).cluster?.rootRotation?.digest ??
        '';
      await t.notThrowsAsync(connect(t, one.address, token).call(ControlService.getCluster));
      await poll(
        'the new root',
        async () =>
          (await asRoot(one, ControlService.getCluster)).cluster?.rootCa?.digest === digest,
      );
    }
    const renewed = await renewCredential(device.token, [one.address]);
    t.is(parseToken(renewed.token)?.pin, digest);
    for (const text of [
      token,
      device.token,
      renewed.token,
      (await acceptInvitation(late, laptop)).token,
    ])
      t.is((await connect(t, one.address, text).call(ControlService.listNodes)).nodes.length, 1);

    // A stranger who announces more than a token is disconnected without having to send it.
    const port = Number(one.address.split(':')[1]);
    const stranger = tls.connect({
      host: '127.0.0.1',
      port,
      rejectUnauthorized: false,
      ALPNProtocols: [clientProtocol],
    });
    stranger.write(frameOf(new Uint8Array(2_000)).subarray(0, 4));
    t.regex(Buffer.concat(await stranger.toArray()).toString(), /invalid frame length: 2000$/);
  },
);

/** A server with this certificate that offers these roots, and collects what it receives. */
async function serverWith(
  t: ExecutionContext,
  material: TlsMaterial,
  offered: readonly Uint8Array[],
) {
  const { promise: received, resolve } = Promise.withResolvers<string>();
  const [key, cert] = [Buffer.from(material.keyPem), Buffer.from(material.certificatePem)];
  const server = tls.createServer({ key, cert, ALPNProtocols: [clientProtocol] }, (socket) => {
    socket.write(frameOf(Buffer.concat(offered)));
    socket.on('error', () => undefined).on('close', () => resolve(''));
    socket.on('data', (bytes: Buffer) => {
      resolve(bytes.toString());
      socket.destroy();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void server.close());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, received };
}

const pin = certificateDigest(root.certificatePem);

test('a token is sent to a manager of its cluster, and to no other server', async (t) => {
  const token = formatToken({ pin, id: 'a'.repeat(25), secret: 'b'.repeat(64) });
  const receivedBy = async (material: TlsMaterial, ...more: Uint8Array[]) => {
    const server = await serverWith(t, material, [root.certificatePem, ...more]);
    const error = await t.throwsAsync(
      connect(t, server.address, token).call(ControlService.listNodes),
    );
    return { text: await server.received, message: error.message };
  };
  t.true((await receivedBy(await materialOf('m', MANAGER))).text.endsWith(token));

  const worker = await materialOf('w', WORKER);
  const refusals = [
    [/is not a manager/, await receivedBy(worker)],
    [
      /does not belong/,
      await receivedBy(
        await materialOf('m', MANAGER, { root: foreignRoot }),
        foreignRoot.certificatePem,
      ),
    ],
    // A node's certificate is no authority.
    [
      /does not belong/,
      await receivedBy(await materialOf('m', MANAGER, { root: worker }), worker.certificatePem),
    ],
  ] as const;
  for (const [expected, { text, message }] of refusals) {
    t.is(text, '');
    t.regex(message, expected);
  }
});

test("a manager's certificate that has expired is refused", async (t) => {
  const own = new X509Certificate((await materialOf('m', MANAGER)).certificatePem);
  const offered = Buffer.from(root.certificatePem).toString();
  t.throws(() => requireManager(own, offered, pin, Date.now() + 2 * hourMs), {
    message: /check the clock/,
  });
});
