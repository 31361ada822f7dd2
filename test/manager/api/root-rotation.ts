import test from 'ava';
import { RootCa, RotateRootCertificateRequest, toJson } from '#proto';
import { Cluster, GetClusterRequest, NodeDescription, NodeRole } from '#proto';
import { makeRootCa } from '#manager/trust/ca/certificates-io';
import { aCall, aReadyNode, makeTestControl } from '#test/_support/control';
import type { TestControl } from '#test/_support/control';

const hourMs = 3_600_000;

async function withRoot(certificateRoot: string): Promise<TestControl> {
  const parts = await makeTestControl();
  const root = await makeRootCa('cluster', Date.now());
  await parts.store.update((tx) => {
    const cluster = tx.get('cluster', 'cluster') ?? Cluster.create();
    tx.update('cluster', { ...cluster, rootCa: RootCa.create({ ...root, digest: 'old' }) });
    tx.create(
      'node',
      aReadyNode('m1', 'host1', {
        role: NodeRole.MANAGER,
        description: NodeDescription.create({ hostname: 'host1', certificateRoot }),
      }),
    );
  });
  return parts;
}

const request = (more: Partial<RotateRootCertificateRequest> = {}) =>
  RotateRootCertificateRequest.create(more);

test('the keys of the new and the old root are never returned', async (t) => {
  const { control, store } = await withRoot('old');
  const started = await control.rotateRootCertificate(request(), aCall());
  const read = await control.getCluster(GetClusterRequest.create(), aCall());
  const stored = store.view((tx) => tx.get('cluster', 'cluster'));
  t.true((stored?.rootRotation?.keyPem.length ?? 0) > 100);
  for (const cluster of [started.cluster, read.cluster]) {
    t.is(cluster?.rootRotation?.digest, stored?.rootRotation?.digest);
    t.is(cluster?.rootRotation?.keyPem.length, 0);
    t.is(cluster?.rootCa?.keyPem.length, 0);
    const shown = JSON.stringify(toJson(Cluster, cluster ?? Cluster.create()));
    t.false(shown.includes(Buffer.from(stored?.rootRotation?.keyPem ?? []).toString('base64')));
  }
});

test('a rotation does not start if a manager does not support it, and the error names it', async (t) => {
  const { control, store } = await withRoot('');
  await t.throwsAsync(control.rotateRootCertificate(request(), aCall()), {
    code: 'FAILED_PRECONDITION',
    message: /host1: update tesserad there/,
  });
  t.is(store.view((tx) => tx.get('cluster', 'cluster'))?.rootRotation, undefined);
});

test('the lifetime of node certificates can be changed with the root', async (t) => {
  const { control } = await withRoot('old');
  const certificateLifeMs = 48 * hourMs;
  const { cluster } = await control.rotateRootCertificate(request({ certificateLifeMs }), aCall());
  t.is(cluster?.spec?.certificateLifeMs, certificateLifeMs);
  t.is(cluster?.certificateLifeMaxMs, 90 * 24 * hourMs, 'removed nodes are refused for so long');
  const short = control.rotateRootCertificate(request({ certificateLifeMs: 1 }), aCall());
  await t.throwsAsync(short, { message: /--cert-expiry/ });
});

test('a root certificate without its key is refused, and workers are not authorized', async (t) => {
  const { control } = await withRoot('old');
  const half = request({ certificatePem: new Uint8Array([1]) });
  await t.throwsAsync(control.rotateRootCertificate(half, aCall()), {
    message: /must be given together/,
  });
  const worker = aCall({ kind: 'node', nodeId: 'w1', role: NodeRole.WORKER });
  await t.throwsAsync(control.rotateRootCertificate(request(), worker), {
    code: 'PERMISSION_DENIED',
  });
});
