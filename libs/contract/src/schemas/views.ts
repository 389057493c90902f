import { z } from 'zod';

import {
  Actor,
  ApiToken,
  AuditLink,
  AuditRecord,
  CaRotation,
  Cluster,
  ClusterSpec,
  Config,
  EventRecord,
  FailoverSettings,
  Network,
  Node,
  NodeRole,
  Role,
  SavedHistory,
  Secret,
  Service,
  ServiceSpec,
  Stack,
  StackReleaseState,
  Task,
  User,
} from '@skep/model';

import { DeploymentSummary } from './deployment-view.ts';
import { PERMISSIONS } from './permission.ts';
import { StackGitSummary } from './stack-git-view.ts';
import { whyShape } from './why.ts';

/** API views: the stored objects without their secret and internal fields. */

const clusterShape = Cluster.shape;

export const RootCaView = z.strictObject({
  certificatePem: z.string(),
  fingerprint: z.string(),
  expiresAtMs: z.int().optional(),
  /** The CFSSL endpoints that sign with this root, if it is an external CA. */
  externalUrls: z.array(z.string()).optional(),
});

export const CaRotationView = z.strictObject({
  ...CaRotation.pick({ phase: true, stepId: true, startedAtMs: true }).shape,
  /** The rotation is returning to the root with which it started. */
  isCancelled: z.boolean(),
  /** The root that is being removed. */
  from: RootCaView,
  /** The only root that remains. */
  to: RootCaView,
});

export const ClusterRow = z.strictObject({
  id: clusterShape.id,
  version: clusterShape.version,
  createdAtMs: clusterShape.createdAtMs,
  updatedAtMs: clusterShape.updatedAtMs,
  spec: ClusterSpec,
  /** The root CA certificate, against which nodes verify each other. */
  ca: RootCaView,
  caRotation: CaRotationView.optional(),
  addressPools: clusterShape.addressPools,
  subnetPrefixLength: clusterShape.subnetPrefixLength,
  dataPathPort: clusterShape.dataPathPort,
  deployerPermissions: clusterShape.deployerRights,
  volumeFailover: clusterShape.volumeFailover,
  /** The effective values. */
  failover: FailoverSettings,
  /** The values of `failover` that were set explicitly. */
  failoverOverrides: clusterShape.failover,
  restrictLoopback: clusterShape.restrictLoopback,
  publishIpv6: clusterShape.publishIpv6,
  reservedPorts: clusterShape.reservedPorts,
  portTakeoverDelayMs: clusterShape.portTakeoverDelayMs,
  strictNodeAddresses: clusterShape.strictNodeAddresses,
  portReadiness: clusterShape.portReadiness,
  startFirst: clusterShape.startFirst,
  pinDigests: clusterShape.pinDigests,
  maskSensitiveValues: clusterShape.maskSensitiveValues,
  requireSecondFactor: clusterShape.requireSecondFactor,
  encryptNetworks: clusterShape.encryptNetworks,
  networkKeyIntervalMs: clusterShape.networkKeyIntervalMs,
  networkKeyGeneration: clusterShape.networkKeyGeneration,
  logDriver: clusterShape.logDriver,
  logRetention: clusterShape.logRetention,
  historyRetentionMs: clusterShape.historyRetentionMs,
  alertThresholds: clusterShape.alertThresholds,
  systemReserved: clusterShape.systemReserved,
  caForceRotate: clusterShape.caForceRotate,
  recovery: clusterShape.recovery,
});
export type ClusterRow = z.infer<typeof ClusterRow>;

/** The cluster in a REST response. A manager of the previous release can omit these settings. */
export const ClusterView = ClusterRow.partial({
  deployerPermissions: true,
  volumeFailover: true,
  restrictLoopback: true,
  publishIpv6: true,
  portTakeoverDelayMs: true,
  strictNodeAddresses: true,
  portReadiness: true,
  startFirst: true,
  pinDigests: true,
  maskSensitiveValues: true,
  logDriver: true,
  historyRetentionMs: true,
  systemReserved: true,
});
export type ClusterView = z.infer<typeof ClusterView>;

export const JoinTokensView = z.strictObject({ worker: z.string(), manager: z.string() });
export type JoinTokensView = z.infer<typeof JoinTokensView>;

