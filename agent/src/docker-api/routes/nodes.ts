import {
  DockerNodeSpec,
  matchesExactly,
  matchesLabels,
  matchesPrefix,
  nodeSpecFromDocker,
  nodeToDocker,
  parseBody,
} from '@skep/docker-api';
import { SwarmError } from '@skep/kernel';
import type { Node } from '@skep/model';

import type { DockerApiContext } from '../context.ts';
import type { Exchange } from '../http/exchange.ts';
import { route, type Route } from '../http/router.ts';
import { nodeTlsInfoOf } from './cluster-summary.ts';
import { onManager } from './swarm-access.ts';
import { versionParameter } from './version-parameter.ts';

export function nodeRoutes(context: DockerApiContext): Route[] {
  return [
    route('GET /nodes', (exchange) => list(context, exchange)),
    route('GET /nodes/{id}', async (exchange) => {
      const ref = exchange.param('id');
      const [node, cluster] = await onManager(context, { kind: 'node', ref }, (swarm) =>
        Promise.all([swarm.call('getNode', { params: { node: ref } }), swarm.call('getCluster')]),
      );
      exchange.sendJson(200, nodeToDocker(node, nodeTlsInfoOf(node, cluster)));
    }),
    route('POST /nodes/{id}/update', async (exchange) => {
      const body = parseBody(DockerNodeSpec, await exchange.requiredJson());
      const version = versionParameter(exchange, 'node');
      const spec = nodeSpecFromDocker(body);
      const ref = exchange.param('id');
      await onManager(context, { kind: 'node', ref }, (swarm) =>
        swarm.call('putNode', { params: { node: ref }, query: { version }, body: spec }),
      );
      exchange.sendEmpty(200);
    }),
    route('DELETE /nodes/{id}', async (exchange) => {
      const ref = exchange.param('id');
      const force = exchange.flag('force');
      await onManager(context, { kind: 'node', ref }, (swarm) =>
        swarm.call('removeNode', { params: { node: ref }, query: force ? { force } : {} }),
      );
      exchange.sendEmpty(200);
    }),
  ];
}

async function list(context: DockerApiContext, exchange: Exchange): Promise<void> {
  const filters = exchange.filters(['id', 'label', 'membership', 'name', 'node.label', 'role']);
  for (const role of filters.get('role') ?? []) {
    if (role !== 'worker' && role !== 'manager') {
      throw new SwarmError('invalid_argument', `Invalid role filter: '${role}'`);
    }
  }
  for (const membership of filters.get('membership') ?? []) {
    if (membership !== 'accepted' && membership !== 'pending') {
      throw new SwarmError('invalid_argument', `Invalid membership filter: '${membership}'`);
    }
  }
  const [nodes, cluster] = await onManager(context, { kind: 'node' }, (swarm) =>
    Promise.all([swarm.call('listNodes').then(({ items }) => items), swarm.call('getCluster')]),
  );
  const isListed = (node: Node): boolean =>
    matchesPrefix(filters, 'id', node.id) &&
    matchesPrefix(filters, 'name', node.description?.hostname ?? node.spec.name ?? '') &&
    matchesExactly(filters, 'role', node.spec.role) &&
    matchesExactly(filters, 'membership', 'accepted') &&
    matchesLabels(filters, node.description?.engine.labels) &&
    matchesLabels(filters, node.spec.labels, 'node.label');
  await exchange.sendList(nodes.filter(isListed), (node) => nodeToDocker(node, nodeTlsInfoOf(node, cluster)));
}
