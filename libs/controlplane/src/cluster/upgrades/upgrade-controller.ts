import { isWithinLast, type Clock } from '@skep/kernel';
import type { Upgrade, UpgradeReport } from '@skep/model';
import {
  advanceUpgrade,
  nodeTitle,
  orderFor,
  packageOf,
  observeCluster,
  type UpgradeLeaderState,
} from '@skep/orchestrator';
import { replaceUpgrade, latestUpgrade } from '@skep/orchestrator/admin/upgrades/upgrade';
import type { ReadTx } from '@skep/store';

import type { Controller, LoopLog } from '../../consensus/leadership/controller.ts';
import type { ChangesState, EventDraft } from '../../consensus/state/state-access.ts';
import type { PackageStore } from './package-store.ts';

const INTERVAL_MS = 1_000;
/** A node that has not reported for this long is notified again, because its agent may have restarted. */
const RENOTIFY_MS = 5_000;

export interface UpgradeControllerPorts extends ChangesState {
  readonly clock: Clock;
  readonly log: LoopLog;
  readonly newId: () => string;
  readonly packages: Pick<PackageStore, 'find'>;
  /** Whether a manager has yet to catch up with the log. */
  isBehind(nodeId: string): boolean;
  /** Tells an agent to request its order. */
  notify(nodeId: string): void;
}

export const isActive = (upgrade: Upgrade | undefined): upgrade is Upgrade =>
  upgrade?.state === 'running' || upgrade?.state === 'paused';

/** Leader controller that runs a cluster upgrade. `advanceUpgrade` decides each step from the store and the nodes' reports. */
export class UpgradeController implements Controller {
  readonly retryMs = INTERVAL_MS;
  readonly #ports: UpgradeControllerPorts;
  readonly #copyPackages: () => void;
  readonly #reports = new Map<string, UpgradeReport & { readonly atMs: number }>();
  readonly #notifiedAtMs = new Map<string, number>();
  readonly #reconnected = new Set<string>();
  #isFirstPass = true;

  constructor(ports: UpgradeControllerPorts, copyPackages: () => void) {
    this.#ports = ports;
    this.#copyPackages = copyPackages;
  }

  async reconcile(): Promise<number> {
    const upgrade = this.#ports.view(latestUpgrade);
    // Right after an election, the node objects still show the former leader as reachable. Restarting a manager on that
    // evidence could cost the quorum.
    if (this.#isFirstPass || !isActive(upgrade)) {
      this.#isFirstPass = false;
      return INTERVAL_MS;
    }
    this.#copyPackages();
    this.#notifyNodes(upgrade);
    if (this.#ports.view((tx) => this.#next(tx, upgrade)) !== upgrade) {
      await this.#advance();
    }
    return INTERVAL_MS;
  }

  /** A node has opened a session. A restarted agent knows of no upgrade until it is notified. */
  onSession(nodeId: string): void {
    this.#reconnected.add(nodeId);
  }

  onReport(nodeId: string, report: UpgradeReport): void {
    this.#reports.set(nodeId, { ...report, atMs: this.#ports.clock.nowMs() });
  }

  /** A node sends no reports during a download, so each read renews its last one. */
  onDownload(nodeId: string): void {
    const report = this.#reports.get(nodeId);
    if (report !== undefined) {
      this.onReport(nodeId, report);
    }
  }

  #notifyNodes(upgrade: Upgrade): void {
    const nowMs = this.#ports.clock.nowMs();
    for (const { nodeId } of upgrade.nodes) {
      const contacts = [this.#reports.get(nodeId)?.atMs ?? 0, this.#notifiedAtMs.get(nodeId) ?? 0];
      const isDue =
        this.#reconnected.delete(nodeId) || !contacts.some((atMs) => isWithinLast(RENOTIFY_MS, atMs, nowMs));
      if (orderFor(upgrade, nodeId).do !== 'end' && isDue) {
        this.#notifiedAtMs.set(nodeId, nowMs);
        this.#ports.notify(nodeId);
      }
    }
  }

  #next(tx: ReadTx, upgrade: Upgrade): Upgrade {
    const nowMs = this.#ports.clock.nowMs();
    const state: UpgradeLeaderState = {
      nowMs,
      reportOf: (nodeId) => this.#reports.get(nodeId),
      holds: (digest) => this.#ports.packages.find(digest) !== undefined,
      isBehind: (nodeId) => this.#ports.isBehind(nodeId),
    };
    return advanceUpgrade(upgrade, observeCluster(tx, state), nowMs);
  }

  async #advance(): Promise<void> {
    const { newId } = this.#ports;
    await this.#ports.update<readonly EventDraft[]>(
      {
        actor: { name: 'system', from: 'upgrade', via: 'system' },
        requestId: newId(),
        events: (events) => events,
      },
      (tx) => {
        const upgrade = latestUpgrade(tx);
        const next = upgrade === undefined ? undefined : this.#next(tx, upgrade);
        if (upgrade === undefined || next === undefined || next === upgrade) {
          return [];
        }
        replaceUpgrade(tx, next, { newId });
        return eventsOf(tx, upgrade, next);
      },
    );
  }
}

function eventsOf(tx: ReadTx, before: Upgrade, after: Upgrade): EventDraft[] {
  const former = new Map(before.nodes.map((node) => [node.nodeId, node]));
  const events = after.nodes.flatMap((node): EventDraft[] => {
    const name = nodeTitle(tx, node.nodeId);
    const target = { kind: 'node', id: node.nodeId, name };
    const version = packageOf(after, node)?.version ?? '';
    const was = former.get(node.nodeId);
    if (node.failure !== undefined && was?.failure === undefined) {
      const message = `Upgrade stopped at ${name}: ${node.failure}`.slice(0, 1_000);
      const attributes = { why: node.failure.slice(0, 1_000) };
      return [{ action: 'upgrade.paused', severity: 'error', target, message, attributes }];
    }
    return node.step === 'done' && was?.step !== 'done'
      ? [
          {
            action: 'node.upgraded',
            severity: 'info',
            target,
            message: `Node ${name} upgraded to ${version}`,
            attributes: { version },
          },
        ]
      : [];
  });
  return after.state !== 'done'
    ? events
    : [
        ...events,
        {
          action: 'upgrade.done',
          severity: 'info',
          target: { kind: 'upgrade', id: after.run },
          message: 'Upgrade completed',
        },
      ];
}
