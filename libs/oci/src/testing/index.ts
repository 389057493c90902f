export {
  buildArchive,
  buildImage,
  buildTar,
  type BuiltImage,
  type ImageFile,
  type ImageRecipe,
} from './image-builder.ts';
export { startRegistry, type RegistryProcess, type RegistryProcessOptions } from './registry-process.ts';
export { buildBusyboxImage, type BusyboxRecipe } from './busybox-image.ts';
