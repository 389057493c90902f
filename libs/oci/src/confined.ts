// A separate entry point for the confined thread pool, so that a worker thread does not load the registry client.
export { ConfinedPool, type JobHooks } from './io/confined/confined-pool.ts';
export { ConfinedWorker } from './io/confined/confined-worker.ts';
export { packArchive, readXattrs } from './io/archive/pack-archive.ts';
export { resolveInRoot, statOf } from './io/confined/resolve-in-root.ts';
export { setFileTime } from './io/archive/file-time.ts';
