export type { ControlPlane, ServerCertificate } from './api/control-plane-api.ts';
export type { ControlPlaneOptions } from './api/control-plane-options.ts';
export { isLocked, unlockDirectory } from './autolock/locked-directory.ts';
export { replaceUnlockKey, syncUnlockKey } from './autolock/unlock-key.ts';
export type { Backup } from './backups/create-backup.ts';
export { openBackup, encryptBackup } from './backups/format/backup-file.ts';
export type {
  ForwardedResponse,
  ForwardedRequest,
  ForwardedRequestHandler,
} from './broker/channel-messages.ts';
export { HostClient } from './broker/host-client.ts';
export { assertVolumeBackupsSupported, type NodeVolumes } from './broker/node-volumes.ts';
export { findRetainedLogs } from './broker/retained-logs.ts';
export type {
  RetainedLogsResult,
  StreamChannel,
  StreamInput,
  StreamItem,
  StreamRequest,
} from './broker/stream-api.ts';
export { certificateExpiryMs } from './ca/certificate-expiry.ts';
export { RepeatedUses, credentialEntry, type CredentialUse } from './credentials/credential-audit.ts';
export { getHelperCredentials } from './credentials/credential-helper.ts';
export type { Measured, UsageView } from './dispatcher/nodes/usage-cache.ts';
export { ImageIndex } from './images/image-index.ts';
export { ImageResolver } from './images/image-resolver.ts';
export { hasNeededDigest, neededImages } from './images/needed-images.ts';
export { ControllerLoop, type ControllerPorts } from './leadership/controller.ts';
export { LeadershipTakeover, type TakeoverPorts } from './leadership/takeover.ts';
export { Leadership, type DutyRole, type DutySet, type LeaderDuty } from './leadership/leadership.ts';
export { ControlLoops } from './loops/control-loops.ts';
export { createControlPlane } from './manager/control-plane.ts';
export { managerAdvice } from './membership/manager-advice.ts';
export type { ControlPlaneStatus, ManagerInfo } from './membership/manager-list.ts';
export { readerFor } from './notifications/utc-reader.ts';
export { serviceSummary } from './state/service-summary.ts';
export type { EventDraft, UpdateContext, UpdateResult } from './state/state-access.ts';
export { controlsOf, unwrapNodeError } from './transport/byte-pipe.ts';
export { isMetadataAddress } from './transport/metadata-address.ts';
export { streamFileDurably } from './wal/durable-file.ts';
export { consoleProxyKeyOf, historyKeyOf } from './ca/derived-keys.ts';
export type { RouteTraffic } from './dispatcher/nodes/route-traffic.ts';
