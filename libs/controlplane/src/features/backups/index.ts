export type { BackupJob } from './job-queue.ts';
export { ClusterBackups } from './cluster-backups.ts';
export { openStorage } from './storage/open-storage.ts';
export { runCheck } from './drill/run-check.ts';
