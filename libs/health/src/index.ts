export type { Check, CheckResult, ClusterState, Observations, ServiceState } from './check.ts';
export { CHECKS } from './checks/index.ts';
export type { UsageMetric } from './checks/usage.ts';
export { domainStates } from './domains/domain-states.ts';
export { proxyReasons, proxyStateOf, type ProxyState } from './domains/proxy-states.ts';
export { evaluate, withFindings, type HealthReport, type ReportedFinding } from './report.ts';
export { parseKey } from './finding.ts';
export { silenceOf } from './silences.ts';
export { CLUSTER, serviceSubject } from './subjects.ts';
