export { Attachment } from './attachment.ts';
export { AutoscaleDecision, AutoscaleMetricStatus, AutoscaleStatus } from './autoscale.ts';
export {
  BackupBucket,
  BackupFolder,
  BackupRetention,
  BackupPassphrase,
  BackupDestinationSpec,
  BackupPlan,
  BackupRecord,
  BackupTiming,
  BackupVolumes,
  ScheduledVolumes,
  BackupVolumeNames,
  BackupDrill,
  BackupProblem,
  BackupState,
  DrilledVolume,
  SavedHistory,
  SavedImage,
  SavedVolume,
  type SkippedVolume,
} from './backup.ts';
export { formatBackupDestination } from './backup-origin.ts';
export { BIND_PROPAGATIONS, isBindPropagation, type BindPropagation } from './bind-propagation.ts';
export { BIND_RECURSIVE, bindRecursion } from './bind-recursive.ts';
export {
  CERTIFICATE_BYTES_MAX,
  Certificate,
  CertificateBundle,
  CertificateSource,
  type CertificateFailure,
  type ChallengeRecord,
  CERTIFICATE_BACKDATE_MS,
} from './certificate.ts';
export {
  CERTIFICATE_CONFIG_ID,
  CertificateSettings,
  DEFAULT_CERTIFICATE_SETTINGS,
  DnsHook,
  Rfc2136Server,
  type CertificateConfig,
  type DnsProvider,
} from './certificate-config.ts';
export { certificateChooser, certificateSwitchTimeOf } from './certificate-choice.ts';
export {
  formatDomain,
  hostMatches,
  isPrivateHost,
  isWildcardHost,
  wildcardOf,
  parseDomain,
  parseHostName,
  type Domain,
} from './domain-name.ts';
export {
  CONSOLE_ROUTE_ID,
  GATED_PROXY_SETTINGS,
  ProxySettings,
  consoleRouteOf,
  isProxyNode,
  proxySettingsOf,
  urlOf,
} from './proxy-settings.ts';
export {
  Route,
  claimedDomainsOf,
  MIDDLEWARE_FIELDS,
  hasMiddleware,
  identityHeadersOf,
  requiresMiddleware,
  routeIdOf,
  terminatesTls,
  ServedRoute,
  type DomainHandover,
} from './route.ts';
export {
  DOMAIN_LABEL,
  isMiddlewareLabel,
  isRouteLabel,
  parseNetwork,
  parseRoutes,
  hasImplicitPort,
  standardPortOf,
  routeLabelOf,
  hasAccessList,
  routesOf,
} from './route-labels.ts';
export { RATE_PERIODS } from './route-basics.ts';
export { nonHttpProtocolOf } from './non-http-ports.ts';
export { authServicesOf, domainClaimsOf, type DomainClaim, type RouteOwner } from './route-table.ts';
export { Cluster, ClusterSpec } from './cluster.ts';
export { DEFAULT_CLUSTER_SETTINGS } from './cluster-defaults.ts';
export {
  MANAGER_LEVEL,
  MANAGER_LEVEL_MIN,
  PREVIOUS_RELEASE,
  SESSION_LEVEL,
  SESSION_LEVEL_MIN,
  sessionLevelOf,
} from './levels.ts';
export { Config, ConfigSpec, CONFIG_BYTES_MAX } from './config.ts';
export {
  attributeOf,
  constraintSubject,
  constraintsOf,
  matchesConstraint,
  parseConstraint,
  parseConstraints,
  type Constraint,
  type ConstraintSubject,
} from './constraint.ts';
export { ContainerHook, ContainerHooks, PreStartStep } from './container-hooks.ts';
export {
  TmpfsOption,
  hasCustomConfinement,
  hasTmpfsOptions,
  imagesOf,
  ImageMount,
  ConfigReference,
  ContainerSpec,
  FileTarget,
  Healthcheck,
  Mount,
  SecretReference,
} from './container-spec.ts';
export { ContainerTuning, DiskLimit } from './container-tuning.ts';
export { CRASH_LOOP_COUNT_FAILED, CRASH_LOOP_COUNT_MIN, crashLoopOf, recordExit } from './crash-loop.ts';
export {
  DEFAULT_BACKUP_RETENTION,
  DEFAULT_ADDRESS_POOLS,
  DEFAULT_DATA_PATH_PORT,
  DEFAULT_ALERT_THRESHOLDS,
  DEFAULT_HISTORY_RETENTION_MS,
  DEFAULT_LOG_RETENTION,
  DEFAULT_NODE_CERT_EXPIRY_NS,
  DEFAULT_STOP_GRACE_NS,
  DEFAULT_SUBNET_PREFIX_LENGTH,
  DEFAULT_PORT_TAKEOVER_DELAY_MS,
  DYNAMIC_PORT_FIRST,
  DYNAMIC_PORT_LAST,
  defaultClusterSpec,
  effectiveRestartPolicy,
  effectiveStopGraceNs,
  effectiveUpdateConfig,
} from './defaults.ts';
export {
  Deployment,
  DeploymentChange,
  DeploymentFailure,
  DeploymentPhase,
  DeploymentRollback,
  DeploymentState,
  ServiceProgress,
  UserAction,
  type PendingService,
} from './deployment.ts';
export {
  AUDIT_DESTINATIONS_MAX,
  AuditCursor,
  AuditDestination,
  AuditSettings,
  expiredBeforeMsOf,
  type AuditPosition,
} from './audit-settings.ts';
export {
  Actor,
  AuditChange,
  AuditDetailPart,
  AuditLink,
  AuditRecord,
  EventRecord,
  HistoryEntry,
  HistoryRecord,
  UnixPeer,
  type AuditHead,
} from './history.ts';
export {
  MailDestination,
  NotificationChannel,
  NotificationChannelName,
  NotificationKind,
  NotificationSeverity,
  NotificationState,
  QueuedMessage,
  SentAlert,
  WebhookFormat,
  WebhookDestination,
  notificationFilterShape,
} from './notification.ts';
export { GOOGLE_ISSUER, SsoGroup, SsoOptions, SsoSettings, SsoStatus } from './sso.ts';
export { SsoAccount } from './sso-account.ts';
export { Heartbeat, HeartbeatStatus } from './heartbeat.ts';
export { SILENCES_MAX, Silence, SilenceMatcher, activeSilences, formatSilenceMatcher } from './silence.ts';
export { nextCount, toCounter64 } from './counter.ts';
export { Int64, Labels, ObjectMeta, Uint64, objectMetaShape } from './meta.ts';
export { DeviceAccess, GpuRequest, HostAccess } from './host-access.ts';
export { staticAddressProblem } from './static-address.ts';
export { addressesOverlap, isLoopback, specificAddress } from './host-address.ts';
export { HostPermission, type HostRequirement } from './host-requirement.ts';
export { DEFAULT_CAPABILITY_NAMES } from './host-privileges.ts';
export { PLAIN_LIMITS } from './limit-messages.ts';
export { isHostVolume } from './host-paths.ts';
export { addedHostRequirements, hostRequirementsOf } from './host-permissions.ts';
export {
  CredentialHelper,
  Login,
  LoginProjects,
  RegistryCredentials,
  RegistryHost,
  RepositoryPrefix,
  imageRepositoryOf,
  registryName,
} from './registry-credentials.ts';
export {
  BRIDGE_OPTION,
  bridgeOptionProblem,
  overlayOptionProblem,
  parseBooleanOption,
} from './bridge-options.ts';
export { evenPortsOf, unpublishedMeshPort } from './mesh-spread.ts';
export {
  BuildQuota,
  LOCAL_IMAGES,
  ProjectQuota,
  QuotaUsage,
  QuotaViolation,
  type QuotaResource,
} from './quota.ts';
export { ObjectName, PayloadName } from './name.ts';
export { CustomRole, Project, RoleBinding, Share, SharedKind, BindingKind, type SopsKey } from './project.ts';
export {
  ALL_PROJECTS,
  DEFAULT_PROJECT,
  projectOfName,
  projectPrefix,
  qualifiedName,
  shortName,
} from './project-names.ts';
export {
  hasRegistryHost,
  imageIdPrefixOf,
  isForeignImage,
  localImageNameOf,
  mapImages,
  qualifiedImage,
  type ImageScope,
} from './project-images.ts';
export {
  DEFAULT_NETWORK_KEY_INTERVAL_MS,
  ENCRYPTED_OPTION,
  WIREGUARD_LABEL,
  WIREGUARD_OVERHEAD_BYTES,
  WIREGUARD_PROBLEM_LABEL,
  encryptionProblemOf,
  formatWireGuardLabel,
  isEncryptedNetwork,
  isWireGuardKey,
  wireGuardIdentityOf,
} from './network-encryption.ts';
export {
  IpamConfig,
  Network,
  NetworkSpec,
  VXLAN_OPTION,
  isNetworkMode,
  isPredefinedNetwork,
} from './network.ts';
export {
  HOST_NETWORKS_LABEL,
  IMAGE_PORT_LABEL,
  SESSION_LEVEL_LABEL,
  ManagerStatus,
  Node,
  NodeAvailability,
  NodeDescription,
  NodeRole,
  NodeSpec,
  NodeState,
  NodeStatus,
} from './node.ts';
export { isRemoteLogDriver, logAddressOf, type LogAddress, type RemoteLogDriver } from './log-address.ts';
export {
  LOG_DRIVER_NAMES,
  compileLogPattern,
  compileLogTag,
  describeLogDriverProblem,
  isLogReadable,
  logDriverProblem,
  syslogFacilityOf,
} from './log-drivers.ts';
export { DATA_PATH_CONDITIONS, NodeCondition, ObservedCondition, conditionOf } from './node-condition.ts';
export { GenericResource, MEMORY_BYTES_MIN, ResourceRequirements } from './resources.ts';
export {
  IMAGE_ACTION_LABEL,
  IMAGE_RANGE_LABEL,
  IMAGE_WATCH_LABEL,
  availableImageOf,
  RedeployState,
  ServiceWebhook,
  pinnedDigestOf,
  taggedNameOf,
} from './redeploy.ts';
export { MANUAL_SCHEDULE, SCHEDULE_LABELS, isAheadOfClock, runsInProgress } from './schedule-labels.ts';
export {
  JobRun,
  JobRunRecord,
  JobRunTask,
  ScheduleSettings,
  ScheduleState,
  splitCronZone,
} from './schedule.ts';
export { Secret, SecretSpec, SECRET_BYTES_MAX } from './secret.ts';
export {
  DependencyWait,
  EndpointSpec,
  NetworkAttachmentConfig,
  Placement,
  Platform,
  ociArchitecture,
  PortConfig,
  Protocol,
  RestartPolicy,
  Service,
  ServiceEndpoint,
  ServiceMode,
  ServiceSpec,
  TaskSpec,
  StagedUpdate,
  GoodRevision,
  type Revision,
  UpdateConfig,
  UpdateState,
  UpdateStatus,
} from './service.ts';
export {
  isRunSkipped,
  isSuspended,
  isJobMode,
  mayRunOnce,
  isUpdating,
  isRollbackRollout,
  isUpdatePaused,
  isUpdateUnfinished,
  blockingPreStart,
  liveSpecs,
  retainedSpecs,
  serviceOfTask,
  hasReleaseFailed,
  isEstablished,
  revisionOf,
  retainedRevisions,
  rollbackTarget,
} from './service-revisions.ts';
export { isLostTask, shownDesiredState } from './lost-task.ts';
export { Stack, StackReleaseState, StackSnapshot, currentReleaseOf } from './stack.ts';
export type { GoodStackRevision, StackRelease, StackReleases } from './stack.ts';
export { GitCommit, StackGit, StackGitBuild, StackGitOwner } from './stack-git.ts';
export { START_AFTER_LABEL, formatStartAfter, startAfterOf, type StartAfter } from './start-order.ts';
export { stopSettingsOf, withStopSettings } from './stop-settings.ts';
export { OneOffOptions, isClientRun, oneOffKindOf, originServiceIdOf } from './one-off.ts';
export { PreStartAttempt, PreStartRun } from './pre-start-run.ts';
export { releaseStepsOf, replicaStepsOf, stepContainerOf, withoutReleaseSteps } from './pre-start-step.ts';
export { slotOrNodeOf, taskNameOf } from './task-name.ts';
export { expandTemplate, payloadTemplate, type TemplateContext } from './task-template.ts';
export {
  TASK_STATE_ORDER,
  TaskState,
  compareTaskStates,
  hasExited,
  isServingTask,
  NODE_DOWN_REASON,
  isActiveTask,
  isStatusStale,
  isTerminalState,
} from './task-state.ts';
export {
  StackTemplate,
  StackTemplateParameter,
  TEMPLATE_REPOSITORIES_MAX,
  TemplateRepository,
} from './template-repository.ts';
export { ContainerStatus, CrashLoop, NetworkAttachment, Task, TaskReason, TaskStatus } from './task.ts';
export {
  PackageDigest,
  UPGRADE_LABEL,
  Upgrade,
  UpgradeMethod,
  UpgradeNode,
  UpgradeOrder,
  UpgradePackage,
  UpgradeReport,
  isSameVersion,
} from './upgrade.ts';
export {
  ApiToken,
  LOGIN_TOKEN_PREFIX,
  Role,
  Session,
  User,
  UserName,
  UserRole,
  isLoginToken,
} from './user.ts';
export { canonicalSpec, canonicalTaskSpec, isSameSpec } from './canonical-spec.ts';
export { advanceLineage, commitLineage, markLineage, newLineage } from './copy-lineage.ts';
export { compareVersions, generationOf, mergeClocks, newestData } from './data-versions.ts';
export {
  CopyLineage,
  CopyMark,
  DataClock,
  DataVersion,
  DirectoryOwner,
  ObservedVolume,
  StaleVolume,
  TransferBackup,
  TransferPhase,
  Volume,
  VolumeStorage,
  VolumeTransfer,
  VolumeUser,
  isDataDirectory,
  isRenaming,
  isTransferActive,
  volumeIdOf,
} from './volume.ts';
export {
  SetTransfer,
  Standby,
  StandbyState,
  VolumeSet,
  VolumeSetId,
  VolumeSetProblem,
} from './volume-set.ts';
export {
  DATA_DIRECTORIES_LABEL,
  DATA_SOURCES_LABEL,
  dataDirectoryOf,
  dataDirectoryProblem,
  dataSourcesOf,
  directoryOwnerOf,
  formatDataDirectories,
  formatDataSources,
  isWithinDirectory,
  listedDataDirectories,
  normalizeHostPath,
  type DataSource,
} from './data-directories.ts';
export { volumeClaimsOf, volumeOptionsDigest, type VolumeClaim } from './volume-claims.ts';
export {
  CONCURRENT_WRITES_LABEL,
  DISPOSABLE_LABEL,
  isLabelSet,
  isNodeLocal,
  needsExclusiveWriter,
  volumeStorageOf,
  PLUGIN_STORAGE_LABEL,
  isNetworkFileSystem,
  isPluginDriver,
  volumeDriverProblem,
} from './volume-storage.ts';
export {
  DEFAULT_LOG_DRIVER,
  LogSettings,
  describeLogRetention,
  effectiveLogDriver,
  logSettingsOf,
} from './log-settings.ts';
export { AlertThresholds } from './alert-thresholds.ts';
export { FILE_DIGEST_LABEL, ORIGINAL_NAME_LABEL, STACK_IMAGE_LABEL, STACK_LABEL } from './stack-label.ts';
export { MASKED_PATHS, READONLY_PATHS } from './protected-paths.ts';
export { BUILD_TIMEOUT_MS, BuildOptions, BuildRecord, BuildTimeoutMs, type BuiltImage } from './build.ts';
export { AT_MOST_ONCE_LABEL, hasAtMostOnceLabel, runsOncePerSlot } from './at-most-once.ts';
export {
  FAILOVER_LABEL,
  LEASE_EXPIRED_ERROR,
  LEASE_MS,
  hasAutomaticFailover,
  hasLeaseExpired,
} from './task-lease.ts';
export { FailoverOverrides, FailoverSettings, failoverSettingsOf } from './failover.ts';
export { PEER_DISCOVERY_LABEL, hasPeerDiscovery } from './peer-discovery.ts';
export { rebalanceChoiceOf } from './rebalance-label.ts';
export { isAnonymousVolumeName } from './anonymous-volume.ts';
export { IPV6_DISABLED_LABEL, IPV6_MTU_MIN, dualStackOf, isIpv6Pool, type DualStack } from './dual-stack.ts';
export { CaRotation, CaRotationResult, ClusterCa, ExternalCaUrls } from './cluster-ca.ts';
export { PORT_RANGE_FORMAT, coversPort, parsePortRange, type PortRange } from './port-range.ts';
export { DOCKER_TLS_PORT, DockerListener, dockerPortOf } from './docker-listener.ts';
export { parseEndpointOptions } from './endpoint-options.ts';
export { StackMove } from './stack-move.ts';
export { StackDefinition, StackRestore, StackRestorePhase } from './stack-restore.ts';
export {
  FindingSeverity,
  ManagerReport,
  type ControllerFailure,
  SubjectKind,
  type Subject,
} from './finding.ts';
export { isSidecar, parseSidecarNetwork, sidecarNetwork, sidecarTargetOf } from './sidecar.ts';
export { isTimeZone } from './settings/value-types.ts';
export { Preview, PreviewHead, PreviewState, type PreviewHealth } from './preview.ts';
export { ForgeKind, ForgeRepository, PREVIEW_DEFAULTS, PreviewOptions } from './preview-settings.ts';
export { PreviewSettings } from './stack-git.ts';
export { ProjectName, RoleName } from './slug-names.ts';
