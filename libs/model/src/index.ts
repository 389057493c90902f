export { Attachment } from './networks/attachment.ts';
export { AutoscaleDecision, AutoscaleMetricStatus, AutoscaleStatus } from './services/autoscale.ts';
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
} from './stacks/backup.ts';
export { formatBackupDestination } from './stacks/backup-origin.ts';
export { BIND_PROPAGATIONS, isBindPropagation, type BindPropagation } from './containers/bind-propagation.ts';
export {
  CERTIFICATE_BYTES_MAX,
  Certificate,
  CertificateBundle,
  CertificateSource,
  type CertificateFailure,
  type ChallengeRecord,
  CERTIFICATE_BACKDATE_MS,
} from './routes/certificate.ts';
export {
  CERTIFICATE_CONFIG_ID,
  CertificateSettings,
  DEFAULT_CERTIFICATE_SETTINGS,
  DnsHook,
  Rfc2136Server,
  type CertificateConfig,
  type DnsProvider,
} from './routes/certificate-config.ts';
export { certificateChooser, certificateSwitchTimeOf } from './routes/certificate-choice.ts';
export {
  CONSOLE_ROUTE_ID,
  GATED_PROXY_SETTINGS,
  ProxySettings,
  consoleRouteOf,
  isProxyNode,
  proxySettingsOf,
  urlOf,
} from './cluster/proxy-settings.ts';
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
} from './routes/route.ts';
export { RATE_PERIODS } from './routes/route-basics.ts';
export { nonHttpProtocolOf } from './routes/non-http-ports.ts';
export { authServicesOf, domainClaimsOf, type DomainClaim, type RouteOwner } from './cluster/route-table.ts';
export { Cluster, ClusterSpec } from './cluster/cluster.ts';
export { DEFAULT_CLUSTER_SETTINGS } from './cluster/cluster-defaults.ts';
export {
  MANAGER_LEVEL,
  MANAGER_LEVEL_MIN,
  PREVIOUS_RELEASE,
  SESSION_LEVEL,
  SESSION_LEVEL_MIN,
  sessionLevelOf,
} from './nodes/levels.ts';
export { Config, ConfigSpec, CONFIG_BYTES_MAX } from './containers/config.ts';
export { ContainerHook, ContainerHooks, PreStartStep } from './containers/container-hooks.ts';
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
} from './containers/container-spec.ts';
export { ContainerTuning, DiskLimit } from './containers/container-tuning.ts';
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
} from './stacks/deployment.ts';
export {
  AUDIT_DESTINATIONS_MAX,
  AuditCursor,
  AuditDestination,
  AuditSettings,
  expiredBeforeMsOf,
  type AuditPosition,
} from './audit/audit-settings.ts';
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
} from './audit/history.ts';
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
} from './audit/notification.ts';
export { GOOGLE_ISSUER, SsoGroup, SsoOptions, SsoSettings, SsoStatus } from './access/sso.ts';
export { SsoAccount } from './access/sso-account.ts';
export { Heartbeat, HeartbeatStatus } from './cluster/heartbeat.ts';
export {
  SILENCES_MAX,
  Silence,
  SilenceMatcher,
  activeSilences,
  formatSilenceMatcher,
} from './audit/silence.ts';
export { nextCount, toCounter64 } from './base/counter.ts';
export { Int64, Labels, ObjectMeta, Uint64, objectMetaShape } from './base/meta.ts';
export { DeviceAccess, GpuRequest, HostAccess } from './containers/host-access.ts';
export { staticAddressProblem } from './networks/static-address.ts';
export { addressesOverlap, isLoopback, specificAddress } from './base/host-address.ts';
export { HostPermission, type HostRequirement } from './base/host-requirement.ts';
export { DEFAULT_CAPABILITY_NAMES } from './containers/host-privileges.ts';
export { PLAIN_LIMITS } from './base/limit-messages.ts';
export { isHostVolume } from './access/host-paths.ts';
export { addedHostRequirements, hostRequirementsOf } from './access/host-permissions.ts';
export {
  CredentialHelper,
  Login,
  LoginProjects,
  RegistryCredentials,
  RegistryHost,
  RepositoryPrefix,
  imageRepositoryOf,
  registryName,
} from './base/registry-credentials.ts';
export {
  BRIDGE_OPTION,
  bridgeOptionProblem,
  overlayOptionProblem,
  parseBooleanOption,
} from './containers/bridge-options.ts';
export { evenPortsOf, unpublishedMeshPort } from './services/mesh-spread.ts';
export {
  BuildQuota,
  LOCAL_IMAGES,
  ProjectQuota,
  QuotaUsage,
  QuotaViolation,
  type QuotaResource,
} from './access/quota.ts';
export { ObjectName, PayloadName } from './base/name.ts';
export {
  CustomRole,
  Project,
  RoleBinding,
  Share,
  SharedKind,
  BindingKind,
  type SopsKey,
} from './access/project.ts';
export {
  ALL_PROJECTS,
  DEFAULT_PROJECT,
  projectOfName,
  projectPrefix,
  qualifiedName,
  shortName,
} from './base/project-names.ts';
export {
  hasRegistryHost,
  imageIdPrefixOf,
  isForeignImage,
  localImageNameOf,
  mapImages,
  qualifiedImage,
  type ImageScope,
} from './sources/project-images.ts';
export {
  IpamConfig,
  Network,
  NetworkSpec,
  VXLAN_OPTION,
  isNetworkMode,
  isPredefinedNetwork,
} from './networks/network.ts';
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
} from './nodes/node.ts';
export {
  isRemoteLogDriver,
  logAddressOf,
  type LogAddress,
  type RemoteLogDriver,
} from './containers/log-address.ts';
export {
  LOG_DRIVER_NAMES,
  compileLogPattern,
  compileLogTag,
  describeLogDriverProblem,
  isLogReadable,
  logDriverProblem,
  syslogFacilityOf,
} from './containers/log-drivers.ts';
export {
  DATA_PATH_CONDITIONS,
  NodeCondition,
  ObservedCondition,
  conditionOf,
} from './nodes/node-condition.ts';
export { GenericResource, MEMORY_BYTES_MIN, ResourceRequirements } from './containers/resources.ts';
export {
  IMAGE_ACTION_LABEL,
  IMAGE_RANGE_LABEL,
  IMAGE_WATCH_LABEL,
  availableImageOf,
  RedeployState,
  ServiceWebhook,
  pinnedDigestOf,
  taggedNameOf,
} from './sources/redeploy.ts';
export {
  JobRun,
  JobRunRecord,
  JobRunTask,
  ScheduleSettings,
  ScheduleState,
  splitCronZone,
} from './services/schedule.ts';
export { Secret, SecretSpec, SECRET_BYTES_MAX } from './containers/secret.ts';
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
} from './services/service.ts';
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
} from './services/service-revisions.ts';
export { isLostTask, shownDesiredState } from './tasks/lost-task.ts';
export { Stack, StackReleaseState, StackSnapshot, currentReleaseOf } from './stacks/stack.ts';
export type { GoodStackRevision, StackRelease, StackReleases } from './stacks/stack.ts';
export { GitCommit, StackGit, StackGitBuild, StackGitOwner } from './sources/stack-git.ts';
export {
  START_AFTER_LABEL,
  formatStartAfter,
  startAfterOf,
  type StartAfter,
} from './services/start-order.ts';
export { stopSettingsOf, withStopSettings } from './containers/stop-settings.ts';
export { OneOffOptions, isClientRun, oneOffKindOf, originServiceIdOf } from './tasks/one-off.ts';
export { PreStartAttempt, PreStartRun } from './services/pre-start-run.ts';
export {
  releaseStepsOf,
  replicaStepsOf,
  stepContainerOf,
  withoutReleaseSteps,
} from './containers/pre-start-step.ts';
export { slotOrNodeOf, taskNameOf } from './tasks/task-name.ts';
export { expandTemplate, payloadTemplate, type TemplateContext } from './base/task-template.ts';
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
} from './services/task-state.ts';
export {
  StackTemplate,
  StackTemplateParameter,
  TEMPLATE_REPOSITORIES_MAX,
  TemplateRepository,
} from './sources/template-repository.ts';
export { ContainerStatus, CrashLoop, NetworkAttachment, Task, TaskReason, TaskStatus } from './tasks/task.ts';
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
} from './cluster/upgrade.ts';
export {
  ApiToken,
  LOGIN_TOKEN_PREFIX,
  Role,
  Session,
  User,
  UserName,
  UserRole,
  isLoginToken,
} from './access/user.ts';
export { canonicalSpec, canonicalTaskSpec, isSameSpec } from './services/canonical-spec.ts';
export { advanceLineage, commitLineage, markLineage, newLineage } from './volumes/copy-lineage.ts';
export { compareVersions, generationOf, mergeClocks, newestData } from './volumes/data-versions.ts';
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
} from './volumes/volume.ts';
export {
  SetTransfer,
  Standby,
  StandbyState,
  VolumeSet,
  VolumeSetId,
  VolumeSetProblem,
} from './volumes/volume-set.ts';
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
} from './volumes/data-directories.ts';
export { volumeClaimsOf, volumeOptionsDigest, type VolumeClaim } from './services/volume-claims.ts';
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
} from './services/volume-storage.ts';
export {
  DEFAULT_LOG_DRIVER,
  LogSettings,
  describeLogRetention,
  effectiveLogDriver,
  logSettingsOf,
} from './cluster/log-settings.ts';
export { AlertThresholds } from './audit/alert-thresholds.ts';
export {
  FILE_DIGEST_LABEL,
  ORIGINAL_NAME_LABEL,
  STACK_IMAGE_LABEL,
  STACK_LABEL,
} from './base/stack-label.ts';
export { MASKED_PATHS, READONLY_PATHS } from './containers/protected-paths.ts';
export {
  BUILD_TIMEOUT_MS,
  BuildOptions,
  BuildRecord,
  BuildTimeoutMs,
  type BuiltImage,
} from './sources/build.ts';
export { AT_MOST_ONCE_LABEL, hasAtMostOnceLabel, runsOncePerSlot } from './services/at-most-once.ts';
export { FailoverOverrides, FailoverSettings, failoverSettingsOf } from './cluster/failover.ts';
export { isAnonymousVolumeName } from './volumes/anonymous-volume.ts';
export { CaRotation, CaRotationResult, ClusterCa, ExternalCaUrls } from './nodes/cluster-ca.ts';
export { PORT_RANGE_FORMAT, coversPort, parsePortRange, type PortRange } from './base/port-range.ts';
export { DOCKER_TLS_PORT, DockerListener, dockerPortOf } from './cluster/docker-listener.ts';
export { parseEndpointOptions } from './networks/endpoint-options.ts';
export { StackMove } from './stacks/stack-move.ts';
export { StackDefinition, StackRestore, StackRestorePhase } from './stacks/stack-restore.ts';
export {
  FindingSeverity,
  ManagerReport,
  type ControllerFailure,
  SubjectKind,
  type Subject,
} from './audit/finding.ts';
export { isSidecar, parseSidecarNetwork, sidecarNetwork, sidecarTargetOf } from './services/sidecar.ts';
export { isTimeZone } from './settings/value-types.ts';
export { Preview, PreviewHead, PreviewState, type PreviewHealth } from './sources/preview.ts';
export { ForgeKind, ForgeRepository, PREVIEW_DEFAULTS, PreviewOptions } from './sources/preview-settings.ts';
export { PreviewSettings } from './sources/stack-git.ts';
export { ProjectName, RoleName } from './base/slug-names.ts';
