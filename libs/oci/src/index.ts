export { isDigest, shortDigest, type Digest } from './core/digest.ts';
export {
  DEFAULT_DOMAIN,
  familiarName,
  familiarReference,
  formatReference,
  parseReference,
  parseReferenceParts,
  repositoryName,
  type ImageReference,
} from './core/reference.ts';
export { newestTagsFirst } from './core/tag-order.ts';
export { MEDIA_TYPES, detectCompression, isIndexType } from './core/media-types.ts';
export {
  choosePlatform,
  parseManifest,
  type Descriptor,
  type ImageIndex,
  type ImageManifest,
} from './core/manifest.ts';
export {
  formatPlatform,
  normalizePlatform,
  parsePlatform,
  platformDistance,
  platformFromNodeArch,
  type Platform,
} from './core/platform.ts';
export {
  EMPTY_IMAGE_CONFIG,
  parseImageConfig,
  renderImageConfig,
  type ImageConfig,
  type ImageHealthcheckConfig,
  type ImageHistory,
} from './core/image-config.ts';
export { cleanEntryPath } from './core/layer-entry.ts';
export { toHostId, toHostOwner, type IdMap, type IdRange } from './core/id-map.ts';
export { TarReader, type TarSink } from './core/tar-reader.ts';
export type { TarEntry, TarEntryType } from './core/tar-entry.ts';
export { encodeTarHeader, tarEnd, tarPadding, type TarEntryInput } from './core/tar-writer.ts';
export { decompressArchive, hasArchiveHeader } from './io/archive/decompress-archive.ts';
export { ArchivePool } from './io/archive/archive-pool.ts';
export type { ConfinedStat, DirectoryListing } from './io/archive/archive-job.ts';
export { ContentStore } from './io/store/content-store.ts';
export { chainIds, type UnpackedLayer } from './io/store/layer-store.ts';
export { ImageStore, type ImageName, type StoredImage } from './io/store/image-store.ts';
export { readCosignSignatures, type CosignSignature } from './io/registry/cosign-signatures.ts';
export { RegistryClient } from './io/registry/registry-client.ts';
export { findManifest } from './io/transfer/find-manifest.ts';
export { PREFER_WAIT, PeerClient, REGISTRY_NAMES_HEADER, type ImagePeer } from './io/transfer/peer-client.ts';
export { RegistryRateLimits } from './io/registry/rate-limit.ts';
export { checkRegistryLogin } from './io/registry/registry-login.ts';
export type { RegistryConfig } from './io/registry/registry-config.ts';
export type { Credentials } from './io/registry/registry-auth.ts';
export { pullImage } from './io/transfer/pull-image.ts';
export { OCI_LAYER_TYPES, type PushFormat } from './core/push-format.ts';
export { pushImage } from './io/transfer/push-image.ts';
export { saveImages, type SavedImage } from './io/transfer/save-images.ts';
export { loadImages } from './io/transfer/load-images.ts';
export { describeLayer, registerImage } from './io/store/store-image.ts';
export { decompress } from './io/archive/decompress.ts';
