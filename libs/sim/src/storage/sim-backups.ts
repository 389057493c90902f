import {
  BackupLoop,
  originOf,
  type BackupDestination,
  type DrillRunner,
  type TransferPorts,
} from '@skep/controlplane/parts';
import { SwarmError, errorMessage, isSwarmError, type Prng } from '@skep/kernel';
import { volumeIdOf, type SavedVolume } from '@skep/model';
import type { BackupStatus } from '@skep/orchestrator';
import { Store, type ReadTx, type StoreEvent } from '@skep/store';

import { AnytimeBackupsRestore, type BackupCopy } from '../checkers/anytime-backups-restore.ts';
import { STACK_VOLUMES, isStackVolume, restoreMarker } from '../checkers/anytime-stack-is-consistent.ts';
import type { Plant } from '../core/plants.ts';
import type { ManagerParts } from '../swarm/manager-extension.ts';
import type { SwarmWorld } from '../swarm/swarm-world.ts';
import type { HostVolumes } from './host-volumes.ts';
import type { StorageScenario } from './storage-scenario.ts';
import { settle, type VolumeSessions } from './volume-sessions.ts';

type State = Awaited<ReturnType<BackupDestination['saveState']>>;

const OPERATION_MS_MAX = 300;

export interface BackupPorts {
  readonly world: SwarmWorld;
  readonly random: Prng;
  readonly scenario: StorageScenario;
  readonly plant: Plant | undefined;
  readonly sessions: VolumeSessions;
  readonly diskOf: (nodeId: string) => HostVolumes;
}

/** One operation of a manager on the destination. */
interface Access {
  readonly manager: ManagerParts;
  readonly signal: AbortSignal;
}

/** The real backup loop of each manager, and one fake destination that they share. Its operations are slow and can fail. */
export class SimBackups {
  readonly #ports: BackupPorts;
  readonly #checker = new AnytimeBackupsRestore();
  readonly #loops = new Map<string, BackupLoop>();
  readonly #states = new Map<string, State>();
  readonly #snapshots = new Map<string, Uint8Array>();
  readonly #statuses = new Map<string, BackupStatus>();
  #copies: BackupCopy[] = [];
  readonly #recorded = new Set<string>();
  #expiredCount = 0;

  constructor(ports: BackupPorts) {
    this.#ports = ports;
  }

  get copies(): readonly BackupCopy[] {
    return this.#copies;
  }

  /** Backups that were recorded, and copies of volumes that retention deleted. */
  get figures(): { readonly backups: number; readonly expired: number } {
    return { backups: this.#recorded.size, expired: this.#expiredCount };
  }

  newLoop(manager: ManagerParts, drills: DrillRunner): BackupLoop {
    const { nodeId, ports } = manager;
    const actor = { name: 'system', from: nodeId, via: 'system' } as const;
    const barrier = {
      action: 'barrier',
      severity: 'info',
      target: { kind: 'cluster' },
      message: '',
    } as const;
    const loop = new BackupLoop({
      ...ports,
      nodeId,
      // Only a leader with a quorum commits an entry.
      confirmLeadership: async () => {
        await ports.update({ actor, requestId: ports.newId(), events: [barrier] }, () => undefined);
      },
      drill: (copies, options) => drills.run(copies, options),
      open: ({ signal }) => this.#open({ manager, signal }),
    });
    this.#loops.set(nodeId, loop);
    return loop;
  }

  /** Returns the cluster state in a backup. @throws SwarmError `not_found`. */
  readState(backup: string): ReadTx {
    const snapshot = this.#snapshots.get(backup);
    if (snapshot === undefined || !this.#states.has(backup)) {
      throw new SwarmError('not_found', `${backup} does not exist`);
    }
    const store = new Store();
    store.restore(snapshot);
    return store.view();
  }

  /** Starts a job on the leader. */
  runNow(job: Parameters<BackupLoop['startJob']>[0] = { type: 'backup' }): void {
    const leader = this.#ports.world.anyLeader();
    const host = this.#ports.world.hosts.find(
      ({ manager }) => leader !== undefined && manager.plane === leader,
    );
    try {
      this.#loops.get(host?.nodeId ?? '')?.startJob(job);
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
    }
  }

  onEvent(event: StoreEvent): void {
    if (event.kind === 'backup' && event.new?.rev !== undefined) {
      this.#recorded.add(event.new.name);
      this.#checker.onRecorded(event.new);
    }
  }

