export { RepeatedUses, credentialEntry, type CredentialUse } from './credential-audit.ts';
export { HostClient } from './broker/host-client.ts';
export { certificateExpiryMs } from './ca/certificate-expiry.ts';
export { createControlPlane } from './control-plane.ts';
export type { ControlPlaneOptions, LoopPorts } from './control-plane-options.ts';
export type { Measured, UsageView } from './dispatcher/usage-cache.ts';
export { ImageIndex } from './images/image-index.ts';
export { ImageResolver } from './images/image-resolver.ts';
export { Leadership, type DutyRole, type DutySet, type LeaderDuty } from './leadership.ts';
export { ControlLoops, type ControlLoopPorts, type LoopLog } from './loops/control-loops.ts';
export { openBackup, encryptBackup } from './recovery/backup-file.ts';
export { isLocked, unlockFolder } from './recovery/locked-folder.ts';
export { managerAdvice } from './recovery/manager-advice.ts';
export { readerFor } from './utc-reader.ts';
export { serviceSummary } from './service-summary.ts';
export { isMetadataAddress } from './transport/metadata-address.ts';
export { assertVolumeBackupsSupported, type NodeVolumes } from './recovery/node-volumes.ts';
export { replaceUnlockKey, syncUnlockKey } from './recovery/unlock-key.ts';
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
} from './control-plane-api.ts';
export { neededImages } from './images/needed-images.ts';
export { streamFileDurably } from './wal/durable-file.ts';
export type { StreamChannel, StreamInput, StreamItem, StreamRequest } from './stream-api.ts';
export { ControllerLoop, type Controller, type ControllerPorts, type Term } from './controller.ts';
