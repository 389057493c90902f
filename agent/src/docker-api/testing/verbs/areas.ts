import { CONTAINER_SCENARIOS } from './container-scenarios.ts';
import { IMAGE_SCENARIOS } from './image-scenarios.ts';
import { NETWORK_SCENARIOS } from './network-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { VOLUME_SCENARIOS } from './volume-scenarios.ts';

/** Each area has one record in `testdata`. */
export const AREAS: Readonly<Record<string, readonly Scenario[]>> = {
  container: CONTAINER_SCENARIOS,
  volume: VOLUME_SCENARIOS,
  image: IMAGE_SCENARIOS,
  network: NETWORK_SCENARIOS,
};
