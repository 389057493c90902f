export { RepeatedUses, credentialEntry, type CredentialUse } from './credentials/credential-audit.ts';
export { HostClient } from './broker/host-client.ts';
export { certificateExpiryMs } from './ca/certificate-expiry.ts';
export { createControlPlane } from './manager/control-plane.ts';
export type { ControlPlaneOptions, LoopPorts } from './api/control-plane-options.ts';
export type { Measured, UsageView } from './dispatcher/nodes/usage-cache.ts';
export { ImageIndex } from './images/image-index.ts';
export { ImageResolver } from './images/image-resolver.ts';
export { Leadership, type DutyRole, type DutySet, type LeaderDuty } from './leadership/leadership.ts';
export { ControlLoops, type ControlLoopPorts, type LoopLog } from './loops/control-loops.ts';
export { openBackup, encryptBackup } from './backups/format/backup-file.ts';
export { isLocked, unlockFolder } from './autolock/locked-folder.ts';
export { managerAdvice } from './membership/manager-advice.ts';
export { readerFor } from './notifications/utc-reader.ts';
export { serviceSummary } from './state/service-summary.ts';
export { isMetadataAddress } from './transport/metadata-address.ts';
export { assertVolumeBackupsSupported, type NodeVolumes } from './broker/node-volumes.ts';
export { replaceUnlockKey, syncUnlockKey } from './autolock/unlock-key.ts';
export type {
  AuditDraft,
  Backup,
  ControlPlane,
  ControlPlaneStatus,
  EventDraft,
  ForwardedResponse,
  ForwardedRequest,
  ForwardedRequestHandler,
  ManagerInfo,
  ServerCertificate,
  UpdateContext,
  UpdateResult,
} from './api/control-plane-api.ts';
export { neededImages } from './images/needed-images.ts';
export { streamFileDurably } from './wal/durable-file.ts';
export type { StreamChannel, StreamInput, StreamItem, StreamRequest } from './broker/stream-api.ts';
export { ControllerLoop, type Controller, type ControllerPorts, type Term } from './leadership/controller.ts';
