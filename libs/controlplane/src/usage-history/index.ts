export { USAGE_METRICS, type UsageMetric, type UsageKind } from './layout.ts';
export { UsageHistory, type UsageChanges } from './usage-history.ts';
export { UsageSteps } from './usage-steps.ts';
export { hostUsage } from './host-usage.ts';
export { UsageSample, CLUSTER_SERIES_ID } from './usage-sample.ts';
export { UsageArchiver, type HourlyUsage, type UsageArchive } from './usage-archiver.ts';
export { usageDuties } from './usage-duties.ts';
export { UsageReplica } from './usage-replica.ts';
export type { UsageLeaderClient } from './usage-replicator.ts';