/** The unlock key, or null if autolock is disabled. */
export const UnlockKeyView = z.strictObject({ unlockKey: z.string().nullable() });
export type UnlockKeyView = z.infer<typeof UnlockKeyView>;

/** The part of the history that a backup contains. */
export const SavedHistoryView = z.strictObject({
  ...SavedHistory.omit({ isCut: true }).shape,
  /** Older records were omitted. */
  isTruncated: SavedHistory.shape.isCut,
});
export type SavedHistoryView = z.infer<typeof SavedHistoryView>;

/** An encrypted backup of the cluster state, for `swarm restore`. */
export const BackupView = z.strictObject({
  clusterId: z.string(),
  /** The Raft index of the backed-up state. */
  rev: z.int().positive(),
  createdAtMs: z.int(),
  sizeBytes: z.int().positive(),
  /** The file's checksum, in hex. */
  sha256: z.string(),
  /** The file, in base64. */
  data: z.string(),
  /** Absent if the manager has no history database. */
  history: SavedHistoryView.optional(),
});
export type BackupView = z.infer<typeof BackupView>;

export const RaftMemberView = z.strictObject({
  raftId: z.int().positive(),
  nodeId: z.string(),
  name: z.string(),
  addr: z.string(),
  role: z.enum(['voter', 'learner']),
  isLeader: z.boolean(),
  reachability: z.enum(['unknown', 'reachable', 'unreachable']),
  /** The URL of the member's console and API, if known. */
  apiUrl: z.string().optional(),
  /** The member's last replicated log index. Only the leader reports it. */
  matchIndex: z.int().nonnegative().optional(),
});
export type RaftMemberView = z.infer<typeof RaftMemberView>;

export const RaftView = z.strictObject({
  nodeId: z.string(),
  leaderId: z.string().nullable(),
  isLeader: z.boolean(),
  hasQuorum: z.boolean(),
  /** Without a quorum: the time since which the state of this manager is frozen. */
  frozenSinceMs: z.int().optional(),
  term: z.int().nonnegative(),
  commitIndex: z.int().nonnegative(),
  appliedIndex: z.int().nonnegative(),
  /**
   * The health of this manager's log disk. With a slow or full disk, it yields leadership if another manager can lead.
   */
  disk: z.enum(['ok', 'slow', 'full']),
  /** Statistics of the local Raft log. */
  log: z
    .strictObject({
      /** Entries since the last snapshot. */
      entries: z.int().nonnegative(),
      /** The highest latency of the last 100 writes. Absent before the first write. */
      slowestWriteMs: z.number().nonnegative().optional(),
    })
    .optional(),
  /** This manager no longer applies the changes that the rest of the cluster commits. */
  isStalled: z.boolean().optional(),
  members: z.array(RaftMemberView),
  /** "3 voters, 3 reachable: fault tolerance 1" */
  summary: z.string(),
  /** Recommended actions. Empty when the managers are healthy. */
  advice: z.array(z.string()),
});
export type RaftView = z.infer<typeof RaftView>;

export const NodeView = z.strictObject({
  ...Node.shape,
  ...whyShape,
  /** The part of the node's capacity that tasks cannot reserve. */
  systemReserved: clusterShape.systemReserved.optional(),
});
export type NodeView = z.infer<typeof NodeView>;

export const TaskCounts = z.strictObject({
  running: z.int().nonnegative(),
  desired: z.int().nonnegative(),
  /** Job modes: tasks of the current run that completed. Other modes: one-shot tasks that exited with code 0, if any. */
  completed: z.int().nonnegative().optional(),
});
export type TaskCounts = z.infer<typeof TaskCounts>;

/** The counts that the console and the CLI show. A slot is healthy if a task of it is, or has completed as intended. */
const SlotCounts = z.strictObject({ healthy: z.int().nonnegative(), desired: z.int().nonnegative() });

/** A service with its task counts. */
export const ServiceView = z.strictObject({
  ...Service.shape,
  /** Only in the response to a change: the deployment that it started. */
  deploymentId: z.string().optional(),
  tasks: TaskCounts,
  /** Absent in the response to a change. */
  slots: SlotCounts.optional(),
  ...whyShape,
});
export type ServiceView = z.infer<typeof ServiceView>;

export const TaskView = z.strictObject({ ...Task.shape, ...whyShape });
export type TaskView = z.infer<typeof TaskView>;

