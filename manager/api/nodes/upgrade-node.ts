/** Installs a Tessera package on one node at a time. */
import { ClusterError } from '#lib';
import { NodeRole, UpgradeMethod, UpgradeNodeProgress } from '#proto';
import type { Node, UpgradeNodeHeader, UpgradePackage } from '#proto';
import { printable, untilConnected } from '../../base/agent-requests/index.ts';
import type { AgentExchange } from '../../base/agent-requests/index.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { feed } from './node-uploads.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { findNode } from '../../base/objects/refs.ts';

const packageBytesMax = 512 << 20;
const digestBytes = 32;

function packageOf(header: UpgradeNodeHeader): UpgradePackage {
  const { package: given } = header;
  if (given === undefined || !/^\d[\w.+~-]{0,127}$/.test(given.version))
    throw new ClusterError('INVALID_ARGUMENT', 'the package header has no valid version');
  if (given.digest.length !== digestBytes)
    throw new ClusterError('INVALID_ARGUMENT', 'the package header has no SHA-256 digest');
  if (given.sizeBytes === 0 || given.sizeBytes > packageBytesMax)
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `a package of ${given.sizeBytes} bytes is not valid: send 1 to ${packageBytesMax} bytes`,
    );
  return given;
}

const nameOf = (node: Node): string => node.description?.hostname || node.id;

/** Another manager that the leader cannot reach: with that one down, restarting this one could lose quorum. */
function missingManager(tx: ReadTransaction, options: ControlOptions, node: Node): string {
  const reachable = new Map(options.managerStatus().map((one) => [one.raftId, one.reachable]));
  for (const other of tx.list('node')) {
    const { managerStatus, role } = other;
    if (other.id === node.id || role !== NodeRole.MANAGER) continue;
    if (managerStatus === undefined || reachable.get(managerStatus.raftId) !== true)
      return nameOf(other);
  }
  return '';
}

function requireUpgradable(tx: ReadTransaction, options: ControlOptions, node: Node): void {
  const name = nameOf(node);
  // Agents that do not support the request would never respond.
  if (node.description?.upgradeMethod !== UpgradeMethod.PACKAGE)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `node ${name} does not accept packages: see 'tsctl upgrade plan'`,
    );
  const missing = node.role === NodeRole.MANAGER ? missingManager(tx, options, node) : '';
  if (missing !== '')
    throw new ClusterError(
      'QUORUM_AT_RISK',
      `manager ${name} cannot be restarted: manager ${missing} cannot be reached: start that one first, or demote it`,
    );
}

async function* progressOf(
  options: ControlOptions,
  { nodeId, answers }: AgentExchange,
): AsyncGenerator<UpgradeNodeProgress> {
  for await (const answer of answers) {
    if (answer.kind !== 'upgradeProgress') continue;
    const { status, isInstalling } = answer.upgradeProgress;
    // Without this, its tasks would be replaced if the restart takes longer than a few seconds.
    if (isInstalling) options.expectRestart(nodeId);
    yield UpgradeNodeProgress.create({ status: printable(status), isInstalling });
  }
}

export function upgradeHandlers(options: ControlOptions): Pick<ControlHandlers, 'upgradeNode'> {
  const { store, log } = options;
  let current: string | undefined;
  return {
    async *upgradeNode(request, { signal }) {
      const chunks = request[Symbol.asyncIterator]();
      const first = await chunks.next();
      const part = first.done === true ? undefined : first.value.part;
      if (part?.kind !== 'header')
        throw new ClusterError('INVALID_ARGUMENT', 'the first message must be the package header');
      const given = packageOf(part.header);
      await store.readBarrier(signal);
      const node = store.view((tx) => {
        const found = findNode(tx, part.header.nodeRef);
        requireUpgradable(tx, options, found);
        return found;
      });
      if (current !== undefined)
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `node ${current} is being upgraded: wait until that is done`,
        );
      current = nameOf(node);
      try {
        if (node.id === options.nodeId && (await options.handOver()))
          throw new ClusterError('NOT_LEADER', 'leadership was handed over: try again');
        await untilConnected(options.work, options.clock, [node]);
        log.info('upgrading node', { nodeId: node.id, version: given.version });
        const exchange = options.work.request(node.id, { kind: 'upgrade', upgrade: given });
        const cancel = (error: ClusterError): void => exchange.cancel(error);
        const onAbort = (): void =>
          cancel(new ClusterError('CANCELLED', 'the client disconnected'));
        signal.addEventListener('abort', onAbort, { once: true });
        void feed(options, [{ node, exchange, error: undefined }], 'package', chunks).catch(
          (error: unknown) =>
            cancel(
              error instanceof ClusterError
                ? error
                : new ClusterError('CANCELLED', 'the package upload was interrupted'),
            ),
        );
        yield* progressOf(options, exchange);
      } finally {
        current = undefined;
      }
    },
  };
}
