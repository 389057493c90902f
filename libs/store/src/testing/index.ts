export { countReads, excessReads, type ReadCounts } from './count-reads.ts';
export { findByScan } from './find-by-scan.ts';