  async stage(
    manager: ManagerParts,
    { backup, sourceName, to, signal }: Parameters<TransferPorts['stage']>[0],
  ): ReturnType<TransferPorts['stage']> {
    const copy = await this.#operate({ manager, signal }, () =>
      this.#copies.find(
        (each) => each.backup === backup.name && each.node === backup.node && each.name === sourceName,
      ),
    );
    if (copy === undefined) {
      throw new SwarmError('not_found', `${backup.name} has no volume ${sourceName}`);
    }
    const { sessions, diskOf, random, scenario, plant } = this.#ports;
    const restore = manager.ports.view((tx) =>
      tx.get('stackRestore', tx.get('volumeTransfer', to.transferId)?.groupId ?? ''),
    );
    // Planted bug: one volume of the stack does not get the data of this restore.
    const isSkipped = plant === 'skipStackCommit' && to.volume === STACK_VOLUMES[0];
    const writes =
      restore === undefined || isSkipped ? copy.writes : [...copy.writes, restoreMarker(restore)];
    const effect = (): void => diskOf(to.nodeId).stage(to, writes);
    await sessions.call(manager, { nodeId: to.nodeId, workMs: random.nextInt(scenario.passMsMax), effect });
    return { labels: {} };
  }

  #open(access: Access): BackupDestination {
    const { clock } = access.manager.ports;
    return {
      saveState: (backup) =>
        this.#operate(access, () => {
          const state = { rev: 1, createdAtMs: clock.nowMs(), sizeBytes: 1, sha256: '', contents: {} };
          this.#states.set(backup, state);
          const { plane } = this.#ports.world.hostOf(access.manager.nodeId).manager;
          if (this.#ports.scenario.restoresStacks && plane !== undefined) {
            this.#snapshots.set(backup, plane.snapshot());
          }
          return state;
        }),
      saveVolumes: async (backup) => {
        const volumes: SavedVolume[] = [];
        for (const { nodeId } of this.#ports.world.hosts) {
          volumes.push(...(await this.#saveNode(access, backup, nodeId)));
        }
        return { volumes };
      },
      list: () =>
        this.#operate(access, () => ({
          backups: [...this.#states.keys()],
          volumes: [...this.#copies],
          images: [],
          statuses: new Map(this.#statuses),
        })),
      readStatus: (backup) => this.#operate(access, () => this.#statuses.get(backup)),
      writeStatus: (status) => this.#operate(access, () => void this.#statuses.set(status.name, status)),
      copyFrom: () => Promise.reject(new SwarmError('unimplemented', 'the simulator has one destination')),
      copiesUsing: () => Promise.resolve([]),
      checkState: (backup) =>
        this.#operate(access, () => {
          const state = this.#states.get(backup);
          if (state === undefined) {
            throw new SwarmError('not_found', `${backup} does not exist`);
          }
          return state;
        }),
      prune: (request) => this.#prune(access, request),
      removeState: (backup) =>
        this.#operate(access, () => {
          this.#states.delete(backup);
          this.#statuses.delete(backup);
        }),
      saveImages: () => Promise.resolve([]),
      checkCopies: () => Promise.resolve([]),
      restoreImages: () => Promise.resolve(),
    };
  }

  async #saveNode(access: Access, backup: string, node: string): Promise<SavedVolume[]> {
    const { world, sessions, diskOf, random, scenario, plant } = this.#ports;
    const { manager } = access;
    const effect = () =>
      [...diskOf(node).volumes.values()]
        .filter(({ lineage, storage }) => lineage.stale === undefined && storage === 'local')
        .map((source) => ({
          source,
          ...diskOf(node).advance(source.name).lineage,
          writes: [...source.writes],
        }));
    const saved: SavedVolume[] = [];
    try {
      for (const { source, writes, dataId, clock } of await sessions.call(manager, {
        nodeId: node,
        workMs: 0,
        effect,
      })) {
        const { name } = source;
        const record = manager.ports.view((tx) => tx.get('volume', volumeIdOf(node, name)));
        if (record?.stale !== undefined) {
          continue;
        }
        if ((record?.observed?.missing ?? record?.outdatedBy) !== undefined) {
          saved.push({ node, name, error: 'its data is missing or outdated' });
          continue;
        }
        const hasFailed = world.isSafetyPhase && random.chance(scenario.snapshotFailureShare);
        if (hasFailed && plant !== 'hideSnapshotError') {
          saved.push({ node, name, error: 'the containers could not be frozen' });
          continue;
        }
        const origin = manager.ports.view((tx) => originOf(tx, { name, record }, { volumes: 'all' }));
        // Planted bug: after a failure, the live pass is stored although it missed an early write.
        const copy = {
          ...origin,
          backup,
          node,
          name,
          dataId,
          clock,
          writes: hasFailed ? writes.slice(1) : writes,
        };
        await this.#operate(access, () => {
          this.#copies.push(copy);
          this.#checker.onStored(copy, source);
        });
        saved.push({ node, name, dataId, clock });
      }
    } catch (error) {
      access.signal.throwIfAborted();
      saved.push({ node, name: '', error: errorMessage(error) });
    }
    return saved;
  }

  async #prune(
    access: Access,
    { volumes, confirm }: Parameters<BackupDestination['prune']>[0],
  ): Promise<string[]> {
    const listed = await this.#operate(access, () => [...this.#copies]);
    const newest = [...this.#states.keys()].sort().at(-1);
    // Planted bug: an expired backup loses all of its volumes, including those that no newer backup has.
    const isExpired = (copy: BackupCopy): boolean =>
      volumes.includes(copy) || (this.#ports.plant === 'pruneWholeBackups' && copy.backup !== newest);
    for (const copy of listed.filter(isExpired)) {
      await confirm();
      await this.#operate(access, () => {
        this.#copies = this.#copies.filter((each) => each !== copy);
        this.#expiredCount += 1;
        // After a restore in place, a newer copy can have fewer writes.
        if (!isStackVolume(copy.name)) {
          this.#checker.onDeleted(copy, this.#copies);
        }
      });
    }
    return [];
  }

  /** Runs `effect` after a delay. An operation that has begun completes although its signal aborts. */
  async #operate<T>({ manager, signal }: Access, effect: () => T): Promise<T> {
    const { world, random, scenario } = this.#ports;
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      manager.process.post(1 + random.nextInt(OPERATION_MS_MAX), () => {
        if (world.isSafetyPhase && random.chance(scenario.destinationFailureShare)) {
          reject(new SwarmError('unavailable', 'the backup destination did not respond'));
        } else {
          settle(effect, resolve, reject)();
        }
      });
    });
  }
}
