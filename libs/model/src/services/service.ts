import { z } from 'zod';

import { Counter64 } from '../base/counter.ts';
import { HostAddress } from '../base/host-address.ts';
import { DurationNs, Labels, Uint64, changedFromShape, objectMetaShape } from '../base/meta.ts';
import { ObjectName } from '../base/name.ts';
import { ContainerSpec } from '../containers/container-spec.ts';
import { ResourceRequirements } from '../containers/resources.ts';
import { DomainHandover } from '../routes/route.ts';
import { RedeployState } from '../sources/redeploy.ts';
import { AutoscaleDecision } from './autoscale.ts';
import { PreStartRun } from './pre-start-run.ts';
import { ScheduleState } from './schedule.ts';

export const RestartPolicy = z.strictObject({
  condition: z.enum(['none', 'on-failure', 'any']).optional(),
  delayNs: DurationNs.optional(),
  /** 0 or absent: no limit. */
  maxAttempts: Uint64.optional(),
  windowNs: DurationNs.optional(),
});
export type RestartPolicy = z.infer<typeof RestartPolicy>;

export const Platform = z.strictObject({ architecture: z.string().optional(), os: z.string().optional() });
export type Platform = z.infer<typeof Platform>;

const OCI_ARCHITECTURES: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64' };

/** Returns the name that images use for an architecture. Nodes report the name that `uname -m` prints. */
export function ociArchitecture(name: string): string {
  return OCI_ARCHITECTURES[name.toLowerCase()] ?? name.toLowerCase();
}

export const Placement = z.strictObject({
  constraints: z.array(z.string()).max(256).optional(),
  /** Spread over the values of a node attribute such as `node.labels.zone`, outermost first. */
  preferences: z
    .array(z.strictObject({ spread: z.string().min(1) }))
    .max(32)
    .optional(),
  /** 0 or absent: no limit. */
  maxReplicasPerNode: Uint64.optional(),
  platforms: z.array(Platform).max(64).optional(),
});
export type Placement = z.infer<typeof Placement>;

/**
 * A network that the tasks of a service attach to. `target` is the network ID once stored; requests may use the name.
 */
export const NetworkAttachmentConfig = z.strictObject({
  target: z.string().min(1),
  aliases: z.array(z.string()).max(64).optional(),
  driverOpts: z.record(z.string(), z.string()).optional(),
  /** A static VIP for the service on this network. If absent, the allocator assigns one. */
  ipv4Address: HostAddress.optional(),
});
export type NetworkAttachmentConfig = z.infer<typeof NetworkAttachmentConfig>;

export const LogDriver = z.strictObject({
  name: z.string().min(1),
  options: z.record(z.string(), z.string()).optional(),
});

export const TaskSpec = z.strictObject({
  container: ContainerSpec,
  resources: ResourceRequirements.optional(),
  restart: RestartPolicy.optional(),
  placement: Placement.optional(),
  networks: z.array(NetworkAttachmentConfig).max(64).optional(),
  logDriver: LogDriver.optional(),
  /** Incrementing this counter replaces all tasks, even if nothing else changed. */
  forceUpdate: Counter64.optional(),
  /** Docker's `Runtime`, stored unchanged. Only `container` is supported. */
  runtime: z.string().optional(),
});
export type TaskSpec = z.infer<typeof TaskSpec>;

export const ServiceMode = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('replicated'), replicas: z.int().min(0).max(100_000) }),
  z.strictObject({ type: z.literal('global') }),
  z.strictObject({
    type: z.literal('replicated-job'),
    maxConcurrent: z.int().min(1).max(100_000),
    totalCompletions: z.int().min(0).max(1_000_000),
  }),
  z.strictObject({ type: z.literal('global-job') }),
]);
export type ServiceMode = z.infer<typeof ServiceMode>;

export const UpdateConfig = z.strictObject({
  /** Tasks replaced at a time; 0 means all at once. */
  parallelism: Uint64.optional(),
  delayNs: DurationNs.optional(),
  failureAction: z.enum(['pause', 'continue', 'rollback']).optional(),
  monitorNs: DurationNs.optional(),
  /** The tolerated share of failed tasks, in thousandths (Docker's MaxFailureRatio times 1000). */
  maxFailurePerMille: z.int().min(0).max(1000).optional(),
  order: z.enum(['stop-first', 'start-first']).optional(),
});
export type UpdateConfig = z.infer<typeof UpdateConfig>;

export const Protocol = z.enum(['tcp', 'udp', 'sctp']);
export type Protocol = z.infer<typeof Protocol>;

export const PortConfig = z.strictObject({
  name: z.string().optional(),
  protocol: Protocol,
  targetPort: z.int().min(1).max(65_535),
  /** 0 or absent: the allocator chooses one from 30000 to 32767. */
  publishedPort: z.int().min(0).max(65_535).optional(),
  publishMode: z.enum(['ingress', 'host']),
  /** The node address to bind in host mode. The default is all addresses. */
  hostIp: HostAddress.optional(),
});
export type PortConfig = z.infer<typeof PortConfig>;

