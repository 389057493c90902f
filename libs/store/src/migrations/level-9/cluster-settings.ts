import type { Cluster } from '@skep/model';

import { defaultApplied } from '../default-applied.ts';
import type { MigrationStep } from '../migration.ts';

/** The settings that a cluster lacks if it is older than they are, each with its new value and the effect of that. */
const SAFE_SETTINGS = {
  deployerRights: [[], 'deployers can no longer give a service host access'],
  volumeFailover: [false, 'a task waits for the node of its volume, instead of starting without its data'],
  restrictLoopback: [true, "Git servers and registries on a host's loopback require host.network"],
  maskSensitiveValues: [true, 'viewers and operators no longer see environment values'],
  strictNodeAddresses: [true, 'nodes accept VXLAN packets only from other nodes'],
  portReadiness: [true, 'a new task gets traffic once its port accepts connections'],
  startFirst: [true, 'a service with a domain starts its new task before it stops the old one'],
  pinDigests: [true, 'all tasks of a revision run the same image'],
  portTakeoverDelayMs: [120_000, 'a host process keeps its port for 2 minutes while it restarts'],
  logDriver: [
    { name: 'json-file', options: { 'max-size': '20m', 'max-file': '5' } },
    'a new container keeps at most 100 MiB of logs',
  ],
  systemReserved: [
    { nanoCpus: 250_000_000, memoryBytes: 512 * 1024 ** 2 },
    'new tasks leave 0.25 CPUs and 512 MiB of each node to Skep',
  ],
} satisfies { [K in keyof Cluster]?: [Cluster[K], string] };

const NETWORK_VOLUMES_EFFECT = 'the single writer of a network volume is not replaced while it may still run';

/** The defaults of a new cluster would open ports and delete events, so these keep their effect. */
const KEPT_SETTINGS = { publishIpv6: false, historyRetentionMs: 0 } satisfies Partial<Cluster>;

const VALUES = {
  ...Object.fromEntries(Object.entries(SAFE_SETTINGS).map(([name, [value]]) => [name, value])),
  ...KEPT_SETTINGS,
};

/** Applies the safe default of each setting that no administrator has chosen. */
export const clusterSettings: MigrationStep = {
  run(draft) {
    for (const cluster of draft.list('cluster')) {
      const announce = (setting: string, effect: string): void =>
        draft.record(defaultApplied({ kind: 'cluster', id: cluster.id }, setting, effect));
      for (const [name, [, effect]] of Object.entries(SAFE_SETTINGS)) {
        if (!(name in cluster)) {
          announce(name === 'deployerRights' ? 'deployerPermissions' : name, effect);
        }
      }
      // The absent value now means false.
      if (cluster.failover?.networkVolumes === undefined) {
        announce('failover.networkVolumes', NETWORK_VOLUMES_EFFECT);
      }
    }
  },
  convert: {
    cluster: (cluster) =>
      Object.keys(VALUES).every((name) => name in cluster) ? cluster : { ...VALUES, ...cluster },
  },
};
