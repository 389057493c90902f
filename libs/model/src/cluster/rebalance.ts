import { z } from 'zod';

/** The maximum number of moves in one rebalance. */
export const REBALANCE_MOVES_MAX = 250;

export const RebalanceSettings = z.strictObject({
  isAutomatic: z.boolean(),
  /** Moves at a time. It also applies to a manual rebalance. */
  maxConcurrent: z.int().min(1).max(50),
  /** Automatic moves in any 60 minutes, including those that fail. */
  maxPerHour: z.int().min(1).max(1000),
  /** How long a node must be ready and unchanged before it receives automatic moves. */
  stableMs: z.int().min(0).max(86_400_000),
});
export type RebalanceSettings = z.infer<typeof RebalanceSettings>;

export const REBALANCE_DEFAULTS: RebalanceSettings = {
  isAutomatic: false,
  maxConcurrent: 2,
  maxPerHour: 20,
  stableMs: 300_000,
};

export const PlannedMove = z.strictObject({
  taskId: z.string(),
  serviceId: z.string(),
  service: z.string(),
  slot: z.int(),
  fromNodeId: z.string(),
  fromNode: z.string(),
  toNodeId: z.string(),
  toNode: z.string(),
});
export type PlannedMove = z.infer<typeof PlannedMove>;

export const TaskMove = z.strictObject({
  ...PlannedMove.shape,
  /** `starting` waits for the new task, and `stopping` for the old one. */
  state: z.enum(['pending', 'starting', 'stopping', 'completed', 'failed', 'skipped', 'cancelled']),
  newTaskId: z.string().optional(),
  /** Why the move failed or was skipped, as a stable code. */
  reason: z.string().optional(),
  /** The error of the new task. */
  error: z.string().optional(),
});
export type TaskMove = z.infer<typeof TaskMove>;

export const RebalanceRun = z.strictObject({
  id: z.string(),
  isAutomatic: z.boolean(),
  state: z.enum(['running', 'completed', 'failed', 'cancelled']),
  startedAtMs: z.int(),
  endedAtMs: z.int().optional(),
  moves: z.array(TaskMove).max(REBALANCE_MOVES_MAX),
});
export type RebalanceRun = z.infer<typeof RebalanceRun>;

/** Everything about rebalancing that must survive a failover. */
export const RebalanceState = z.strictObject({
  settings: RebalanceSettings,
  /** The current or latest rebalance. */
  run: RebalanceRun.optional(),
  /** When the automatic moves of the last hour started. */
  startedAtMs: z.array(z.int()),
  /** Consecutive rebalances in which a move of a version of a service failed. */
  failures: z.array(
    z.strictObject({ serviceId: z.string(), specVersion: z.int(), count: z.int(), atMs: z.int() }),
  ),
});
export type RebalanceState = z.infer<typeof RebalanceState>;

export const RebalancePlan = z.strictObject({
  moves: z.array(PlannedMove),
  /** The plan reached its size limit, so another rebalance may move more tasks. */
  isTruncated: z.boolean(),
  /** Tasks per node, without jobs and one-off tasks. */
  nodes: z.array(z.strictObject({ id: z.string(), name: z.string(), before: z.int(), after: z.int() })),
  /** The tasks that stay, by service and reason code. */
  staying: z.array(z.strictObject({ service: z.string(), reason: z.string(), count: z.int() })),
});
export type RebalancePlan = z.infer<typeof RebalancePlan>;
