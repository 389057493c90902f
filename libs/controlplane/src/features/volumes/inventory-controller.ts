import { errorMessage } from '@skep/kernel';
import type { Node, ObservedVolume, Task } from '@skep/model';
import {
  RESERVATION_MS,
  applyInventories,
  dropSearchResults,
  followData,
  isRecovered,
  recordDirectory,
  restoreBindings,
  unsearchedDirectories,
  type Inventory,
} from '@skep/orchestrator';
import { endRecovery } from '@skep/orchestrator/features/volumes/volume';
import type { StoreEvent, WriteTx } from '@skep/store';
import { VOLUME_REPORT_MAX } from '@skep/wire';

import type { Controller, Term } from '../../consensus/leadership/controller.ts';
import { leaderContext } from '../../consensus/state/state-access.ts';
import { MarkSender } from './mark-sender.ts';
import type { VolumePorts } from './volume-ports.ts';

const RETRY_MS = 1_000;

export interface InventoryPorts extends VolumePorts {
  connectedNodeIds(): readonly string[];
}

/**
 * Reconciles the volume records with the nodes' reports, searches the nodes for data directories, and ends the recovery
 * of a restored cluster.
 */
export class InventoryController implements Controller {
  readonly #ports: InventoryPorts;
  readonly #term: Term;
  readonly #searching = new Set<string>();
  readonly #subscriptions: readonly (() => void)[];
  readonly #marks: MarkSender;
  /** The nodes to check in the next pass. */
  #nodeIds: Set<string>;

  constructor(ports: InventoryPorts, term: Term) {
    this.#ports = ports;
    this.#term = term;
    this.#marks = new MarkSender(ports);
    this.#nodeIds = new Set(ports.reports.nodeIds());
    this.#subscriptions = [
      ports.reports.onReport((nodeId) => {
        this.#nodeIds.add(nodeId);
        term.wake();
      }),
      ports.onApplied(({ events }) => {
        if (events.filter((event) => this.#onEvent(event)).length > 0) {
          term.wake();
        }
      }),
    ];
  }

  async reconcile(): Promise<number | undefined> {
    const ports = this.#ports;
    const nodeIds = this.#nodeIds;
    this.#nodeIds = new Set();
    ports.view(unsearchedDirectories).forEach((path) => void this.#search(path));
    try {
      const { value: waiting } = await ports.updateInBatches(leaderContext<readonly string[]>(ports), (tx) =>
        this.#decide(tx, nodeIds),
      );
      waiting.forEach((nodeId) => this.#nodeIds.add(nodeId));
      return this.#marks.sendDue() ?? (waiting.length > 0 ? RESERVATION_MS : undefined);
    } catch (error) {
      ports.log.debug({ err: errorMessage(error) }, 'failed to write volume records');
      nodeIds.forEach((nodeId) => this.#nodeIds.add(nodeId));
      return RETRY_MS;
    }
  }

  stop(): void {
    this.#subscriptions.forEach((unsubscribe) => unsubscribe());
  }

  /** Records the work for an event. Returns whether it needs a pass. */
  #onEvent(event: StoreEvent): boolean {
    switch (event.kind) {
      case 'volume':
        this.#nodeIds.add((event.new ?? event.old)?.nodeId ?? '');
        return true;
      case 'service':
        return (event.new ?? event.old)?.spec.task.container.mounts !== undefined;
      case 'task':
        return this.#onTaskEvent(event.old, event.new);
      case 'cluster':
        return true;
      case 'node':
        return this.#onNodeEvent(event.old, event.new);
      case 'backup':
        // A backup that is found in the destination can show that a copy is outdated.
        this.#ports.reports.nodeIds().forEach((nodeId) => this.#nodeIds.add(nodeId));
        return true;
      case 'volumeTransfer':
        return true;
      default:
        return false;
    }
  }

  #onTaskEvent(before: Task | undefined, after: Task | undefined): boolean {
    const isNewlyAssigned = after?.status.state === 'assigned' && before?.status.state !== 'assigned';
    if (!isNewlyAssigned || after.nodeId === undefined || after.spec.container.mounts === undefined) {
      return false;
    }
    this.#nodeIds.add(after.nodeId);
    return true;
  }

  #onNodeEvent(before: Node | undefined, after: Node | undefined): boolean {
    if (after?.status.state !== 'ready') {
      // Its host may have rejoined under a new node ID.
      this.#ports.reports.nodeIds().forEach((nodeId) => this.#nodeIds.add(nodeId));
      return true;
    }
    return after.sessionEpoch !== before?.sessionEpoch;
  }

  /** Returns the nodes to check again later. */
  #decide(tx: WriteTx, nodeIds: ReadonlySet<string>): readonly string[] {
    restoreBindings(tx, [...nodeIds]);
    const inventories = [...nodeIds].flatMap((nodeId): Inventory[] => {
      const report = tx.get('node', nodeId) && this.#ports.reports.get(nodeId);
      return report === undefined
        ? []
        : [{ ...report, nodeId, isComplete: report.volumes.length < VOLUME_REPORT_MAX }];
    });
    const waiting = applyInventories(tx, inventories);
    followData(tx, new Set(this.#ports.reports.nodeIds().filter((nodeId) => !this.#nodeIds.has(nodeId))));
    dropSearchResults(tx);
    if (tx.cluster()?.recovery !== undefined && isRecovered(tx, new Set(this.#ports.connectedNodeIds()))) {
      endRecovery(tx);
    }
    return waiting;
  }

  /** Every ready node must respond, because a node that does not may have the data. */
  async #search(path: string): Promise<void> {
    const ports = this.#ports;
    if (this.#searching.has(path)) {
      return;
    }
    this.#searching.add(path);
    const nodes = ports.view((tx) => tx.list('node')).filter((node) => node.status.state === 'ready');
    try {
      const found = new Map<string, ObservedVolume>();
      await Promise.all(
        nodes.map(async ({ id }) => {
          const observed = await ports.request(id, { ask: 'findDirectory', path });
          if (observed !== null) {
            found.set(id, observed);
          }
        }),
      );
      await ports.updateInBatches(leaderContext(ports), (tx) => {
        recordDirectory(tx, path, found);
      });
    } catch (error) {
      ports.log.debug({ path, err: errorMessage(error) }, 'failed to search the nodes for a data directory');
      this.#term.wake(RETRY_MS);
    } finally {
      this.#searching.delete(path);
    }
  }
}