export const NetworkView = Network;
export type NetworkView = z.infer<typeof NetworkView>;

/** A standalone container on a cluster network, from `docker run --network` or a Compose project. */
export const NetworkContainerView = z.object({
  id: z.string(),
  name: z.string(),
  nodeId: z.string(),
  /** Name of the node. */
  node: z.string(),
  addresses: z.array(z.string()),
  /** A stopped container keeps its addresses but does not resolve in DNS. */
  isRunning: z.boolean(),
});
export type NetworkContainerView = z.infer<typeof NetworkContainerView>;

/** A secret's metadata. Its data leaves the managers only for the nodes that run its tasks. */
export const SecretView = Secret.omit({ data: true, declaredDigest: true });
export type SecretView = z.infer<typeof SecretView>;

export const ConfigView = Config.omit({ data: true });
export type ConfigView = z.infer<typeof ConfigView>;

/** One config with its data in base64. */
export const ConfigDataView = z.strictObject({
  ...ConfigView.shape,
  data: z.string(),
  /** True when `data` is a placeholder, because the caller may not read the content. */
  isMasked: z.boolean().optional(),
});
export type ConfigDataView = z.infer<typeof ConfigDataView>;

export const StackView = z.strictObject({
  ...Stack.omit({
    source: true,
    variables: true,
    copies: true,
    git: true,
    deployedAtMs: true,
    releases: true,
  }).shape,
  /** The state of the current revision. */
  releaseState: StackReleaseState.optional(),
  /** The recent revisions whose release failed, newest first. */
  failedRevisions: z.array(z.int().positive()).optional(),
  /** Present if a service has been rolled back, or its canary aborted, since the last deploy. */
  hasRolledBackService: z.literal(true).optional(),
  /** The Git commit of `lastGoodRevision`. */
  lastGoodCommit: z.string().optional(),
  /** The newest revision that served. */
  lastGoodRevision: z.int().positive().optional(),
  /**
   * The revision that a rollback restores by default, or null if there is none. It is the current one while the
   * separate update of a service has failed.
   */
  rollbackRevision: z.int().positive().nullable().optional(),
  /** Why the automatic rollback of the current revision was rejected. */
  rollbackError: z.string().optional(),
  /** Present if the stack has Git sync. */
  git: StackGitSummary.optional(),
  /** The latest deployment of the stack, or a later one of one of its services. */
  deployment: DeploymentSummary.optional(),
  hasSource: z.boolean(),
  services: z.int().nonnegative(),
  /** Present while the stack is stopped. It is below `services` if a stop or start was interrupted. */
  stoppedServices: z.int().positive().optional(),
  /** Present while services of the stack sleep. */
  sleepingServices: z.int().positive().optional(),
  tasks: TaskCounts,
  /** The sum over the stack's services. */
  slots: SlotCounts.optional(),
});
export type StackView = z.infer<typeof StackView>;

export const StackSourceView = z.strictObject({
  name: z.string(),
  revision: z.int().positive(),
  source: z.string(),
  variables: z.record(z.string(), z.string()).optional(),
  deployedBy: z.string(),
  deployedAtMs: z.int(),
  message: z.string().optional(),
});
export type StackSourceView = z.infer<typeof StackSourceView>;

export const StackRevisionView = StackSourceView.omit({ source: true, variables: true });
export type StackRevisionView = z.infer<typeof StackRevisionView>;

/** One revision of a service's spec. `revision` is its specVersion, and `logIndex` the entry of its last change. */
export const ServiceRevisionView = z.strictObject({
  /** The revision ID that requests use. It increases, with gaps. */
  revision: z.int().nonnegative(),
  /** The sequential number for display, starting at 1. */
  number: z.int().positive().optional(),
  /** In a stack: `5` if revision 5 of the stack deployed it, and `5.1` for the first separate change after that. */
  release: z.string().optional(),
  logIndex: z.int().nonnegative(),
  atMs: z.int(),
  actor: Actor,
  spec: ServiceSpec,
  message: z.string().optional(),
});
export type ServiceRevisionView = z.infer<typeof ServiceRevisionView>;

