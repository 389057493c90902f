import { z } from 'zod';

import { Actor } from '../audit/history.ts';
import { objectMetaShape } from '../base/meta.ts';
import { GitCommit } from '../sources/stack-git.ts';

/**
 * `failed` can still become `live` if a retry succeeds, or `rolledBack`. `live` becomes `superseded` when a later
 * deployment is live.
 */
export const DeploymentState = z.enum(['inProgress', 'live', 'failed', 'rolledBack', 'superseded']);
export type DeploymentState = z.infer<typeof DeploymentState>;

const PhaseName = z.enum(['build', 'migration', 'rollout']);

export const DeploymentPhase = z.strictObject({
  name: PhaseName,
  state: z.enum(['running', 'complete', 'failed', 'cancelled']),
  startedAtMs: z.int(),
  endedAtMs: z.int().optional(),
  /** The builds whose logs belong to the phase. */
  buildIds: z.array(z.string()).optional(),
  /** The tasks whose logs belong to the phase: the runs of a migration, or the tasks that failed a rollout. */
  taskIds: z.array(z.string()).optional(),
});
export type DeploymentPhase = z.infer<typeof DeploymentPhase>;

export const DeploymentFailure = z.strictObject({
  /** Absent if the deploy was rejected, for example because of an invalid file. */
  phase: PhaseName.optional(),
  message: z.string(),
  /** The name of the service that failed. */
  service: z.string().optional(),
  taskId: z.string().optional(),
  /** The image that a node could not pull. Git sync deploys the commit again when it exists. */
  image: z.string().optional(),
  /** The service has made no progress until its deadline. A rolling update has that in its own status. */
  isOverdue: z.literal(true).optional(),
  /** Present while the cause is retried. */
  retryUntilMs: z.int().optional(),
});
export type DeploymentFailure = z.infer<typeof DeploymentFailure>;

/** What a deployment did to one object. `keep` is an unchanged service whose earlier change is not live yet. */
export const DeploymentChange = z.strictObject({
  kind: z.enum(['service', 'network', 'secret', 'config']),
  op: z.enum(['create', 'update', 'replace', 'remove', 'keep']),
  name: z.string(),
  /** Only fields that cannot hold a secret have values. */
  fields: z
    .array(z.strictObject({ path: z.string(), before: z.string().optional(), after: z.string().optional() }))
    .optional(),
  omittedFields: z.int().positive().optional(),
  serviceId: z.string().optional(),
  /** The revision in the service's history. */
  revision: z.int().optional(),
  /** The result for this service. */
  state: DeploymentState.optional(),
});
export type DeploymentChange = z.infer<typeof DeploymentChange>;

/** What only a user can provide. `repair` is the fix of a problem, and `traffic` the requests that a canary lacks. */
export const UserAction = z.enum(['promotion', 'resume', 'start', 'repair', 'traffic']);
export type UserAction = z.infer<typeof UserAction>;

/** How far one service is from its result. */
export const ServiceProgress = z.strictObject({
  id: z.string(),
  state: DeploymentState,
  waitsFor: z
    .enum(['tasks', 'preStart', 'dependency', 'transfer', 'oldTasks', 'rollback', ...UserAction.options])
    .optional(),
  /** When it fails unless it makes progress. Absent without a limit, and in a rolling update, which has one per task. */
  deadlineAtMs: z.int().optional(),
});
export type ServiceProgress = z.infer<typeof ServiceProgress>;

/** The automatic rollback that follows a failure. */
export const DeploymentRollback = z.strictObject({
  /** The entire stack, or only the services that failed. */
  scope: z.enum(['stack', 'services']),
  state: DeploymentPhase.shape.state,
  /** The last live revision of the stack, if it has one. */
  toRevision: z.int().optional(),
  /** The deployment that rolls the stack back, once it has started. */
  deploymentId: z.string().optional(),
  /** Why it failed. */
  message: z.string().optional(),
});
export type DeploymentRollback = z.infer<typeof DeploymentRollback>;

/** A service whose result is not final. */
const PendingService = z.strictObject({
  id: z.string(),
  specVersion: z.int(),
  /** A digest of the task spec. A retry keeps it, but gets a new spec version. */
  digest: z.string(),
  /** Another service depends on its completion. */
  isMigration: z.literal(true).optional(),
  /** Its `pre_start` run belongs to an earlier deployment. */
  hasMigrated: z.literal(true).optional(),
  /** The deployment has a rolling update of it, whose status decides the result. */
  hasRollout: z.literal(true).optional(),
  hasFailed: z.literal(true).optional(),
  waitsFor: ServiceProgress.shape.waitsFor,
  deadlineAtMs: ServiceProgress.shape.deadlineAtMs,
  /** The step of a staged update that was logged last. */
  step: z.string().optional(),
});
export type PendingService = z.infer<typeof PendingService>;

/** One release of a stack or of a single service, with its result. */
export const Deployment = z.strictObject({
  ...objectMetaShape,
  kind: z.enum(['stack', 'service']),
  /** The name of the stack or service. */
  name: z.string(),
  /** The ID of the stack or service. Absent if a first deploy from Git has not created its stack. */
  targetId: z.string().optional(),
  /** The stack itself, or that of the service. */
  stack: z.string().optional(),
  /** Orders deployments independently of clocks. It increases, with gaps. */
  sequence: z.int(),
  /** The resulting revision of the stack or service. Absent until the change is stored, as during a build. */
  revision: z.int().optional(),
  trigger: z.enum(['manual', 'git', 'webhook', 'imageWatch', 'rotation', 'restart', 'rollback']),
  /** `user:ada` or `token:ci`, as in the audit log. */
  by: z.string(),
  via: Actor.shape.via,
  commit: GitCommit.optional(),
  message: z.string().optional(),
  state: DeploymentState,
  /** When it became live. It remains after the deployment is superseded. */
  liveAtMs: z.int().optional(),
  /** When it got its result. Absent while it is in progress. */
  endedAtMs: z.int().optional(),
  failure: DeploymentFailure.optional(),
  /** A deployment that has failed has not ended while this is `running`. */
  rollback: DeploymentRollback.optional(),
  /** Present while it, or its rollback, cannot continue without a user. */
  waitsFor: UserAction.optional(),
  /** The number of its services with each result. */
  counts: z.partialRecord(DeploymentState, z.int()),
  /** The phases that have started. In a stack, they can overlap. */
  phases: z.array(DeploymentPhase),
  changes: z.array(DeploymentChange),
  omittedChanges: z.int().positive().optional(),
  /** The latest results of its services, oldest first. */
  log: z.array(z.strictObject({ atMs: z.int(), phase: PhaseName, message: z.string() })),
  /** Present from the stored change until the result is final. The API returns it as `progress`. */
  pending: z.array(PendingService).optional(),
});
export type Deployment = z.infer<typeof Deployment>;
