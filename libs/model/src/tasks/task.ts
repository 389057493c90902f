import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { GenericResource } from '../containers/resources.ts';
import { LOCAL_DATA_MAX } from '../services/found-data.ts';
import { PortConfig, TaskSpec } from '../services/service.ts';
import { TaskState } from '../services/task-state.ts';
import { OneOff } from './one-off.ts';

/** Why a task is not running, as a stable code with parameters. */
export const TaskReason = z.strictObject({
  code: z.string(),
  params: z.record(z.string(), z.string()).optional(),
});
export type TaskReason = z.infer<typeof TaskReason>;

export const ContainerStatus = z.strictObject({
  containerId: z.string().optional(),
  pid: z.int().optional(),
  exitCode: z.int().optional(),
  oomKilled: z.boolean().optional(),
  health: z.enum(['none', 'starting', 'healthy', 'unhealthy']).optional(),
});
export type ContainerStatus = z.infer<typeof ContainerStatus>;

/** The status that the agent observed. Before assignment, the control plane sets it. */
export const TaskStatus = z.strictObject({
  state: TaskState,
  atMs: z.int(),
  /** A human-readable sentence. */
  message: z.string(),
  /** The raw error of the engine or runtime, if any. */
  err: z.string().optional(),
  reason: TaskReason.optional(),
  container: ContainerStatus.optional(),
  /** Host-mode ports as bound on the node. */
  hostPorts: z.array(PortConfig).optional(),
  /** With port readiness: the TCP ports on which the task has listened, and the image's only exposed one. */
  ports: z.strictObject({ listening: z.array(z.int()).max(2048), exposed: z.int().optional() }).optional(),
  /** The result of a running task's readiness check. Only a task that is `ready` gets traffic. */
  readiness: z.enum(['ready', 'failing', 'standby']).optional(),
  /** The anonymous volumes with data and the writable host paths that the task uses on the node's own disks. */
  localData: z.array(z.string().max(4096)).max(LOCAL_DATA_MAX).optional(),
});
export type TaskStatus = z.infer<typeof TaskStatus>;

export const NetworkAttachment = z.strictObject({
  networkId: z.string(),
  /** Addresses in CIDR form. */
  addresses: z.array(z.string()),
  aliases: z.array(z.string()).optional(),
});
export type NetworkAttachment = z.infer<typeof NetworkAttachment>;

/**
 * Consecutive container exits of one slot in quick succession, with any exit code. They are counted separately from
 * {@link Task.restarts}, whose window belongs to the restart policy and may be unlimited.
 */
export const CrashLoop = z.strictObject({
  count: z.int().positive(),
  /** The times of the first and the last exit. */
  sinceMs: z.int(),
  lastMs: z.int(),
  /** The last exit code. Absent if that container never ran. */
  exitCode: z.int().optional(),
});
export type CrashLoop = z.infer<typeof CrashLoop>;

export const Task = z.strictObject({
  ...objectMetaShape,
  serviceId: z.string(),
  serviceName: z.string(),
  /** 1-based for replicated services and jobs; 0 for global ones. */
  slot: z.int().nonnegative(),
  /** Set by the scheduler; for global services at creation. */
  nodeId: z.string().optional(),
  spec: TaskSpec,
  /** The service's specVersion when this task was created. */
  specVersion: z.int().nonnegative(),
  labels: z.record(z.string(), z.string()).optional(),
  status: TaskStatus,
  /** Written by the control plane only: the state the task should reach. It never moves backwards. */
  desiredState: TaskState,
  networks: z.array(NetworkAttachment),
  endpointPorts: z.array(PortConfig).optional(),
  /** The ports on which the task should listen, because its predecessor did. Absent if that is unknown. */
  expectedPorts: z.array(z.int()).optional(),
  assignedGenericResources: z.array(GenericResource).optional(),
  jobIteration: z.int().nonnegative().optional(),
  /** A restart waits until this time before its desired state becomes running. */
  startAfterMs: z.int().optional(),
  /** When the managers first saw the task running, and when they saw it stop. Both use the manager's clock. */
  startedAtMs: z.int().optional(),
  endedAtMs: z.int().optional(),
  /** Restarts of this slot so far within the restart policy's window, which began at `sinceMs`. */
  restarts: z.strictObject({ count: z.int().nonnegative(), sinceMs: z.int() }).optional(),
  /** The consecutive exits of this task's predecessors; see `crashLoopOf`. */
  loop: CrashLoop.optional(),
  /** Orders the tasks of a slot: each new one has a higher number. One-off tasks have none. */
  attempt: z.int().positive().optional(),
  /** Why the task was created to replace another one that had not ended. */
  cause: z.enum(['update', 'drain', 'constraint', 'move']).optional(),
  /** Present until the task takes over from the incumbent of its slot. */
  isChallenger: z.literal(true).optional(),
  /** After the monitor period, the leader requests a report. It is confirmed if the task then still runs and is ready. */
  proof: z.enum(['requested', 'confirmed']).optional(),
  /** The task was shut down because its stack was stopped, or to start again with its data, so its slot is refilled whatever the restart policy is. */
  isInterrupted: z.boolean().optional(),
  /**
   * When the task left its slot because its node was down. While this is set, the node keeps the container, and the task
   * can be adopted again. Clients see the desired state `shutdown`.
   */
  lostAtMs: z.int().optional(),
  /** The task runs only while its node holds a lease for it. It is set at creation, and never changes. */
  isLeased: z.boolean().optional(),
  /** For a sidecar: the task whose network namespace it joins. Both have the same slot number and node. */
  targetTaskId: z.string().optional(),
  /** The IDs of the sidecar services that must run in this task's network namespace before it counts as running. */
  awaitedSidecars: z.array(z.string()).optional(),
  /** Set for a task of `swarm run` or of a `pre_start` step. */
  oneOff: OneOff.optional(),
  /** The request that caused the task, for correlation in logs. */
  requestId: z.string().optional(),
});
export type Task = z.infer<typeof Task>;
