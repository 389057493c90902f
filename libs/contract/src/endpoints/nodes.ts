import { z } from 'zod';

import { NodeAvailability, NodeRole, NodeSpec, NodeState } from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryFlag, QueryList, Ref, Removed, Version, changed, listShape, page } from '../schemas/query.ts';
import { NodeView } from '../schemas/views.ts';
import { ExplainView } from '../schemas/why.ts';

const NodeParams = z.strictObject({ node: Ref });

export const NodePatch = z.strictObject({
  name: z.string().max(255).nullable().optional(),
  /** Merge patch: `null` removes a label. */
  labels: z.record(z.string().min(1).max(1024), z.string().max(65_536).nullable()).optional(),
  role: NodeRole.optional(),
  availability: NodeAvailability.optional(),
});
export type NodePatch = z.infer<typeof NodePatch>;

export const nodeEndpoints = {
  listNodes: endpoint({
    method: 'GET',
    path: '/nodes',
    tag: 'nodes',
    summary: 'List nodes. `label` filters by engine label, `nodeLabel` by node label',
    access: 'node.read',
    scope: 'cluster',
    query: z.strictObject({
      ...listShape,
      nodeLabel: QueryList.optional(),
      role: NodeRole.optional(),
      availability: NodeAvailability.optional(),
      state: NodeState.optional(),
    }),
    response: page(NodeView),
  }),
  explainNode: endpoint({
    method: 'GET',
    path: '/nodes/:node/explain',
    tag: 'nodes',
    summary: 'Diagnose a node: the problem, its start time, its cause and a remedy',
    access: 'node.read',
    scope: 'cluster',
    params: NodeParams,
    response: ExplainView,
  }),
  getNode: endpoint({
    method: 'GET',
    path: '/nodes/:node',
    tag: 'nodes',
    summary: 'Get a node by ID or name. `self` is the node that serves the request',
    access: 'node.read',
    scope: 'cluster',
    params: NodeParams,
    response: NodeView,
  }),
  patchNode: endpoint({
    method: 'PATCH',
    path: '/nodes/:node',
    tag: 'nodes',
    summary: 'Update the labels, availability (active, pause, drain) or role of a node',
    access: 'node.operate',
    scope: 'cluster',
    params: NodeParams,
    query: z.strictObject({ version: Version.optional() }),
    body: NodePatch,
    response: changed(NodeView),
    example: { availability: 'drain' },
  }),
  putNode: endpoint({
    method: 'PUT',
    path: '/nodes/:node',
    tag: 'nodes',
    summary: 'Replace the spec of a node',
    access: 'node.write',
    scope: 'cluster',
    params: NodeParams,
    query: z.strictObject({ version: Version.optional() }),
    body: NodeSpec,
    response: changed(NodeView),
    example: { role: 'worker', availability: 'active', labels: { zone: 'east' } },
  }),
  removeNode: endpoint({
    method: 'DELETE',
    path: '/nodes/:node',
    tag: 'nodes',
    summary:
      'Remove a node that is down. `force` removes a node in any state. While at-most-once tasks may run on it, `poweredOff` must confirm that it is off',
    access: 'node.write',
    scope: 'cluster',
    params: NodeParams,
    query: z.strictObject({ force: QueryFlag.optional(), poweredOff: QueryFlag.optional() }),
    response: Removed,
  }),
  failOverNodes: endpoint({
    method: 'POST',
    path: '/nodes/failover',
    tag: 'nodes',
    summary:
      'Replace the tasks of held or disconnected nodes now, and return the nodes that changed. `poweredOff` also releases at-most-once tasks, and requires `node.write`',
    access: 'node.operate',
    scope: 'cluster',
    body: z.strictObject({
      nodes: z.array(Ref).max(1000).optional(),
      /** Selects every held or disconnected node instead of `nodes`. */
      all: z.boolean().optional(),
      /** Confirms that nothing runs on `nodes`. */
      poweredOff: z.boolean().optional(),
    }),
    response: z.strictObject({ rev: Removed.shape.rev, items: z.array(NodeView) }),
    example: { all: true },
  }),
  acceptNodeClone: endpoint({
    method: 'POST',
    path: '/nodes/:node/accept',
    tag: 'nodes',
    summary:
      'Let a host that was rejected as a clone replace a node that is down. It runs the tasks on its own copy of the volumes',
    access: 'node.write',
    scope: 'cluster',
    params: NodeParams,
    body: z.strictObject({
      /** One of `clones.rejected` of the node. Required if there are several. */
      addr: z.string().max(64).optional(),
    }),
    response: changed(NodeView),
    example: { addr: '10.0.0.9' },
  }),
  promoteNode: endpoint({
    method: 'POST',
    path: '/nodes/:node/promote',
    tag: 'nodes',
    summary: 'Promote a worker to manager',
    access: 'node.write',
    scope: 'cluster',
    params: NodeParams,
    response: changed(NodeView),
  }),
  demoteNode: endpoint({
    method: 'POST',
    path: '/nodes/:node/demote',
    tag: 'nodes',
    summary: 'Demote a manager to worker. Fails if the cluster would lose quorum',
    access: 'node.write',
    scope: 'cluster',
    params: NodeParams,
    response: changed(NodeView),
  }),
};
