import { assert } from '#lib';
import { RotateRootCertificateResponse } from '#proto';
import type { RotateRootCertificateRequest } from '#proto';
import { invalid } from '#spec/validation';
import type { RootKeyPair } from '../../trust/ca/signer.ts';
import { startRootRotation } from '../../cluster/write-cluster.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { redactCluster } from '../../base/objects/redact.ts';
import { clusterOf } from '../../base/objects/refs.ts';

/** Starts a rotation of the root certificate; `RootRotator` on the leader completes it. */
export function rootRotationHandlers(
  options: ControlOptions,
): Pick<ControlHandlers, 'rotateRootCertificate'> {
  const { clock, log, store } = options;
  return {
    async rotateRootCertificate(request, context) {
      const given = givenRoot(request);
      await store.readBarrier(context.signal);
      const { id: clusterId, rootCa: current } = store.view(clusterOf);
      assert(current !== undefined, 'the cluster has a root certificate');
      const nowMs = clock.now();
      const next = await options.makeSuccessor({ clusterId, current, given, nowMs });
      const result = await store.update((tx) =>
        startRootRotation(
          tx,
          { digest: current.digest, next, certificateLifeMs: request.certificateLifeMs },
          nowMs,
        ),
      );
      log.info('root certificate rotation started', { digest: next.digest });
      const cluster = committed(result, 'cluster', result.value);
      return RotateRootCertificateResponse.create({ cluster: redactCluster(cluster) });
    },
  };
}

function givenRoot(request: RotateRootCertificateRequest): RootKeyPair | undefined {
  const { certificatePem, keyPem } = request;
  if (certificatePem.length === 0 && keyPem.length === 0) return undefined;
  if (certificatePem.length > 0 && keyPem.length > 0) return { certificatePem, keyPem };
  throw invalid('key_pem', 'a root certificate and its key must be given together');
}
