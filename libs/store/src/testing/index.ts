export { countReads, excessReads, type ReadCounts } from './count-reads.ts';
export { findByScan } from './find-by-scan.ts';
export { applyOldEntry, migrate, oldStore } from './previous-release.ts';
export { aNode, aTask } from './objects.ts';
