export { buildArchive, buildImage, buildTar, type BuiltImage, type ImageFile } from './image-builder.ts';
export {
  freePort,
  startRegistry,
  type RegistryProcess,
  type RegistryProcessOptions,
} from './registry-process.ts';
export { buildBusyboxImage, type BusyboxRecipe } from './busybox-image.ts';
export { makeCertificates, type TestCertificates } from './certificates.ts';
