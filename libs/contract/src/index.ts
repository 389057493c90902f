export {
  CLIENT_VERSION_HEADER,
  CONSISTENCY_HEADER,
  LINEARIZABLE,
  createClient,
  toHttpRequest,
  type CallInput,
  type Client,
  type HttpRequest,
  type HttpResponse,
  type Transport,
} from './client.ts';
export {
  Bytes,
  NoBody,
  NoContent,
  NoParams,
  NoQuery,
  type Endpoint,
  type Method,
} from './schemas/endpoint.ts';
export { API_PREFIX } from './api-prefix.ts';
export {
  ENDPOINTS,
  type BodyOf,
  type Endpoints,
  type Operation,
  type ParamsOf,
  type QueryOf,
  type RequestOf,
  type ResponseOf,
} from './endpoints.ts';
export { TokenCreated } from './endpoints/access.ts';
export { BackupJobView, BackupRecordView, BackupScheduleView } from './endpoints/backups.ts';
export { CertificateSettingsView, CertificateView } from './endpoints/certificates.ts';
export { DomainView, ProxyNodeView, ProxyView, RouteUsage } from './endpoints/domains.ts';
export { MergePatch } from './endpoints/cluster.ts';
export { ContainerView } from './endpoints/containers.ts';
export {
  BUILD_OPTIONS_BYTES_MAX,
  BUILD_UPLOAD_BYTES_MAX,
  type BuildEvent,
  type BuildView,
} from './endpoints/builds.ts';
export { ImageView } from './endpoints/images.ts';
export { NodePatch } from './endpoints/nodes.ts';
export { CliLoginView } from './endpoints/cli-logins.ts';
export { SsoView } from './endpoints/sso.ts';
export { AuditDestinationView, AuditVerification } from './endpoints/audit.ts';
export { FloatingIpView } from './endpoints/floating-ip.ts';
export { HeartbeatView } from './endpoints/heartbeat.ts';
export { NotificationChannelView } from './endpoints/notifications.ts';
export { DiskUsageRow, PruneItem } from './endpoints/prune.ts';
export { RegistryLoginView } from './endpoints/registries.ts';
export { BootstrapView, PASSWORD_LENGTH_MIN, Password, SetupTokenView } from './endpoints/session.ts';
export { RedeployQuery, RedeployResult } from './endpoints/redeploy.ts';
export { WebhookCreated, type StackGitDeployed } from './endpoints/stack-git.ts';
export type { StackMovePlan, StackMoveView } from './endpoints/stack-moves.ts';
export type { StackRestorePlan, StackRestoreView } from './endpoints/stack-restores.ts';
export { StackDeployed } from './endpoints/stacks.ts';
export type { TemplateRepositoryView } from './endpoints/templates.ts';
export { UPLOAD_PART_BYTES, UpgradePlanView, UpgradeView } from './endpoints/upgrade.ts';
export {
  USAGE_HISTORY_MAX_MS,
  type ResourceProposal,
  type UsageHistoryFigure,
  type UsageHistoryView,
  type UsageMark,
  type UsageProposal,
  type TrafficHistoryView,
} from './endpoints/usage-history.ts';
export type { UsageTrend, UsageTrendsView } from './endpoints/usage-trends.ts';
export { CONTAINER_USE_NAMES, type NodeUsage, type ServiceUsage, type TaskUsage } from './endpoints/usage.ts';
export { VolumeFileView, VolumeView } from './endpoints/volumes.ts';
export {
  EXEC_UNACKED_BYTES_MAX,
  ExecClientFrame,
  execPath,
  type ExecKept,
  ExecServerFrame,
} from './sockets/exec.ts';
export { PortForwardStartFrame, portForwardPath, PortForwardServerFrame } from './sockets/port-forward.ts';
export { RUN_UNACKED_INPUT_BYTES_MAX, RunStartFrame, runPath } from './sockets/run.ts';
export {
  SecondFactorPrompt,
  type PasskeyAssertion,
  type PasskeyAttestation,
} from './schemas/second-factor.ts';
export { HostUserView, MissingNode, NodeResult } from './schemas/host-lists.ts';
export { LogReader, type LogLine, type LogTask } from './sockets/log-reader.ts';
export {
  LOGS_PATH,
  LOG_FLAG_LATE,
  LogsClientFrame,
  LogsPage,
  LogsSelect,
  type LogsGap,
  type LogsLine,
  type LogsNotice,
  LogsServerFrame,
  type LogsTask,
} from './sockets/logs.ts';
export { HostStatus } from './host-status.ts';
export { checkMessage, parseMessage } from './parse-message.ts';
export { toOpenApi } from './openapi.ts';
export {
  MASKED_VALUE,
  PERMISSIONS,
  ROLE_PERMISSIONS,
  holdsHostRight,
  permissionsOf,
  rightThatGives,
  roleHolds,
  type Access,
  type Permission,
  type Scope,
} from './schemas/permission.ts';
export { FieldChange, Plan, PlanAction, PlanRequest, STACK_SOURCE_BYTES_MAX } from './schemas/plan.ts';
export { FieldProblem, PROBLEM_MEDIA_TYPE, Problem, fromProblem, toProblem } from './schemas/problem.ts';
export { Removed } from './schemas/query.ts';
export { SOCKET_CLOSE } from './sockets/sockets.ts';
export { type RunningSync, StackGitSummary, StackGitView } from './schemas/stack-git-view.ts';
export {
  STREAM_PATH,
  STREAM_SUBPROTOCOL,
  STREAM_TOPICS,
  StreamClientFrame,
  TOPIC_PERMISSIONS,
  type StatsRow,
  type StreamDependencies,
  type StreamOp,
  type StreamRows,
  type StreamServerFrame,
  type StackRow,
  type StreamTopic,
  type TaskRow,
} from './sockets/stream.ts';
export {
  AuditView,
  BackupView,
  type ClusterRow,
  ClusterView,
  ConfigDataView,
  ConfigView,
  DependencyState,
  EventView,
  HealthView,
  JoinTokensView,
  ManagerView,
  MeView,
  NetworkView,
  NodeView,
  PasswordLinkView,
  RaftMemberView,
  RaftView,
  RoleView,
  type SavedHistoryView,
  SecretView,
  ServiceRevisionView,
  ServiceView,
  StackRevisionView,
  StackSourceView,
  StackView,
  TaskCounts,
  TaskView,
  TokenView,
  UnlockKeyView,
  UserView,
} from './schemas/views.ts';
export { ExplainView, WhyView } from './schemas/why.ts';
export { SOCKETS } from './sockets/sockets.ts';
export { VolumePlacementView } from './endpoints/volume-placements.ts';
export { StandbyView, VolumeSetView } from './endpoints/volume-sets.ts';
export { SkippedVolume, VolumeTransferView } from './endpoints/volume-transfers.ts';
export type { LOGIN_TOKEN_PREFIX } from '@skep/model';
export { CaStatusView } from './endpoints/ca.ts';
export { isSensitiveLabelFilter, mask } from './mask.ts';
export {
  CERTIFICATE_SCHEME,
  CLIENT_ADDRESS_HEADER,
  DOCKER_GATE_PATHS,
  DockerAccessRequest,
  type DockerAccess,
  DockerGrant,
  type DockerProjects,
  FILTERS_PROJECTS_HEADER,
  DockerServerSettings,
} from './docker-gate.ts';
export { type DockerCertificateView, type DockerListenerView } from './endpoints/docker-listener.ts';
export type { DeploymentSummary, DeploymentView, ServiceResult } from './schemas/deployment-view.ts';
export { CheckView, FindingView } from './schemas/finding-view.ts';
export type { QuotaView } from './endpoints/quotas.ts';
export { ProjectRoleView, ProjectView, RoleBindingView } from './endpoints/projects.ts';
export {
  CUSTOM_ROLE_PERMISSIONS,
  NEVER_BOUND_IN_DEFAULT,
  PROJECT_HEADER,
  PROJECT_READ_PERMISSIONS,
  PROJECT_ROLES,
  STACK_TOKEN_PERMISSIONS,
  isProjectPermission,
} from './schemas/project-permissions.ts';
export type { SopsKeysView, VaultView } from './endpoints/secret-sources.ts';
export type { StagedUpdateView } from './endpoints/staged-updates.ts';
export type { PreviewView, PreviewsView } from './endpoints/previews.ts';