export const UserView = z.strictObject({
  ...User.omit({ passwordHash: true, secondFactor: true, mayEnrollUntilMs: true, link: true }).shape,
  /** The types of the user's second factors: `totp`, `passkey`. */
  secondFactors: z.array(z.string()).optional(),
  /** Present if the user must set up a second factor at the next sign-in. */
  mustEnroll: z.boolean().optional(),
  sso: User.shape.sso.unwrap().omit({ encryptedRefreshToken: true }).optional(),
  /** Why a user of the identity provider has no access. */
  ssoError: z.string().optional(),
  /** The number of open browser sessions. */
  sessions: z.int().nonnegative().optional(),
  /** The number of unexpired `swarm login` tokens. */
  logins: z.int().nonnegative().optional(),
  /** The expiry of the user's one-time password link. */
  linkExpiresAtMs: z.int().optional(),
});
export type UserView = z.infer<typeof UserView>;

/** A role and its permissions. */
export const RoleView = z.strictObject({ role: Role, permissions: z.array(z.enum(PERMISSIONS)) });
export type RoleView = z.infer<typeof RoleView>;

/** A one-time link for setting a password. It is returned only once. */
export const PasswordLinkView = z.strictObject({
  rev: z.int(),
  token: z.string(),
  /** The console URL, with the token in the fragment. */
  url: z.string(),
  expiresAtMs: z.int(),
});
export type PasswordLinkView = z.infer<typeof PasswordLinkView>;

export const TokenView = z.strictObject({
  ...ApiToken.omit({ tokenSha256: true, certificate: true }).shape,
  ownerName: z.string(),
});
export type TokenView = z.infer<typeof TokenView>;

/** The identity and permissions of the caller. */
export const MeView = z.strictObject({
  /** `user:<name>`, `token:<name>` or `local:root@<host>`. */
  principal: z.string(),
  name: z.string(),
  userId: z.string().optional(),
  role: Role,
  via: z.enum(['session', 'token', 'local']),
  /** The ID of the caller's API token. */
  tokenId: z.string().optional(),
  /** Set for a user of the identity provider, who has no password. */
  isSsoUser: z.literal(true).optional(),
  /** Every permission of the caller. New versions add names. */
  permissions: z.array(z.enum(PERMISSIONS)),
  /** The same list as `permissions`. */
  allPermissions: z.array(z.string()).optional(),
  /** The project to which the permissions apply: the selected one, or else the caller's only one. Absent for `default`. */
  project: z.string().optional(),
  /** The caller has roles only in projects, so `role` covers only the cluster's own objects. */
  isProjectMember: z.boolean().optional(),
  locale: z.string().optional(),
  sessionExpiresAtMs: z.int().optional(),
});
export type MeView = z.infer<typeof MeView>;

const historyKeyShape = {
  /** `<logIndex>.<seq>`: unique, ordered, and a cursor. */
  id: z.string(),
  logIndex: z.int().nonnegative(),
  seq: z.int().nonnegative(),
};

export const EventView = z.strictObject({ ...historyKeyShape, ...EventRecord.omit({ type: true }).shape });
export type EventView = z.infer<typeof EventView>;

export const AuditView = z.strictObject({
  ...historyKeyShape,
  ...AuditRecord.omit({ type: true, startsChain: true }).shape,
  chain: AuditLink.optional(),
});
export type AuditView = z.infer<typeof AuditView>;

export const DependencyState = z.enum(['ok', 'slow', 'down', 'off']);
export type DependencyState = z.infer<typeof DependencyState>;

export const ManagerView = z.strictObject({
  id: z.string(),
  name: z.string(),
  url: z.string().optional(),
  reachable: z.boolean(),
  leader: z.boolean(),
});
export type ManagerView = z.infer<typeof ManagerView>;

/** The health of the responding manager. */
export const HealthView = z.strictObject({
  build: z.string(),
  node: z.strictObject({ id: z.string(), name: z.string(), role: NodeRole }),
  rev: z.int().nonnegative(),
  quorum: z.boolean(),
  /** Without a quorum: the time since which the state of this manager is frozen. */
  frozenSinceMs: z.int().optional(),
  leader: z.string().nullable(),
  lagMs: z.number().nonnegative(),
  managers: z.array(ManagerView),
  deps: z.strictObject({
    db: DependencyState,
    metrics: DependencyState,
    /** Why the database is unavailable. */
    dbReason: z.string().optional(),
    /** The last log index written to the database. */
    projectedIndex: z.int().nonnegative().optional(),
  }),
});
export type HealthView = z.infer<typeof HealthView>;
