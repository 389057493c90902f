import { HostNetwork } from '../network/host/host-network.ts';
import { KernelCache } from '../network/kernel/kernel-cache.ts';
import { NetworkPlanner } from '../network/plan/planner.ts';
import { DEFAULT_NAMING } from '../network/state/naming.ts';
import type { LocalContainer } from '../network/state/state.ts';
import { CoalescingRunner } from '../process/coalescing-runner.ts';
import type { WorkerOptions } from '../worker/worker-options.ts';

/** The real network planner of one node. It computes the changes for the kernel, and discards them. */
export class FakeKernel {
  readonly #host = new HostNetwork({ naming: DEFAULT_NAMING });
  readonly #runner = new CoalescingRunner(
    () => Promise.resolve().then(() => this.#apply()),
    'the node is off',
  );
  readonly #onChange: () => void;
  readonly #planner = new NetworkPlanner();
  readonly #cache = new KernelCache(new Map());

  readonly networks: WorkerOptions['networks'] = {
    updateCluster: (update) => {
      this.#host.updateCluster(update);
      return this.#runner.run();
    },
    clearClusterState: () => Promise.resolve(),
  };

  constructor(onChange: () => void) {
    this.#onChange = onChange;
    this.#host.observed = { ...this.#host.observed, hasNumberedMaps: true };
  }

  putContainer(container: LocalContainer): Promise<void> {
    this.#host.putContainer(container);
    return this.#runner.run();
  }

  removeContainer(containerId: string): Promise<void> {
    this.#host.removeContainer(containerId);
    return this.#runner.run();
  }

  /** The addresses of the tasks to which this node has a route, its own included. */
  routedAddresses(): Set<string> {
    return new Set(
      [...this.#cache.objects.values()].flatMap((object) =>
        object.kind === 'route' ? (/^(10\.[\d.]+)\/32$/.exec(object.destination)?.[1] ?? []) : [],
      ),
    );
  }

  #apply(): void {
    const { kernel, nft, flows, policy, bridgeFilter } = this.#planner.plan(this.#host.planInput());
    const { additions, removals } = this.#cache.reconcile(kernel.values, kernel.takeChanges().keys());
    [nft, policy, bridgeFilter].forEach((table) => table?.takeDelta());
    flows.takeChanges();
    if (additions.length + removals.length > 0) {
      this.#onChange();
    }
  }
}
