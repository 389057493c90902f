// The confined thread pool alone, so that a worker thread does not load the registry client.
export { ConfinedPool, type JobHooks } from './io/confined-pool.ts';
export { ConfinedWorker } from './io/confined-worker.ts';
export { confineTo, encodeDevice } from './io/native.ts';
export { isDiskFull } from './io/no-space.ts';
export { countPassed } from './io/passed-buffers.ts';
