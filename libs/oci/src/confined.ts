// A separate entry point for the confined thread pool, so that a worker thread does not load the registry client.
export { ConfinedPool, type JobHooks } from './io/confined-pool.ts';
export { ConfinedWorker } from './io/confined-worker.ts';
export { chrootThread, decodeDevice, encodeDevice, getXattr, makeNode, setXattr } from './io/native.ts';
export { isDiskFull } from './io/no-space.ts';
export { trackStreamedBytes } from './io/passed-buffers.ts';
export { packArchive, readXattrs } from './io/pack-archive.ts';
export { rawPath, readLink, readNames } from './io/raw-path.ts';
