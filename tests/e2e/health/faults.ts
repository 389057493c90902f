import { APPLICATION_FAULTS } from './application-faults.ts';
import { CLUSTER_FAULTS } from './cluster-faults.ts';
import { DATA_FAULTS } from './data-faults.ts';
import type { Fault } from './fault.ts';
import { TRAFFIC_FAULTS } from './traffic-faults.ts';

export const FAULTS: readonly Fault[] = [
  ...APPLICATION_FAULTS,
  ...TRAFFIC_FAULTS,
  ...DATA_FAULTS,
  ...CLUSTER_FAULTS,
];
