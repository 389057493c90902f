import type { NodeRole } from '@skep/model';
import { Violation } from '@skep/orchestrator/checkers';

/**
 * At most `parallel` workers upgrade at a time, and a manager upgrades alone. A host upgrades from the start of its
 * installer until its processes are back. The checker watches the hosts, so it does not rely on any leader's records.
 */
export class AnytimeUpgradeLimitHolds {
  readonly #parallel: number;
  readonly #upgrading = new Map<string, NodeRole>();

  constructor(parallel: number) {
    this.#parallel = parallel;
  }

  onStarted(nodeId: string, role: NodeRole): void {
    this.#upgrading.set(nodeId, role);
    const limit = [...this.#upgrading.values()].includes('manager') ? 1 : this.#parallel;
    if (this.#upgrading.size > limit) {
      const hosts = [...this.#upgrading].map(([id, each]) => `${each} ${id}`).join(', ');
      throw new Violation(
        'anytime_upgradeLimitHolds',
        `the limit is ${String(limit)}, but these upgrade: ${hosts}`,
      );
    }
  }

  onEnded(nodeId: string): void {
    this.#upgrading.delete(nodeId);
  }
}