export const EndpointSpec = z.strictObject({
  mode: z.enum(['vip', 'dnsrr']).optional(),
  ports: z.array(PortConfig).max(1024).optional(),
});
export type EndpointSpec = z.infer<typeof EndpointSpec>;

/**
 * The desired state of a service. The control plane changes only the replica count of an autoscaled service.
 * Defaults apply when it is read (see defaults.ts).
 */
export const ServiceSpec = z.strictObject({
  name: ObjectName,
  labels: Labels.optional(),
  task: TaskSpec,
  mode: ServiceMode,
  update: UpdateConfig.optional(),
  rollback: UpdateConfig.optional(),
  endpoint: EndpointSpec.optional(),
  /**
   * The client sent the networks in the deprecated top-level `Networks` field, where old Docker clients also read them.
   */
  hasNetworksBeside: z.boolean().optional(),
});
export type ServiceSpec = z.infer<typeof ServiceSpec>;

/** The ports and VIPs that the allocator assigned to a service. */
export const ServiceEndpoint = z.strictObject({
  mode: z.enum(['vip', 'dnsrr']),
  ports: z.array(PortConfig),
  /** One VIP per network, in CIDR notation (`10.0.1.2/24`). */
  virtualIps: z.array(z.strictObject({ networkId: z.string(), address: z.string() })),
});
export type ServiceEndpoint = z.infer<typeof ServiceEndpoint>;

export const UpdateState = z.enum([
  'updating',
  'paused',
  'completed',
  'rollback_started',
  'rollback_paused',
  'rollback_completed',
]);
export type UpdateState = z.infer<typeof UpdateState>;

export const UpdateStatus = z.strictObject({
  state: UpdateState,
  startedAtMs: z.int(),
  completedAtMs: z.int().optional(),
  message: z.string(),
  /** The actor who paused it. Absent when failures paused it. */
  pausedBy: z.string().optional(),
  /** The number of slots whose new task failed in a completed update. Absent if zero. */
  failedSlots: z.int().positive().optional(),
  /**
   * The update restores an earlier revision of the service or its stack. It has the states and the policy of an update,
   * and is reported as a rollback.
   */
  isRevisionRollback: z.literal(true).optional(),
  /** Why the update was paused or rolled back. It outlasts the failed task. */
  failure: z
    .strictObject({
      cause: z.enum(['task', 'deadline', 'preStart', 'canary']),
      message: z.string(),
      taskId: z.string().optional(),
    })
    .optional(),
  /** Present while a cause that may heal, such as a missing image, is retried. The update then continues automatically. */
  retryUntilMs: z.int().optional(),
  /** No node has capacity for an additional task, so the default order of this rollout is `stop-first`. */
  lacksSpareCapacity: z.literal(true).optional(),
  /** When the update was last resumed. Its deadline counts from then. */
  resumedAtMs: z.int().optional(),
});
export type UpdateStatus = z.infer<typeof UpdateStatus>;

/** The dependency that holds back the first start or the update of a service. */
export const DependencyWait = z.strictObject({
  service: z.string(),
  /** Set when waiting is futile. `service` names the root cause, which can be further down the chain. */
  failure: z
    .strictObject({
      service: z.string(),
      cause: z.enum(['failed', 'unhealthy', 'looping', 'rolledBack', 'cycle']),
    })
    .optional(),
});
export type DependencyWait = z.infer<typeof DependencyWait>;

/** A revision of a service whose tasks have served. */
export const GoodRevision = z.strictObject({ spec: ServiceSpec, specVersion: z.int().nonnegative() });
export type GoodRevision = z.infer<typeof GoodRevision>;

/** What is known about one `specVersion` of a service. */
export const Revision = z.strictObject({
  specVersion: z.int().nonnegative(),
  /** A candidate that another revision has replaced stays a candidate. */
  state: z.enum(['candidate', 'good', 'failed']),
  /** One of its tasks has passed the monitor period. Without an earlier revision to fall back on, a start is enough. */
  hasServed: z.literal(true).optional(),
  /** It still waited for a dependency or a `pre_start` step when the spec changed, so a rollback must not start it. */
  wasWaiting: z.literal(true).optional(),
  /** Nothing ran when it was deployed, so the last good revision starts only if this one fails. */
  isColdStart: z.literal(true).optional(),
});
export type Revision = z.infer<typeof Revision>;

