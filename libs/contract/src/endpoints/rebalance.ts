import { z } from 'zod';

import { REBALANCE_MOVES_MAX, RebalancePlan, RebalanceRun, RebalanceSettings } from '@skep/model/rebalance';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, changed } from '../schemas/query.ts';

/** Absent or empty for all services. */
const services = z.array(Ref).max(1000).optional();

export const rebalanceEndpoints = {
  getRebalance: endpoint({
    method: 'GET',
    path: '/rebalance',
    tag: 'nodes',
    summary: 'Get the rebalance settings, and the progress of the current or latest rebalance',
    access: 'cluster.read',
    scope: 'cluster',
    isAtLeader: true,
    response: z.strictObject({
      settings: RebalanceSettings,
      run: RebalanceRun.optional(),
      /** Automatic moves that started in the last hour. */
      recentMoves: z.int(),
      /** Services that the automatic mode leaves out because their moves failed. */
      suspendedServices: z.array(z.string()),
    }),
  }),
  planRebalance: endpoint({
    method: 'POST',
    path: '/rebalance/plan',
    tag: 'nodes',
    summary: 'Preview a rebalance: the moves, the tasks per node, and why the other tasks stay',
    access: 'cluster.read',
    scope: 'cluster',
    isWrite: false,
    body: z.strictObject({ services }),
    response: RebalancePlan,
    example: { services: ['web'] },
  }),
  startRebalance: endpoint({
    method: 'POST',
    path: '/rebalance',
    tag: 'nodes',
    summary:
      'Start a rebalance. With `moves`, the request fails unless the current plan has exactly these moves',
    access: 'service.rebalance',
    scope: 'cluster',
    body: z.strictObject({
      services,
      moves: z
        .array(z.strictObject({ taskId: Ref, toNodeId: Ref }))
        .max(REBALANCE_MOVES_MAX)
        .optional(),
    }),
    response: changed(RebalanceRun),
    example: { services: ['web'] },
  }),
  cancelRebalance: endpoint({
    method: 'POST',
    path: '/rebalance/cancel',
    tag: 'nodes',
    summary: 'Cancel the current rebalance. Tasks that have not moved yet stay on their nodes',
    access: 'service.rebalance',
    scope: 'cluster',
    response: changed(RebalanceRun),
  }),
  patchRebalanceSettings: endpoint({
    method: 'PATCH',
    path: '/rebalance/settings',
    tag: 'nodes',
    summary: 'Update the automatic mode and the budget of rebalancing',
    access: 'cluster.write',
    scope: 'cluster',
    body: RebalanceSettings.partial(),
    response: changed(RebalanceSettings),
    example: { isAutomatic: true, maxPerHour: 10 },
  }),
};
