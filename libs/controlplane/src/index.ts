export type { ControlPlane, ServerCertificate } from './manager/api/control-plane-api.ts';
export type { ControlPlaneOptions } from './manager/api/control-plane-options.ts';
export { isLocked, unlockDirectory } from './consensus/autolock/locked-directory.ts';
export { replaceUnlockKey, syncUnlockKey } from './consensus/autolock/unlock-key.ts';
export type { Backup } from './features/backups/create-backup.ts';
export { openBackup, encryptBackup } from './features/backups/format/backup-file.ts';
export type {
  ForwardedResponse,
  ForwardedRequest,
  ForwardedRequestHandler,
} from './cluster/broker/channel-messages.ts';
export { hasLogs } from './cluster/broker/follow-logs.ts';
export { HostClient } from './cluster/broker/host-client.ts';
export type { NodeVolumes } from './cluster/broker/node-volumes.ts';
export { findRetainedLogs } from './cluster/broker/retained-logs.ts';
export type {
  RetainedLogsResult,
  StreamChannel,
  StreamInput,
  StreamItem,
  StreamRequest,
} from './cluster/broker/stream-api.ts';
export { certificateExpiryMs } from './cluster/ca/certificate-expiry.ts';
export { RepeatedUses, credentialEntry, type CredentialUse } from './cluster/credentials/credential-audit.ts';
export { getHelperCredentials } from './cluster/credentials/credential-helper.ts';
export type { Measured, UsageView } from './cluster/dispatcher/nodes/usage-cache.ts';
export { ImageIndex } from './cluster/images/image-index.ts';
export { ImageResolver } from './cluster/images/image-resolver.ts';
export { hasNeededDigest, neededImages } from './cluster/images/needed-images.ts';
export { ControllerLoop, type Controller, type ControllerPorts } from './consensus/leadership/controller.ts';
export { LeadershipTakeover, type TakeoverPorts } from './consensus/leadership/takeover.ts';
export {
  Leadership,
  type DutyRole,
  type DutySet,
  type LeaderDuty,
} from './consensus/leadership/leadership.ts';
export { ControlLoops } from './cluster/loops/control-loops.ts';
export { createControlPlane } from './manager/control-plane.ts';
export { managerAdvice } from './cluster/membership/manager-advice.ts';
export type { ControlPlaneStatus, ManagerInfo } from './cluster/membership/manager-list.ts';
export { readerFor } from './cluster/audit/utc-reader.ts';
export { serviceSummary } from './consensus/state/service-summary.ts';
export type { EventDraft, UpdateContext, UpdateResult } from './consensus/state/state-access.ts';
export { controlsOf, unwrapNodeError } from './transport/byte-pipe.ts';
export { isMetadataAddress } from './transport/metadata-address.ts';
export { streamFileDurably } from './consensus/wal/durable-file.ts';
export { consoleProxyKeyOf, historyKeyOf } from './cluster/ca/derived-keys.ts';
export type { RouteTraffic } from './cluster/dispatcher/nodes/route-traffic.ts';
export { lastChangeMs, observeQuorumLoss } from './cluster/membership/quorum-loss.ts';
export { withAdmission, withHistory } from './consensus/state/state-access.ts';
export { readSavedCluster } from './manager/startup/saved-cluster.ts';
