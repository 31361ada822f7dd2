import {
  GetNodeResponse,
  ListNodesResponse,
  Node,
  RemoveNodeResponse,
  UpdateNodeResponse,
} from '#proto';
import type {
  GetNodeRequest,
  ListNodesRequest,
  RemoveNodeRequest,
  UpdateNodeRequest,
} from '#proto';
import { removeNode, updateNode, validateNodeSpec } from '../../cluster/write-node.ts';
import { committed } from '../committed.ts';
import { withManagerStatus } from '../cluster/manager-status.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pageOf } from '../pages.ts';
import { findNode } from '../../base/objects/refs.ts';

type NodeHandlers = Pick<ControlHandlers, 'listNodes' | 'getNode' | 'updateNode' | 'removeNode'>;

/** Nodes: read, update (labels, taints, availability, role), remove. */
export function nodeHandlers(options: ControlOptions): NodeHandlers {
  const { store } = options;
  const shown = (node: Node): Node => withManagerStatus(node, options.managerStatus());
  return {
    async listNodes(request: ListNodesRequest, context) {
      await store.readBarrier(context.signal);
      const { items: nodes, nextAfterId } = store.view((tx) =>
        pageOf(tx.list('node', request.afterId), shown, (node) => Node.encode(node)),
      );
      return ListNodesResponse.create({ nodes, nextAfterId });
    },
    async getNode(request: GetNodeRequest, context) {
      await store.readBarrier(context.signal);
      const node = store.view((tx) => findNode(tx, request.ref));
      return GetNodeResponse.create({ node: shown(node) });
    },
    async updateNode(request: UpdateNodeRequest) {
      if (request.spec !== undefined) validateNodeSpec(request.spec);
      const result = await store.update((tx) => updateNode(tx, options, request));
      options.log.info('node updated', { nodeId: result.value });
      const node = committed(result, 'node', result.value);
      return UpdateNodeResponse.create({ node: shown(node) });
    },
    async removeNode(request: RemoveNodeRequest) {
      return RemoveNodeResponse.create({ warnings: await removeNode(options, request) });
    },
  };
}