/** The progress of a canary or blue-green update. It stays until the tasks outside the live set have ended. */
export const StagedUpdate = z.strictObject({
  strategy: z.enum(['canary', 'blue-green']),
  /** The version of the new revision. The update is over once the service has another one. */
  specVersion: z.int().nonnegative(),
  /** The lowest version that is not live yet. It is lower if this update has superseded another. */
  firstVersion: z.int().nonnegative(),
  /** Tasks of lower versions have been replaced by a switch. */
  liveVersion: z.int().nonnegative(),
  /** The share of the requests that the new revision gets, in percent. 100 means that it is live. */
  weight: z.int().min(0).max(100),
  /** The share of the current step. */
  target: z.int().min(1).max(100),
  waitsFor: z.enum(['tasks', 'duration', 'traffic', 'promotion', 'cleanup']),
  /** The start of the current step or wait. */
  sinceMs: z.int(),
  /** The user who has approved the switch. */
  promotedBy: z.string().optional(),
  /** After the switch: until when the old tasks stay for a rollback. */
  keepUntilMs: z.int().optional(),
});
export type StagedUpdate = z.infer<typeof StagedUpdate>;

/** The digest that the tag of a revision resolved to. It is stored outside the spec, which stays as the client wrote it. */
const RevisionDigest = z.strictObject({
  /** Identifies the task spec, apart from the settings that change in place. */
  specHash: z.string(),
  digest: z.string(),
  /** The version of the service when a node reported the digest. Absent if a rollback supplied it. */
  specVersion: z.int().nonnegative().optional(),
});

/** Who stopped a stack, and when. Each of its services stores this, outside the spec. */
const StopRecord = z.strictObject({ by: z.string(), sinceMs: z.int() });

export const Service = z.strictObject({
  ...objectMetaShape,
  ...changedFromShape,
  spec: ServiceSpec,
  /** Incremented at each change of the task spec. Tasks record it, which identifies outdated ones. */
  specVersion: z.int().nonnegative(),
  previousSpec: ServiceSpec.optional(),
  previousSpecVersion: z.int().nonnegative().optional(),
  /** The states of the recent revisions, newest first. A revision that is not listed is a candidate. */
  revisions: z.array(Revision).optional(),
  /** Present until `spec` is good. Slots that are not updated yet restart with it, and a rollback restores it. */
  lastGood: GoodRevision.optional(),
  /** Present once `spec` is good: the good revision before it, which a rollback restores. */
  priorGood: GoodRevision.optional(),
  /** The digests of the recent revisions whose image has only a tag, newest first. */
  imageDigests: z.array(RevisionDigest).optional(),
  endpoint: ServiceEndpoint.optional(),
  /** Present while `Cluster.startFirst` is on and the service has a domain. See `updateOrderOf`. */
  prefersStartFirst: z.literal(true).optional(),
  /** Present while the service has a sidecar whose tasks must not overlap. See `updateOrderOf`. */
  hasExclusiveSidecar: z.literal(true).optional(),
  /** Recorded by every deploy. Until then, restrictions that could break the running application do not apply. */
  hasSafeDefaults: z.literal(true).optional(),
  /**
   * The data that its slots are bound to although the spec does not name it: the mount points of anonymous volumes, and
   * the sources of bind mounts. It is derived from the volume records.
   */
  foundData: z.strictObject({ volumes: z.array(z.string()), paths: z.array(z.string()) }).optional(),
  handover: DomainHandover.optional(),
  /**
   * The restrictions that the stack's Compose file, and a client that sends complete specs, declared in their last deploy:
   * a digest of each value, by label. A deploy removes only those that it declared itself.
   */
  declaredRestrictions: z.strictObject({ file: Labels.optional(), client: Labels.optional() }).optional(),
  updateStatus: UpdateStatus.optional(),
  stagedUpdate: StagedUpdate.optional(),
  waitingFor: DependencyWait.optional(),
  /** The latest run of the `pre_start` steps. */
  preStart: PreStartRun.optional(),
  redeploy: RedeployState.optional(),
  lastAutoscale: AutoscaleDecision.optional(),
  /** Present while the service has a redeploy webhook. It changes with the secret. */
  webhookId: z.string().optional(),
  /** For jobs: incremented at each run. Tasks record the iteration that they belong to. */
  jobIteration: z.int().nonnegative().optional(),
  /**
   * The version of a job or a one-shot service that a rollback restored without running it. Runs from
   * `unfinishedVersion` on did not complete.
   */
  skippedRun: z.strictObject({ specVersion: z.int(), unfinishedVersion: z.int().optional() }).optional(),
  /** Present for a scheduled job. It has tasks only for the runs that are in progress. */
  schedule: ScheduleState.optional(),
  /** Present while the service's stack is stopped. The service then gets no tasks. */
  stopped: StopRecord.optional(),
  /** Present while the service's stack is in quarantine. The tasks then reach nothing outside the stack. */
  isQuarantined: z.literal(true).optional(),
  /** Present while the service has no tasks because it is idle. A request wakes it. */
  sleeping: z.strictObject({ sinceMs: z.int() }).optional(),
  /** When the service last started after a stop or a sleep. The start order applies again from then. */
  resumedAtMs: z.int().optional(),
  /** True from the request to remove the service until its last task is gone. */
  pendingDelete: z.boolean().optional(),
});
export type Service = z.infer<typeof Service>;
