import { randomUUID } from 'node:crypto';

import { isTransferActive, type ObservedVolume, type VolumeTransfer } from '@skep/model';
import { applyInventories, enterPhase, nextTransferStep } from '@skep/orchestrator';
import { recordBackup } from '@skep/orchestrator/features/backups/backup';
import type { WriteTx } from '@skep/store';

import type { World } from './world.ts';

const STEP_MS = 100;
const MIB = 1024 ** 2;
const NEXT_PHASE = { copy: 'stopping', sync: 'switching', commit: 'completed' } as const;

const SET_ID = 'set00001';

function report(
  tx: WriteTx,
  nodeId: string,
  names: readonly string[],
  more: Partial<ObservedVolume> = {},
): void {
  const volumes = names.map((name) => ({
    name,
    storage: 'local' as const,
    copyId: randomUUID(),
    hasData: true,
    ...more,
  }));
  applyInventories(tx, [{ nodeId, volumes, transferIds: [], isComplete: false }]);
}

/** Simulates volumes without files. The real orchestrator drives each transfer, and copying is instant. */
export class Volumes {
  /** Keeps transfers in the `copying` phase, so that a test can see their progress. */
  isCopyPaused = false;
  readonly #world: World;
  #isScheduled = false;

  constructor(world: World) {
    this.#world = world;
    const manager = world.cluster.first;
    // Failover is off by default in a new cluster.
    world.changeInBatches((tx) => {
      tx.patch('cluster', world.cluster.clusterId, { volumeFailover: false });
    });
    manager.store.onApplied(({ events }) => {
      if (events.some(({ kind }) => kind === 'volumeTransfer')) {
        this.#schedule();
      }
    });
    Object.assign(manager, { transferProgress: () => ({ bytes: 300 * MIB, totalBytes: 734 * MIB }) });
  }

  addVolume(name: string, node: string, more: Partial<ObservedVolume> = {}): void {
    this.#world.changeInBatches((tx) => {
      report(tx, this.#world.node(node).id, [name], more);
    });
  }

  failTransfers(error: string): void {
    this.#world.changeInBatches((tx) => {
      for (const transfer of tx.list('volumeTransfer').filter(isTransferActive)) {
        enterPhase(tx, transfer, 'failed', error);
      }
    });
  }

  /** Runs a service that has data in the volume `<name>_data` on a node. */
  addDatabase(name: string, node: string): void {
    const world = this.#world;
    const source = `${name}_data`;
    this.addVolume(source, node);
    world.createService({
      name,
      task: { container: { image: 'postgres:17', mounts: [{ type: 'volume', source, target: '/data' }] } },
      mode: { type: 'replicated', replicas: 1 },
    });
    world.pass(2_000);
  }

  /** Gives a volume a current standby. */
  replicate(name: string, primary: string, standby: string): void {
    const world = this.#world;
    const [primaryId, nodeId] = [world.node(primary).id, world.node(standby).id];
    this.addVolume(name, primary, { setId: SET_ID });
    world.changeInBatches((tx) => {
      tx.create('volumeSet', {
        ...{ id: SET_ID, volumes: [name], primaryId, term: 0, revision: 1, maxLagMs: 60_000 },
        ...{
          standbysWanted: 1,
          sizeBytes: 2048 * MIB,
          standbys: [{ nodeId, state: 'current', sinceMs: tx.nowMs }],
        },
      });
    });
    const usage = { usedBytes: 734 * MIB, freeBytes: 1314 * MIB };
    world.cluster.first.reportedSets.set(primaryId, [
      { setId: SET_ID, revision: 1, role: 'primary', ...usage },
    ]);
    this.reportLag(name, standby, 3_000);
  }

  reportLag(name: string, standby: string, ageMs: number): void {
    const world = this.#world;
    const snapshot = { volumes: [name], term: 0, atMs: world.nowMs - ageMs, ageMs };
    world.cluster.first.reportedSets.set(world.node(standby).id, [
      { setId: SET_ID, revision: 1, role: 'standby', snapshot },
    ]);
  }

  /** Reports copies of the same data that each have their own writes. */
  diverge(name: string, nodes: readonly string[]): void {
    const inventories = nodes.map((node) => {
      const lineage = { dataId: name, clock: { origin: 2, [node]: 1 }, epoch: 0 };
      const volumes = [
        { name, storage: 'local' as const, copyId: this.#world.newId(), hasData: true, lineage },
      ];
      return { nodeId: this.#world.node(node).id, volumes, transferIds: [], isComplete: false };
    });
    this.#world.changeInBatches((tx) => {
      applyInventories(tx, inventories);
    });
  }

  /** Records a backup of one volume, without files. */
  backUp(node: string, name: string): void {
    const { cluster, nowMs } = this.#world;
    const backup = 'skep-2hq5xk0v4m1n-20991231T033000Z.backup';
    const volumes = [{ node, name, sizeBytes: 734 * MIB, uploadedBytes: 9 * MIB, frozenMs: 120 }];
    const result = { name: backup, place: '/mnt/backups', nodeId: cluster.first.nodeId, endedAtMs: nowMs };
    cluster.commit((tx) => {
      recordBackup(
        tx,
        { ...result, rev: 5_000, sizeBytes: 48_300, checkedAtMs: nowMs, volumes },
        this.#world,
      );
    });
    Object.assign(cluster.first.backups, { listCopies: () => Promise.resolve([{ backup, node, name }]) });
  }

  #schedule(): void {
    if (this.#isScheduled) {
      return;
    }
    this.#isScheduled = true;
    this.#world.after(STEP_MS, () => {
      this.#isScheduled = false;
      for (const transfer of this.#world.view.list('volumeTransfer').filter(isTransferActive)) {
        this.#advance(transfer);
        this.#schedule();
      }
    });
  }

  #advance(transfer: VolumeTransfer): void {
    const step = nextTransferStep(this.#world.view, transfer);
    if (step.kind === 'wait' || (step.kind === 'copy' && this.isCopyPaused)) {
      return;
    }
    this.#world.changeInBatches((tx) => {
      if (step.kind === 'enter') {
        enterPhase(tx, transfer, step.phase, step.error);
        return;
      }
      enterPhase(tx, transfer, NEXT_PHASE[step.kind]);
      if (step.kind === 'commit') {
        report(
          tx,
          transfer.toNodeId,
          transfer.volumes.map(({ name }) => name),
          transfer.set === undefined ? {} : { setId: transfer.set.id },
        );
      }
    });
  }
}
