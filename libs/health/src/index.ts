export type { Check, ClusterState } from './check.ts';
export type { Finding } from './finding.ts';
export { CLUSTER, nodeSubject, serviceSubject, stackSubject } from './subjects.ts';
