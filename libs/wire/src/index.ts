export { ATTACHED_CONTAINERS_MAX, WireAttachmentResult, WireContainer } from './attachments.ts';
export {
  ASSIGNMENT_KINDS,
  AssignmentChange,
  Assignments,
  WirePayload,
  type AssignmentKind,
  type WireTask,
} from './assignments.ts';
export {
  PROXY_ASSIGNMENT_ID,
  PROXY_KEY_HEADER,
  WireCertificate,
  WireProxy,
  WireRoutes,
  WireUsers,
  type ProxyReport,
  type TrafficCounts,
  type TrialReport,
} from './proxy.ts';
export { AssignmentsAssembler, encodeAssignments } from './assignments-frame.ts';
export { ErrorRecordSchema, fromWireError, toWireError } from './error-record.ts';
export { identityDigest, isIssuedBy, isOnlyOutsideValidity } from './trusted-roots.ts';
export { FRAME_BYTES_MAX, decodeFrame, encodeFrame } from './frame.ts';
export { BootstrapIdentity, BootstrapSettings, NODE_FILE, RAFT_FILE, RemovalMark } from './host-files.ts';
export { caDigest, digestOfToken, newJoinToken, toPem } from './join-token.ts';
export {
  FILES_MAX,
  HOST_RESPONSES,
  HostContainer,
  HostImage,
  HostRequest,
  ContainerReference,
  HostVolume,
  VolumeFile,
  type HostResponse,
} from './host-request.ts';
export { IMAGE_PORT_DEFAULT, ImageReport, ImageSource, NodeImage } from './images.ts';
export { EXEC_BUFFER_BYTES, ExecEnded, ExecOffsets, ResumableExecOptions } from './resumable-exec.ts';
export {
  PORT_SETTINGS_ID,
  WireEndpoint,
  targetKeyOf,
  type PortCheck,
  type WireTarget,
  WireGuardPeer,
  WireNetwork,
  WirePeer,
  WirePortSettings,
  WireService,
  WireEgress,
} from './network-state.ts';
export {
  LOG_SETTINGS_ID,
  RETAINED_TASKS_MAX,
  RetainedLogsFilter,
  RetainedTask,
  filterRetainedTasks,
  newestFirst,
  selectsService,
  type RetainedLogsPage,
  type RetainedLogsReport,
  type RetainedService,
} from './retained-logs.ts';
export { LogSearchProgress, SEARCHED_LOGS_MAX, type FoundLine, type LogSearchOpen } from './log-search.ts';
export { PullCredentials } from './pull-credentials.ts';
export {
  RpcClient,
  type RpcClientPorts,
  type RpcConnection,
  type HeartbeatFault,
  type RpcSocket,
} from './rpc/client.ts';
export { CHANNEL_FRAME_BYTES_MAX, RPC_ENDPOINTS, type RpcEndpoint } from './rpc/endpoints.ts';
export {
  RPC_TABLE,
  type RpcCall,
  type RpcCallName,
  type RpcRequest,
  type RpcResponse,
  type RpcStream,
  type RpcStreamName,
} from './rpc/table.ts';
export {
  AgentMessage,
  CLOSE_RESTART,
  ExecOpen,
  HostStreamOpen,
  LogLine,
  LogsOpen,
  ManagerAddress,
  ManagerMessage,
  PINGED_PEERS_MAX,
  SESSION_PROTOCOL_VERSION,
  StatsOpen,
  StreamOpen,
  StreamPart,
  TaskStats,
} from './session.ts';
export {
  HOST_METRICS,
  ROUTE_METRICS,
  TASK_METRICS,
  type RouteMetrics,
  packMetrics,
  unpackMetrics,
  type HostMetrics,
  type TaskMetrics,
  type UsageReport,
} from './usage.ts';
export { isTaskStream, type TaskStreamOpen } from './task-streams.ts';
export { PACKAGE_PART_BYTES } from './upgrade.ts';
export {
  type BoundVolumesResponse,
  BackupHooks,
  IMPORT_ID_PREFIX,
  NodeVolume,
  VOLUME_REPORT_MAX,
  VolumeReport,
  type VolumeRequest,
  type VolumeStreamOpen,
} from './volumes.ts';
export {
  SET_VOLUMES_MAX,
  SetRole,
  SetStatus,
  StandbySnapshot,
  type VolumeSetRequest,
} from './volume-sets.ts';
export { CHUNK_BYTES, type SnapshotSummary, type TreeEntry, type TreeRecord } from './tree-records.ts';
export { TreeRecordReader, decodeTreeEntry, encodeTreeEntry, encodeTreeRecord } from './tree-codec.ts';
export { type ConditionReport } from './conditions.ts';
export type { DataPathResult } from './data-path.ts';
export {
  BuildMessage,
  isBuildRequest,
  tooManyBuilds,
  type BuildHostRequest,
  type BuildJob,
  type BuildRestrictions,
  type BuildStreamOpen,
} from './builds.ts';
export {
  EMPTY_HISTOGRAM,
  LATENCY_BOUNDS_MS,
  latencyInBucket,
  mergeHistograms,
  percentilesOf,
  type LatencyHistogram,
} from './latency.ts';
export { ADDRESS_CHECK_TIMEOUT_MS } from './join.ts';
export {
  DENIALS_MAX,
  ISOLATION_ID,
  WireHostPorts,
  WireIsolation,
  WirePolicy,
  type WireDenial,
  type WirePorts,
} from './isolation.ts';
export { WireFloatingIp } from './floating-ip.ts';
export { PEER_HEADER, SOCKET_AUDIT_BATCH_MAX, SOCKET_AUDIT_TEXT_MAX, SocketRequest } from './socket-audit.ts';
export type { LeaseRequest, LeaseResponse } from './leases.ts';
export {
  UNSUPPORTED_AGENT,
  forPreviousAgent,
  forPreviousLeader,
  isPreviousRelease,
  unsupportedAgentFrame,
} from './previous-release.ts';
