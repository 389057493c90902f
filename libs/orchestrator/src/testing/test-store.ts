import { SwarmError } from '@skep/kernel';
import {
  DEFAULT_CLUSTER_SETTINGS,
  SESSION_LEVEL,
  SESSION_LEVEL_LABEL,
  type Cluster,
  type Node,
  type NodeSpec,
  type ServiceSpec,
} from '@skep/model';
import { defaultClusterSpec } from '@skep/model/defaults';
import { Store, encodeEntry, toEntry, type ReadTx, type WriteTx } from '@skep/store';

import { createCluster } from '../admin/cluster/cluster.ts';
import type { ControlEnv } from '../core/commands/env.ts';

/** A store with a cluster object and sequential IDs. Applies changes as encoded entries, as Raft would. */
export class TestStore implements ControlEnv {
  readonly store = new Store();
  nowMs = 1000;
  #ids = 0;

  constructor(addressPools: string[] = ['10.0.0.0/8']) {
    this.run((tx) =>
      createCluster(
        tx,
        {
          ...DEFAULT_CLUSTER_SETTINGS,
          id: 'cluster',
          spec: defaultClusterSpec(),
          ca: { certificatePem: '', keyPem: '', fingerprint: '' },
          joinTokens: { worker: 'w', manager: 'm' },
          addressPools,
          subnetPrefixLength: 24,
          dataPathPort: 4789,
        },
        this,
      ),
    );
  }

  readonly newId = (): string => `id${String((this.#ids += 1)).padStart(23, '0')}`;

  get view(): ReadTx {
    return this.store.view();
  }

  /** Plans and applies a change as one entry. Throws if it is rejected. */
  run<T>(fn: (tx: WriteTx) => T): T {
    this.nowMs += 1;
    const planned = this.store.plan(fn, { nowMs: this.nowMs });
    const entry = encodeEntry(toEntry(planned, { newId: this.newId }));
    const { error } = this.store.apply(entry, this.store.logIndex + 1);
    if (error !== undefined) {
      throw error;
    }
    return planned.value;
  }

  /** Changes cluster settings without validation. */
  configure(settings: Partial<Pick<Cluster, keyof typeof DEFAULT_CLUSTER_SETTINGS | 'failover'>>): void {
    this.run((tx) => tx.patch('cluster', 'cluster', settings));
  }

  /** Runs a change and returns its error as `code: message`. */
  errorOf(fn: (tx: WriteTx) => unknown): string {
    try {
      this.run(fn);
    } catch (error) {
      if (error instanceof SwarmError) {
        return `${error.code}: ${error.message}`;
      }
      throw error;
    }
    return 'not refused';
  }

  addNode(id: string, changes: Partial<NodeSpec> = {}, resources: Partial<Resources> = {}): Node {
    return this.run((tx) =>
      tx.create('node', {
        id,
        spec: { role: 'worker', availability: 'active', ...changes },
        description: {
          hostname: `host-${id}`,
          platform: { os: 'linux', architecture: 'x86_64' },
          resources: { nanoCpus: 4e9, memoryBytes: 8 * 1024 ** 3, ...resources },
          engine: { version: '1', labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) } },
        },
        status: { state: 'ready', addr: '10.1.0.1:2377' },
      }),
    );
  }
}

type Resources = NonNullable<Node['description']>['resources'];

export function aSpec(name: string, changes: Partial<ServiceSpec> = {}): ServiceSpec {
  return {
    name,
    task: { container: { image: 'sample' } },
    mode: { type: 'replicated', replicas: 1 },
    ...changes,
  };
}
