import { isTerminalState } from '@skep/model';
import { isInPools } from '@skep/model/address-pools';
import { updateCluster } from '@skep/orchestrator/admin/cluster/cluster';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import { createService, updateService } from '@skep/orchestrator/features/services/service';
import type { ReadTx, WriteTx } from '@skep/store';

import type { Problem } from '../swarm/convergence.ts';
import type { Command } from '../swarm/requests.ts';
import { withOverrides } from '../swarm/swarm-plants.ts';
import type { ExtensionContext, Extensions } from '../swarm/swarm-world.ts';
import type { WorldExtension } from '../swarm/world-extension.ts';

const SERVICE = 'published';
const POOLS = ['10.56.0.0/16', '10.57.0.0/16', '10.58.0.0/16'] as const;

function setPool(tx: WriteTx, pool: string): void {
  // Five addresses per subnet, so that a few tasks fill the ingress network.
  updateCluster(tx, { spec: requireCluster(tx).spec, addressPools: [pool], subnetPrefixLength: 29 });
}

/** Users scale a service with a published port and change the address pools, so the ingress network grows and drains. */
class PoolsExtension implements WorldExtension {
  readonly #context: ExtensionContext;
  readonly figures = { addedSubnets: 0, removedSubnets: 0 };
  #subnets: readonly string[] = [];
  #leaked: string | undefined;

  constructor(context: ExtensionContext) {
    this.#context = context;
  }

  setUp(tx: WriteTx): void {
    setPool(tx, POOLS[0]);
    createService(
      tx,
      {
        name: SERVICE,
        task: { container: { image: 'good:1' } },
        mode: { type: 'replicated', replicas: 2 },
        endpoint: { mode: 'vip', ports: [{ protocol: 'tcp', targetPort: 80, publishMode: 'ingress' }] },
      },
      { newId: () => SERVICE },
    );
  }

  nextCommand(): Command {
    const { random } = this.#context;
    if (random.chance(0.3)) {
      const pool = random.pick(POOLS);
      return (tx) => setPool(tx, pool);
    }
    const mode = { type: 'replicated', replicas: random.pick([0, 3, 8, 14]) } as const;
    return (tx) => {
      const service = tx.get('service', SERVICE);
      return service && updateService(tx, { service: SERVICE, spec: { ...service.spec, mode } });
    };
  }

  /** Planted bug: the loops do not see the addresses of a draining subnet. */
  loopTx(tx: WriteTx): WriteTx {
    const ownerOfAddress: WriteTx['ownerOfAddress'] = (networkId, address) =>
      isInPools(`${address}/32`, requireCluster(tx).addressPools)
        ? tx.ownerOfAddress(networkId, address)
        : undefined;
    return this.#context.plant === 'releaseUsedSubnet' ? withOverrides(tx, { ownerOfAddress }) : tx;
  }

  onApplied(tx: ReadTx): void {
    const subnets = tx.ingressNetwork()?.ipam?.map(({ subnet }) => subnet) ?? [];
    this.figures.addedSubnets += subnets.filter((subnet) => !this.#subnets.includes(subnet)).length;
    this.figures.removedSubnets += this.#subnets.filter((subnet) => !subnets.includes(subnet)).length;
    this.#subnets = subnets;
    const held = tx
      .list('task')
      .filter(({ status }) => !isTerminalState(status.state))
      .flatMap(({ networks }) => networks.flatMap(({ addresses }) => addresses));
    this.#leaked = subnets.find(
      (subnet) =>
        !isInPools(subnet, requireCluster(tx).addressPools) &&
        !held.some((address) => isInPools(address, [subnet])),
    );
  }

  problem(): Problem | undefined {
    return this.#leaked === undefined
      ? undefined
      : { property: 'eventually_drainedSubnetIsRemoved', text: `ingress keeps ${this.#leaked}` };
  }
}

export const POOL_EXTENSIONS: Extensions = { pools: (context) => new PoolsExtension(context) };
