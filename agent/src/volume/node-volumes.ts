import type { Readable } from 'node:stream';

import { SwarmError, errorMessage, type Timers } from '@skep/kernel';
import type { AgentMessage, HostResponse, VolumeRequest, VolumeStreamOpen } from '@skep/wire';
import type { Logger } from 'pino';

import type { NodeTls } from '../cluster/identity-store.ts';
import { TASK_ID_LABEL } from '../cluster/task-label.ts';
import type { Engine } from '../engine/engine.ts';
import type { NodeRoute } from '../images/peer-image-server.ts';
import { runBackupHook } from './backup-hook.ts';
import { DirectoryFinder } from './find-directory.ts';
import { isStoredElsewhere } from './local/mount-options.ts';
import type { CommitRequest } from './local/volume-records.ts';
import { snapshotVolumes, type SnapshotPorts } from './sync/snapshot.ts';
import { TreeSync } from './sync/tree-sync.ts';
import { PATH_PREFIX } from './transfer/transfer-protocol.ts';
import { TransferSource } from './transfer/transfer-source.ts';
import { TransferStore } from './transfer/transfer-store.ts';
import { TransferTarget, type StageRequest } from './transfer/transfer-target.ts';
import { VolumeImports, isImport } from './transfer/volume-imports.ts';
import { VolumeInventory } from './volume-inventory.ts';

export interface NodeVolumesOptions {
  readonly engine: Pick<Engine, 'volumes' | 'containers' | 'execs' | 'events' | 'freezer'>;
  readonly nodeId: () => string;
  readonly identity: () => Promise<NodeTls>;
  /** The port that serves {@link NodeVolumes.route}; undefined if it is closed. */
  readonly port: () => Promise<number | undefined>;
  readonly timers: Timers;
  readonly log: Logger;
}

/** The volumes of this node as part of a cluster: inventory, moves, snapshots, restores and imports. */
export class NodeVolumes {
  readonly route: NodeRoute;
  readonly imports: Pick<VolumeImports, 'list' | 'write'>;
  readonly #options: NodeVolumesOptions;
  readonly #sync = new TreeSync();
  readonly #store: TransferStore;
  readonly #source: TransferSource;
  readonly #target: TransferTarget;
  readonly #inventory: VolumeInventory;
  readonly #directories: DirectoryFinder;
  #send: (message: AgentMessage) => void = () => undefined;
  #unsubscribe: () => void = () => undefined;
  #cleanup: Promise<void> = Promise.resolve();

  constructor(options: NodeVolumesOptions) {
    const { engine, identity, port, timers, log } = options;
    const { volumes, events } = engine;
    const sync = this.#sync;
    const store = new TransferStore(volumes, () => {
      this.report();
    });
    this.#options = options;
    this.#store = store;
    this.#source = new TransferSource({
      volumes,
      store,
      sync,
      port,
      log,
      checkUnused: (name, how) => this.#checkUnused(name, how),
    });
    this.#target = new TransferTarget({ volumes, store, sync, identity });
    this.imports = new VolumeImports(store, sync);
    const transferIds = (): string[] => store.ids().filter((id) => !isImport(id));
    this.#inventory = new VolumeInventory({ volumes, events, timers, transferIds });
    this.#directories = new DirectoryFinder(options.nodeId);
    this.route = { prefix: PATH_PREFIX, serve: (...request) => this.#source.serve(...request) };
  }

  /** `send` delivers a message to the leader. */
  start(send: (message: AgentMessage) => void, onPluginsChanged: () => void = () => undefined): void {
    this.#send = send;
    this.#unsubscribe = this.#options.engine.volumes.plugins.registry.onChange(onPluginsChanged);
    this.#cleanup = this.#store.removeLeftovers().catch((error: unknown) => {
      this.#options.log.warn({ err: errorMessage(error) }, 'failed to delete temporary volume files');
    });
  }

  /** Aborts all transfers. Their files stay, so they can be resumed. */
  async stop(): Promise<void> {
    this.#unsubscribe();
    this.disconnected();
    this.#source.revoke();
    await Promise.all([this.#store.stop(), this.#sync.close()]);
  }

  connected(managerLevel: number): void {
    this.#inventory.connected(managerLevel, this.#send);
  }

  disconnected(): void {
    this.#inventory.disconnected();
  }

  /** Sends the inventory now if it has changed. */
  report(): void {
    this.#inventory.report();
  }

  /** Deletes the files of all transfers, when the node leaves the swarm. Never rejects. */
  async discardAll(): Promise<void> {
    for (const transferId of this.#store.ids()) {
      await this.#discard(transferId).catch((error: unknown) => {
        this.#options.log.warn({ transferId, err: errorMessage(error) }, 'failed to discard a transfer');
      });
    }
  }

  async handle(request: VolumeRequest): Promise<HostResponse<VolumeRequest['ask']>> {
    switch (request.ask) {
      case 'findDirectory':
        return this.#directories.find(request.path);
      case 'offerVolume':
        return this.#source.offer(request);
      case 'pullVolume':
        return this.#target.pull(request);
      case 'commitVolume':
        await this.#commit(request);
        return null;
      case 'discardTransfer':
        await this.#discard(request.transferId);
        return null;
    }
  }

  stage(request: StageRequest, input: Readable): Promise<void> {
    return this.#target.stage(request, input);
  }

  async snapshot(
    request: Extract<VolumeStreamOpen, { readonly kind: 'snapshotVolumes' }>,
    knownHashes: Readable,
    signal: AbortSignal,
  ): Promise<Readable> {
    const { engine, log } = this.#options;
    await this.#cleanup;
    const ports: SnapshotPorts = {
      sync: this.#sync,
      tempDir: await this.#store.snapshotDirectory(),
      log,
      volume: async (name) => {
        const volume = await engine.volumes.inspect(name);
        const { mountpoint, labels, dataId = '' } = volume;
        if (isStoredElsewhere(volume)) {
          const message = `volume ${name} is mounted from a device or server; back it up there`;
          throw new SwarmError('failed_precondition', message);
        }
        return { root: mountpoint, labels, dataId };
      },
      runHook: (container, command, timeoutMs) => runBackupHook(engine, { container, command, timeoutMs }),
      whileFrozen: (names, timeoutMs, work) => engine.freezer.whileFrozen(names, timeoutMs, work),
    };
    return snapshotVolumes(ports, request, knownHashes, signal);
  }

  async #commit(request: CommitRequest): Promise<void> {
    const { volume, transferId } = request;
    const checkUnused = (): Promise<void> => this.#checkUnused(volume, { allowTasks: false });
    await this.#store.queueJob(request, () => this.#options.engine.volumes.commit(request, checkUnused));
    this.#options.log.info({ volume, transferId }, 'committed a transferred volume');
    this.#inventory.report(volume);
  }

  async #discard(transferId: string): Promise<void> {
    this.#source.revoke(transferId);
    this.#target.forget(transferId);
    await this.#store.discard(transferId);
  }

  async #checkUnused(volume: string, { allowTasks }: { readonly allowTasks: boolean }): Promise<void> {
    const user = (await this.#options.engine.containers.list()).find(
      ({ mounts, labels }) =>
        mounts.some(({ type, name }) => type === 'volume' && name === volume) &&
        !(allowTasks && labels[TASK_ID_LABEL] !== undefined),
    );
    if (user !== undefined) {
      throw new SwarmError(
        'failed_precondition',
        `volume ${volume} is in use by the running container ${user.name}; stop it and try again`,
      );
    }
  }
}
