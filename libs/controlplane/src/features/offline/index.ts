// Reads a backup destination without a cluster. The CLI loads this module, so it must not import the manager's code.
export { DestinationReader } from './destination-reader.ts';
export type { BackupSummary } from './backup-summary.ts';
export type { StoredCluster } from './stored-cluster.ts';
export type { TreeFile } from './tree-reader.ts';
