/** The tar codec alone, for programs that cannot load native code. */
export { cleanEntryPath } from './core/layer-entry.ts';
export type { TarEntry } from './core/tar-entry.ts';
export { TarReader, type TarSink } from './core/tar-reader.ts';
export { encodeTarHeader, tarEnd, tarPadding } from './core/tar-writer.ts';
