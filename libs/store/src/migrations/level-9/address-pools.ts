import { isDeepEqual } from '@skep/kernel';

import { defaultApplied } from '../default-applied.ts';
import type { MigrationStep } from '../migration.ts';

const OLD_POOL = '10.0.0.0/8';
const NEW_POOLS = ['10.56.0.0/13', '10.24.0.0/13', '10.72.0.0/13'];
const NEW_POOL_PREFIX_LENGTH = 13;

/** Version 0.4.0 stores all of these when it creates a cluster. */
const SETTINGS_OF_LEVEL_8 = [
  'strictNodeAddresses',
  'portReadiness',
  'startFirst',
  'pinDigests',
  'portTakeoverDelayMs',
  'historyRetentionMs',
  'systemReserved',
];

/**
 * Before 0.4.0, networks came from the start of 10.0.0.0/8, where they can hide a VPC. New networks now prefer other ranges.
 * The old pool stays, so that no existing network is outside the pools and has to move.
 */
export const addressPools: MigrationStep = {
  run(draft) {
    for (const cluster of draft.list('cluster')) {
      const isChosen = SETTINGS_OF_LEVEL_8.every((name) => name in cluster);
      const fits = cluster.subnetPrefixLength >= NEW_POOL_PREFIX_LENGTH;
      if (!isChosen && fits && isDeepEqual(cluster.addressPools, [OLD_POOL])) {
        draft.put('cluster', { ...cluster, addressPools: [...NEW_POOLS, OLD_POOL] });
        const effect = `new networks get subnets from ${NEW_POOLS.join(', ')} first`;
        draft.record(defaultApplied({ kind: 'cluster', id: cluster.id }, 'addressPools', effect));
      }
    }
  },
};
