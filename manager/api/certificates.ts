/** The certificates of routes. No response has a key. */
import { GetRouteRootsResponse, ListCertificatesResponse, RetryCertificateResponse } from '#proto';
import { CertificateStatus } from '#proto';
import { rootIds } from '../ingress/certificates/names.ts';
import { retryCertificate } from '../ingress/certificates/retry.ts';
import { certificateStatus } from '../ingress/certificates/status.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { pageOf } from './pages.ts';
import { unscoped } from '../store/unscoped.ts';

type CertificateHandlers = Pick<
  ControlHandlers,
  'listCertificates' | 'getRouteRoots' | 'retryCertificate' | 'renewCertificate'
>;

export function routeCertificateHandlers({ store, clock }: ControlOptions): CertificateHandlers {
  const retry = async (name: string, isForced: boolean): Promise<RetryCertificateResponse> => {
    const host = name.toLowerCase();
    const { value: certificate } = await store.update((tx) => {
      retryCertificate(tx, host, isForced, clock.now());
      return certificateStatus(tx, host, clock.now());
    });
    return RetryCertificateResponse.create({ certificate });
  };
  return {
    async listCertificates({ afterId }, { signal }) {
      await store.readBarrier(signal);
      const tx = store.readSnapshot();
      const { items, nextAfterId } = pageOf(
        tx.list('certificate', afterId),
        ({ id }) => certificateStatus(tx, id, clock.now()),
        (status) => CertificateStatus.encode(status),
      );
      return ListCertificatesResponse.create({ certificates: items, nextAfterId });
    },

    async getRouteRoots(_request, { signal }) {
      await store.readBarrier(signal);
      const pemOf = (id: string): string =>
        new TextDecoder().decode(
          store.view((tx) => unscoped(tx).get('issuer', id)?.certificatePem),
        );
      return GetRouteRootsResponse.create({
        privateNamesPem: pemOf(rootIds.privateNames),
        otherNamesPem: pemOf(rootIds.otherNames),
      });
    },

    retryCertificate: ({ name }) => retry(name, false),
    renewCertificate: ({ name }) => retry(name, true),
  };
}
