/**
 * Rotation of the root certificate. Pure. While `cluster.root_rotation` is set, the new root signs and both are trusted.
 * Each node renews its certificate when it gets the new root, and reports which root signed its certificate. When all have
 * one from the new root, that becomes `cluster.root_ca`, with new join tokens, and the old root is no longer trusted.
 */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { NodeRole, RootCa, RootRotation } from '#proto';
import type { Cluster, JoinTokens, Node } from '#proto';
import { effectiveRole } from './roles.ts';
import type { RootKeyPair, Successor } from './signer.ts';

/** Maximum rotations that can be superseded in a row: certificates from each of their roots may still be in use. */
const replacedMax = 16;
/** A token outlasts this many completed rotations. */
const formerRootsMax = 32;

/** The root that currently signs node certificates; undefined while a manager has no state yet. */
export function signingRoot(cluster: Cluster | undefined): RootKeyPair | undefined {
  const { rootCa, rootRotation } = cluster ?? {};
  return rootRotation ?? rootCa;
}

/** The digest of the root that currently signs. */
export function signingDigest(cluster: Cluster | undefined): string {
  return cluster?.rootRotation?.digest ?? cluster?.rootCa?.digest ?? '';
}

/** All trusted roots in PEM, the signing one first. */
export function trustBundle(cluster: Cluster | undefined): Uint8Array {
  const { rootCa, rootRotation } = cluster ?? {};
  const old = rootCa?.certificatePem ?? new Uint8Array(0);
  if (rootRotation === undefined) return old;
  const { certificatePem, replacedCertificatesPem } = rootRotation;
  return joined([certificatePem, old, ...replacedCertificatesPem]);
}

/** The certificates in PEM that lead from earlier roots to the trusted ones, oldest first. */
export function rootHistory(cluster: Cluster | undefined): Uint8Array {
  return joined([...(cluster?.formerRootsPem ?? []), trustBundle(cluster)]);
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

/**
 * The cluster with a rotation to `next`. It supersedes a running rotation, whose root stays trusted until the new
 * rotation has completed. FAILED_PRECONDITION when too many rotations were superseded in a row.
 */
export function withRotation(cluster: Cluster, next: Successor, nowMs: Ms): Cluster {
  const before = cluster.rootRotation;
  if (before?.digest === next.digest) return cluster;
  const replaced =
    before === undefined ? [] : [before.certificatePem, ...before.replacedCertificatesPem];
  if (replaced.length > replacedMax)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `${replacedMax} rotations were superseded before they completed: wait for this one first, see 'tsctl cluster status'`,
    );
  const rootRotation = RootRotation.create({
    ...next,
    replacedCertificatesPem: replaced,
    startedAtMs: nowMs,
  });
  return { ...cluster, rootRotation };
}

/** The nodes that do not have a certificate from the new root yet. */
export function nodesToRenew(
  rotation: Pick<RootRotation, 'digest'>,
  nodes: Iterable<Node>,
): readonly Node[] {
  return [...nodes].filter((node) => node.description?.certificateRoot !== rotation.digest);
}

/** The cluster after the rotation: with the new root, and join tokens that pin it. */
export function withNewRoot(cluster: Cluster, tokensOf: (digest: string) => JoinTokens): Cluster {
  const { rootRotation } = cluster;
  if (rootRotation === undefined) return cluster;
  const { certificatePem, keyPem, digest } = rootRotation;
  const rootCa = RootCa.create({ certificatePem, keyPem, digest, joinTokens: tokensOf(digest) });
  const former = cluster.rootCa?.certificatePem ?? new Uint8Array(0);
  const link = joined([former, rootRotation.crossCertificatePem]);
  const formerRootsPem = [...cluster.formerRootsPem, link].slice(-formerRootsMax);
  return { ...cluster, rootCa, rootRotation: undefined, formerRootsPem };
}

/** Managers whose version does not support root rotation and would lose it on becoming the leader. */
export function managersWithoutRotation(nodes: Iterable<Node>): readonly Node[] {
  return [...nodes].filter(
    (node) =>
      (effectiveRole(node) === NodeRole.MANAGER || node.managerStatus !== undefined) &&
      (node.description?.certificateRoot ?? '') === '',
  );
}
