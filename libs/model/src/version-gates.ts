import { sessionLevelOf } from './levels.ts';
import type { Node } from './node.ts';

/**
 * Features that older nodes lack, with the level that introduced each. Version 0.1.0 is level 0.
 *
 * A `session` level belongs to the protocol between an agent and the leader. The agent reports it in an engine label, and the
 * leader in `welcome`. A `manager` level belongs to the replicated state: managers report it to the leader, which stores it in
 * the node object. Levels are on the wire, so a released row never changes. All features of the next release share one new level.
 */
export const VERSION_GATES = {
  evenPorts: { session: 1 },
  usageInterval: { session: 2 },
  selfUpgrade: { session: 3 },
  volumeStreams: { session: 4 },
  hostIpPorts: { session: 5 },
  /** `domainname`, `hostAccess`, `tuning` and `hooks` of a container, and the static address of a task. */
  hostAccess: { session: 5 },
  payloadTemplates: { session: 5 },
  hostStreams: { session: 6 },
  resumableExec: { session: 6 },
  welcomeLevel: { session: 6 },
  imageSharing: { session: 7 },
  endpointAliases: { session: 8 },
  bindSubmounts: { session: 8 },
  volumeInventory: { session: 9 },
  volumeTransfers: { session: 9 },
  volumeImports: { session: 9 },
  /** The cluster's log settings, and the logs of removed tasks. */
  retainedLogs: { session: 9 },
  nodeConditions: { session: 9 },
  /** Dual-stack overlay networks, and published ports of services on IPv6. */
  ipv6: { session: 9 },
  /** The host request `applyTrust`. */
  trustUpdates: { session: 9 },
  dataPathProbes: { session: 9 },
  /** tmpfs options, image mounts, AppArmor profiles and unconfined system paths. */
  containerOptions: { session: 9 },
  /** The assignments of the ingress proxy, and route metrics. */
  ingressProxy: { session: 9 },
  /** Secrets with the target `env:NAME`. */
  secretVariables: { session: 9 },
  /** `WireService.hasPeerDiscovery`. */
  peerDiscovery: { session: 9 },
  /** Builds and image uploads through a manager. */
  clusterBuilds: { session: 9 },
  /** The host requests `diskUsage`, `pruneBuildCache` and `removeRetainedLogs`. */
  diskUsage: { session: 9 },
  /** `Task.oneOff` and the stream `run`. */
  oneOffStreams: { session: 9 },
  /** The assignment `wireguardPeer`, and networks with the option `encrypted`. */
  encryptedNetworks: { session: 9 },
  /** The TLS listener for Docker clients. */
  remoteDockerClients: { session: 9 },
  /** Port forwarding and file copies. */
  taskStreams: { session: 9 },
  /** A task's status shows its anonymous volumes. */
  anonymousVolumeStatus: { session: 9 },
  /** The host request `imageTags`. */
  imageTags: { session: 9 },
  /** `WireEndpoint.isLost`, and a report of each task whose status the leader has wrong. */
  lostTasks: { session: 10 },
  /** `OneOff.preStartStep`, and `pre_start` steps that run for each replica. */
  preStart: { session: 10 },
  /** The messages `pingPeers` and `peersAlive`. */
  peerPings: { session: 10 },
  /** The fields of the assignment `portSettings` other than `publishIpv6`. */
  reservedPorts: { session: 10 },
  /** `WirePeer.otherAddrs`. */
  peerAddresses: { session: 10 },
  /** The assignment `users`, which routes share. */
  userLists: { session: 10 },
  /** `BuildJob.deployedImages`. */
  buildReuse: { session: 10 },
  /** The message `assignmentsPart`. */
  assignmentParts: { session: 10 },
  /** `WireTask.digestRequest`, and `imageDigest` in status reports. */
  digestReports: { session: 10 },
  /** `WireTask.portCheck`, `WireEndpoint.targets` and `isAwaitingPort`, `WireRoutes.ranks` and `WireProxy.retriesRequests`. */
  portReadiness: { session: 10 },
  /** The labels `skep.readiness.*` of a task, and `TaskStatus.readiness`. */
  readinessChecks: { session: 10 },
  /** `GATED_PROXY_SETTINGS` and `WireProxy.isDraining`. */
  loadBalancers: { session: 10 },
  /** `UsageReport.latency`. */
  latencyHistograms: { session: 10 },
  /** The fields of `RouteMiddleware`, and `Domain.spelling`. */
  routeMiddleware: { session: 10 },
  /** `WireTask.preflight`. */
  preflight: { session: 10 },
  /** `ObservedVolume.lineage`, the request `markVolume`, and reports, transfers and snapshots of data directories. */
  copyLineage: { session: 10 },
  /** The host request `hasProgram`. */
  programQueries: { session: 10 },
  /** `Task.targetTaskId` and `Task.awaitedSidecars`. */
  sidecars: { session: 10 },
  /** `BuildRestrictions.limits`. */
  buildLimits: { session: 10 },
  /** `BuildRestrictions.imageScope`. */
  projectImages: { session: 10 },
  /** The host request `imageSignatures`. */
  imageSignatures: { session: 10 },
  /** The assignments `isolation`, `policy` and `hostPorts`, `WireRoutes.access` and `UsageReport.denials`. */
  isolation: { session: 10 },
  /** The project of a Docker client, and the names that it sees. */
  projectClients: { session: 10 },
  /** `sourceVolume` in the request `pullVolume`. */
  volumeRenames: { session: 10 },
  /** `Task.isLeased`, and the messages `renewLeases` and `leases`. */
  taskLeases: { session: 10 },
  /** `WireProxy.floatingIp`. */
  floatingIp: { session: 10 },
  /** `VOLUME_SET_REQUESTS`, and the fields of volume sets in reports and transfers. */
  volumeSets: { session: 10 },
  /** `WireRoutes.holdTimeoutMs`, and the message `wake`. */
  heldRequests: { session: 10 },
  /** `WireRoutes.trial`, `WireEndpoint.role`, and the message `trials`. */
  trials: { session: 10 },
  /** The stream `searchLogs`, and `filter` in the streams of logs. */
  logSearch: { session: 10 },
  /** `Assignments.retained`. */
  retainedAssignments: { session: 10 },
  /** `WireTask.egress`, `TaskStatus.localData`, `hasEncryptedLinks` and `WirePolicy.isQuarantined`. */
  safeDefaults: { session: 11 },

  registryCredentials: { manager: 1 },
  scheduledBackups: { manager: 2 },
  staticAddresses: { manager: 3 },
  hostPermissions: { manager: 4 },
  gitSync: { manager: 5 },
  attachments: { manager: 6 },
  /** Domains and certificates. */
  domains: { manager: 7 },
  /** Redeploy webhooks and image watches. */
  redeploys: { manager: 7 },
  /** The leader validates secret variables, and keeps their tasks off older nodes. */
  storedSecretVariables: { manager: 7 },
  storedPeerDiscovery: { manager: 7 },
  scheduledJobs: { manager: 7 },
  storedIpv6: { manager: 7 },
  oneOffTasks: { manager: 7 },
  autoscaling: { manager: 7 },
  /** `Service.stopped` and `Task.isInterrupted`. */
  stoppedStacks: { manager: 7 },
  rebalancing: { manager: 7 },
  volumeRecords: { manager: 7 },
  imageBackups: { manager: 7 },
  storedContainerOptions: { manager: 7 },
  /** `Service.waitingFor` and `Task.generation`. */
  rolloutState: { manager: 7 },
  /** `Cluster.logDriver` and `Cluster.logRetention`. */
  logSettings: { manager: 7 },
  /** The leader distributes WireGuard keys, and keeps tasks on encrypted networks off nodes without one. */
  networkEncryption: { manager: 7 },
  alertThresholds: { manager: 7 },
  caRotationCounter: { manager: 7 },
  /** `Cluster.caRotation` and external CAs. */
  caRotation: { manager: 7 },
  loopbackRestrictions: { manager: 7 },
  /** Masked values and the `metrics` role. */
  masking: { manager: 7 },
  /** `Cluster.dockerListener` and `ApiToken.certificate`. */
  dockerListener: { manager: 7 },
  historyEncryption: { manager: 7 },
  standardFieldNames: { manager: 7 },
  /** `StackGit.build`. */
  gitBuilds: { manager: 7 },
  templateRepositories: { manager: 7 },
  /** `Cluster.failover`, `Task.lostAtMs`, held and powered-off nodes, tasks that run at most once, and leases. */
  failover: { manager: 8 },
  /** The store action `retime`. */
  timeRepair: { manager: 8 },
  /** `hooks.preStart` and `Service.preStart`. */
  storedPreStart: { manager: 8 },
  storedSidecars: { manager: 8 },
  systemReserved: { manager: 8 },
  /** A manager without a leader sends an alert. */
  quorumAlerts: { manager: 8 },
  heartbeatUrl: { manager: 8 },
  silences: { manager: 8 },
  /** `Cluster.sso` and `User.sso`. An older manager would accept the tokens of a suspended user. */
  singleSignOn: { manager: 8 },
  deployments: { manager: 8 },
  /** `Cluster.reservedPorts` and `Cluster.portTakeoverDelayMs`. */
  storedReservedPorts: { manager: 8 },
  /** `Cluster.portReadiness`, `Cluster.startFirst` and `Cluster.pinDigests`. */
  releaseDefaults: { manager: 8 },
  /** The labels of `RouteMiddleware`. An older manager finds no routes in a service that has one. */
  storedRouteMiddleware: { manager: 8 },
  /** `Cluster.strictNodeAddresses` and `Node.natAddr`. */
  nodeAddresses: { manager: 8 },
  /** `Service.handover`. */
  domainHandovers: { manager: 8 },
  /** `Service.lastGood`, and the fields of `UpdateStatus` for failures and retries. */
  goodRevisions: { manager: 8 },
  /** `GATED_PROXY_SETTINGS`. */
  storedLoadBalancers: { manager: 8 },
  /** `@every`, `CRON_TZ=` and steps such as `5/15`. An older leader cannot compute their ticks. */
  extendedCron: { manager: 8 },
  /** An older leader ignores `x-skep` of a service, so its next Git sync would remove the settings. */
  nestedSettings: { manager: 8 },
  imageDigests: { manager: 8 },
  /** Backups and schedules of stacks, the secondary destination, drills, and backup files of format 4. */
  backupScopes: { manager: 8 },
  stackRestores: { manager: 8 },
  /** `User.secondFactor` and `Cluster.requireSecondFactor`. An older leader accepts a password alone. */
  secondFactors: { manager: 8 },
  /** The labels `skep.network.*`. An older leader would not send them to the nodes. */
  networkPolicies: { manager: 8 },
  /** An older leader would send traffic to tasks that are not ready. */
  storedReadinessChecks: { manager: 8 },
  /** DNS providers of the type `api`. */
  dnsApis: { manager: 8 },
  /** `Volume.pendingMark` and `Volume.outdatedBy`, and transfers of data directories. */
  copyMarks: { manager: 8 },
  /** The kind `volumeSet`, and `VolumeTransfer.set`. */
  replication: { manager: 8 },
  /** The hash chain, `Cluster.audit`, and the Unix user of a forwarded request. */
  auditLog: { manager: 8 },
  /** Projects, role bindings, custom roles and limited tokens. An older manager would grant access to everything. */
  projects: { manager: 8 },
  /** `Cluster.floatingIp`, and the call `reportFloatingIp`. */
  storedFloatingIp: { manager: 8 },
  /** The range and the action of an image watch. An older leader would deploy an image that it should only report. */
  imageRanges: { manager: 8 },
  /** Secrets from SOPS and Vault. An older leader would deploy the encrypted files. */
  secretSources: { manager: 8 },
  historyRetention: { manager: 8 },
  /** `Service.sleeping`. */
  sleep: { manager: 8 },
  /** `Service.stagedUpdate`. An older leader would give the new revision all traffic. */
  stagedUpdates: { manager: 8 },
  /** `StackGit.previews`, and the kind `preview`. */
  previews: { manager: 8 },
} as const satisfies Record<string, { session: number } | { manager: number }>;

export type Feature = keyof typeof VERSION_GATES;
export type ManagerFeature = {
  [F in Feature]: (typeof VERSION_GATES)[F] extends { manager: number } ? F : never;
}[Feature];
export type SessionFeature = Exclude<Feature, ManagerFeature>;

export function levelOf(feature: Feature): number {
  const gate = VERSION_GATES[feature];
  return 'session' in gate ? gate.session : gate.manager;
}

/** Whether the other end of a session, which reported `level`, has a feature. */
export function sessionSupports(level: number, feature: SessionFeature): boolean {
  return level >= VERSION_GATES[feature].session;
}

interface ReportedLevels {
  readonly description?: Node['description'] | undefined;
  readonly manager?: Node['manager'] | undefined;
}

/** Whether a node's agent or manager has a feature, according to the level that it last reported. */
export function supports(node: ReportedLevels | undefined, feature: Feature): boolean {
  const gate = VERSION_GATES[feature];
  return 'session' in gate
    ? sessionLevelOf(node?.description) >= gate.session
    : (node?.manager?.level ?? 0) >= gate.manager;
}
