import type { PackageStore } from '@skep/controlplane/upgrades';
import { every } from '@skep/kernel';
import type { UpgradeOrder, UpgradeReport } from '@skep/model';
import { advanceUpgrade, orderFor, observeCluster } from '@skep/orchestrator';
import { replaceUpgrade, latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';

import type { World } from './world.ts';

const RECONCILE_INTERVAL_MS = 1_000;

/**
 * Runs the leader's real upgrade logic against fake nodes, which fetch and install packages instantly. The next
 * installation fails on the nodes named in `broken`.
 */
export class Upgrades {
  readonly broken = new Set<string>();
  readonly #world: World;
  readonly #packages: PackageStore;
  readonly #reports = new Map<string, UpgradeReport & { readonly atMs: number }>();

  constructor(world: World, packages: PackageStore) {
    this.#world = world;
    this.#packages = packages;
    every(world, RECONCILE_INTERVAL_MS, () => {
      this.#reconcile();
    });
  }

  #reconcile(): void {
    const { nowMs, cluster } = this.#world;
    const upgrade = latestUpgrade(this.#world.view);
    if (upgrade?.state !== 'running') {
      return;
    }
    for (const { nodeId } of upgrade.nodes) {
      this.#execute(nodeId, orderFor(upgrade, nodeId));
    }
    const observed = observeCluster(this.#world.view, {
      nowMs,
      reportOf: (nodeId) => this.#reports.get(nodeId),
      holds: (digest) => this.#packages.find(digest) !== undefined,
      isBehind: () => false,
    });
    const next = advanceUpgrade(upgrade, observed, nowMs);
    if (next !== upgrade) {
      cluster.commit((tx) => replaceUpgrade(tx, next, this.#world));
    }
  }

  #execute(nodeId: string, order: UpgradeOrder): void {
    const last = this.#reports.get(nodeId);
    const report = { holds: [], ...last, atMs: this.#world.nowMs };
    const isNew = ({ run, attempt }: { readonly run: string; readonly attempt: number }) =>
      last?.installation?.run !== run || last.installation.attempt !== attempt;
    if (order.do === 'fetch') {
      this.#reports.set(nodeId, { ...report, holds: [order.package.digest] });
    } else if (order.do === 'install' && isNew(order)) {
      const { run, attempt } = order;
      const output = this.#install(nodeId, order.package.version);
      const installation = { run, attempt, exitCode: output === '' ? 0 : 1, words: output };
      this.#reports.set(nodeId, { ...report, installation });
    }
  }

  /** Returns the installer's error output, or an empty string on success. */
  #install(nodeId: string, version: string): string {
    const { description } = this.#world.view.get('node', nodeId) ?? {};
    if (description === undefined) {
      return 'the node is gone';
    }
    if (this.broken.delete(description.hostname)) {
      return 'tar: skep/node: Cannot write: No space left on device';
    }
    this.#world.cluster.commit((tx) => {
      const engine = { ...description.engine, version };
      tx.patch('node', nodeId, { description: { ...description, engine } });
    });
    return '';
  }
}
