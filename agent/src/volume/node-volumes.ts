import { dirname } from 'node:path';
import type { Readable } from 'node:stream';

import { SwarmError, errorMessage, type Timers } from '@skep/kernel';
import { isDataDirectory, type ObservedVolume } from '@skep/model';
import {
  NodeVolume,
  type AgentMessage,
  type HostResponse,
  type VolumeRequest,
  type VolumeSetRequest,
  type VolumeStreamOpen,
} from '@skep/wire';
import type { Logger } from 'pino';

import type { NodeTls } from '../cluster/identity-store.ts';
import { TASK_ID_LABEL } from '../engine/api/task-label.ts';
import type { VolumeDetails } from '../engine/api/volume-api.ts';
import type { Engine } from '../engine/engine.ts';
import { describeCopy, isWithin, sourcesOf } from '../engine/volume/copies/copy-names.ts';
import { findDirectory, listDirectories } from '../engine/volume/local/directory/directory-views.ts';
import { isLocalDataPath } from '../engine/volume/local/directory/local-data-paths.ts';
import type { NodeRoute } from '../images/peer-image-server.ts';
import { runBackupHook } from './backup-hook.ts';
import { CopyMonitor } from './copy-monitor.ts';
import { NodeSets, SETS_PREFIX, type SetClaims } from './replication/node-sets.ts';
import { snapshotVolumes, type SnapshotPorts } from './sync/snapshot.ts';
import { TreeSync } from './sync/tree-sync.ts';
import { openCopy, requireData } from './transfer/copy-source.ts';
import { PATH_PREFIX } from './transfer/transfer-protocol.ts';
import { TransferSource } from './transfer/transfer-source.ts';
import { TransferStore } from './transfer/transfer-store.ts';
import { TransferTarget, type StageRequest } from './transfer/transfer-target.ts';
import { VolumeImports, isImport } from './transfer/volume-imports.ts';
import { VolumeInventory } from './volume-inventory.ts';

type Request = VolumeRequest | VolumeSetRequest;

export interface NodeVolumesOptions {
  readonly engine: Pick<Engine, 'volumes' | 'containers' | 'execs' | 'events' | 'freezer' | 'slotVolumes'>;
  readonly nodeId: () => string;
  readonly identity: () => Promise<NodeTls>;
  /** The port that serves {@link NodeVolumes.route}; undefined if it is closed. */
  readonly port: () => Promise<number | undefined>;
  readonly timers: Timers;
  readonly log: Logger;
}

/** The volumes of this node as part of a cluster: inventory, replication, moves, snapshots, restores and imports. */
export class NodeVolumes {
  readonly route: NodeRoute;
  readonly slots: Engine['slotVolumes'];
  readonly imports: Pick<VolumeImports, 'list' | 'write'>;
  readonly #options: NodeVolumesOptions;
  readonly #sync = new TreeSync();
  readonly #store: TransferStore;
  readonly #source: TransferSource;
  readonly #target: TransferTarget;
  readonly #inventory: VolumeInventory;
  readonly #monitor: CopyMonitor;
  readonly #sets: NodeSets;
  /** Identifies the open session. */
  #session: symbol | undefined;
  #tracking: Promise<unknown> = Promise.resolve();
  #send: (message: AgentMessage) => void = () => undefined;
  #unsubscribe: () => void = () => undefined;
  #cleanup: Promise<void> = Promise.resolve();

  constructor(options: NodeVolumesOptions) {
    const { engine, identity, nodeId, port, timers, log } = options;
    const { volumes, events } = engine;
    const { copies, directories, sets } = volumes;
    const sync = this.#sync;
    const store = new TransferStore(volumes, () => {
      this.report();
    });
    this.#options = options;
    this.slots = engine.slotVolumes;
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
    this.imports = new VolumeImports(volumes, store, sync);
    const transferIds = (): string[] => store.ids().filter((id) => !isImport(id));
    this.#inventory = new VolumeInventory({
      volumes,
      copies,
      directories,
      sets,
      setIds: () => this.#sets.ids(),
      nodeId,
      events,
      timers,
      transferIds,
    });
    this.#monitor = new CopyMonitor(volumes, timers, log);
    this.#sets = new NodeSets({
      ...options,
      withholding: (names, work) => this.#inventory.withholding(names, work),
    });
    this.route = {
      prefix: PATH_PREFIX,
      serve: (peerId, request, response) =>
        (request.url?.startsWith(SETS_PREFIX) === true ? this.#sets : this.#source).serve(
          peerId,
          request,
          response,
        ),
    };
  }

  /** `send` delivers a message to the leader. */
  start(send: (message: AgentMessage) => void, onPluginsChanged: () => void = () => undefined): void {
    this.#send = send;
    this.#monitor.start();
    this.#sets.start();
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
    await Promise.all([
      this.#store.stop(),
      this.#sync.close(),
      this.#monitor.stop(),
      this.#sets.stop(),
      this.#tracking,
    ]);
  }

  /** Resolves when {@link connected} can send the first report without delay. */
  async ready(): Promise<void> {
    await Promise.all([this.#tracking, this.#monitor.catchingUp]);
  }

  connected(): void {
    const session = Symbol('session');
    this.#session = session;
    this.#monitor.connected();
    const report = (): void => {
      if (this.#session === session) {
        this.#inventory.connected(this.#send);
      }
    };
    if (this.#monitor.catchingUp === undefined) {
      report();
    } else {
      void this.#monitor.catchingUp.then(report);
    }
  }

  disconnected(): void {
    this.#session = undefined;
    this.#monitor.disconnected();
    this.#inventory.disconnected();
  }

  /** Tracks the data directories among the claims of a task. Never rejects. */
  async track(claims: readonly string[]): Promise<void> {
    const { engine, log } = this.#options;
    const tracked = claims
      .filter((name) => isDataDirectory(name) && NodeVolume.shape.name.safeParse(name).success)
      .map((path) =>
        engine.volumes.directories.track(path).catch((error: unknown) => {
          log.warn({ path, err: errorMessage(error) }, 'failed to track a data directory');
        }),
      );
    this.#tracking = Promise.all([this.#tracking, ...tracked]).then(() => undefined);
    await Promise.all(tracked);
  }

  /** Tracks the host paths that hold data on a local disk, and returns them. A path within another one is left out. */
  async trackLocalPaths(sources: readonly string[]): Promise<string[]> {
    const { directories, root } = this.#options.engine.volumes;
    const valid = sources.filter((path) => NodeVolume.shape.name.safeParse(path).success);
    const isLocal = await Promise.all(
      valid.map((path) => isLocalDataPath(directories.paths, path, dirname(root))),
    );
    const local = valid.filter((_, at) => isLocal[at]);
    const outermost = local.filter((path) => !local.some((other) => other !== path && isWithin(path, other)));
    await this.track(outermost);
    return outermost;
  }

  /**
   * Runs a step of a task. The new volumes among `set` join a volume set.
   * @throws SwarmError with the detail `isFenced` if one of its claims is stale or missing.
   */
  fence<T>(taskId: string, claims: readonly string[], step: () => Promise<T>, set?: SetClaims): Promise<T> {
    const { writers } = this.#options.engine.volumes;
    return writers.fence(taskId, claims, set === undefined ? step : () => this.#sets.whileJoining(set, step));
  }

  async directories(): Promise<VolumeDetails[]> {
    const { volumes, containers } = this.#options.engine;
    return listDirectories(volumes, await containers.list({ all: true }));
  }

  /** Sends the inventory now if it has changed. */
  report(): void {
    this.#inventory.report();
  }

  /** Deletes the files of all transfers and ends replication, when the node leaves the swarm. Never rejects. */
  async discardAll(): Promise<void> {
    await this.#sets.leaveCluster();
    for (const transferId of this.#store.ids()) {
      await this.#discard(transferId).catch((error: unknown) => {
        this.#options.log.warn({ transferId, err: errorMessage(error) }, 'failed to discard a transfer');
      });
    }
  }

  async handle(request: Request): Promise<HostResponse<Request['ask']>> {
    const { copies, directories } = this.#options.engine.volumes;
    switch (request.ask) {
      case 'findDirectory':
        return this.#findDirectory(request.path);
      case 'markVolume': {
        const { volume, mark } = request;
        await (isDataDirectory(volume) ? directories.track(volume, mark) : copies.mark(volume, mark));
        this.report();
        return null;
      }
      case 'forgetDirectory':
        await this.#checkUnused(request.path, { allowTasks: false });
        await this.#forget(request.path);
        return null;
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
      default:
        return this.#sets.handle(request);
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
    const copyInstantly = this.#sets.instantCopyOf(request.volumes);
    const ports: SnapshotPorts = {
      sync: this.#sync,
      tempDir: await this.#store.snapshotDirectory(),
      log,
      volume: async (name) => {
        // The leader must know a generation before a backup contains it.
        await this.#monitor.catchingUp;
        return openCopy(engine.volumes, name, 'snapshot').finally(() => this.report());
      },
      copyInstantly:
        copyInstantly &&
        (async () => {
          await Promise.all(request.volumes.map((name) => requireData(engine.volumes, name)));
          return copyInstantly();
        }),
      runHook: (container, command, timeoutMs) => runBackupHook(engine, { container, command, timeoutMs }),
      whileFrozen: async (names, timeoutMs, work) => {
        const result = await engine.freezer.whileFrozen(names, timeoutMs, work);
        // A disk can disappear during the snapshot.
        await Promise.all(names.map((name) => requireData(engine.volumes, name)));
        return result;
      },
    };
    return snapshotVolumes(ports, request, knownHashes, signal);
  }

  #findDirectory(path: string): Promise<ObservedVolume | null> {
    return findDirectory(this.#options.engine.volumes, path, this.#options.nodeId());
  }

  /** No container starts while the files of a directory are copied out of its volume set. */
  #forget(path: string): Promise<void> {
    const { gate, directories } = this.#options.engine.volumes;
    return this.#inventory.withholding([path], () => gate.alone(path, () => directories.forget(path)));
  }

  async #commit(request: Extract<VolumeRequest, { readonly ask: 'commitVolume' }>): Promise<void> {
    const { volume, transferId, setId } = request;
    const { volumes } = this.#options.engine;
    const checkUnused = (): Promise<void> => this.#checkUnused(volume, { allowTasks: false });
    await this.#store.queueJob(request, () =>
      setId === undefined
        ? volumes.commit(request, checkUnused)
        : this.#inventory.withholding([volume], () => volumes.members.convert(setId, request)),
    );
    this.#options.log.info({ volume, transferId }, 'committed a transferred volume');
    this.#inventory.report(volume);
  }

  async #discard(transferId: string): Promise<void> {
    this.#source.revoke(transferId);
    this.#target.forget(transferId);
    await this.#store.discard(transferId);
    const { sets } = this.#options.engine.volumes;
    // The staged files may have been all that a set had. The maintenance of a set repeats what fails here.
    await Promise.allSettled(sets.list().map((set) => sets.tidy(set)));
  }

  async #checkUnused(volume: string, { allowTasks }: { readonly allowTasks: boolean }): Promise<void> {
    const user = (await this.#options.engine.containers.list()).find(
      ({ mounts, labels }) =>
        sourcesOf(mounts).some((source) => isWithin(source, volume)) &&
        !(allowTasks && labels[TASK_ID_LABEL] !== undefined),
    );
    if (user !== undefined) {
      throw new SwarmError(
        'failed_precondition',
        `${describeCopy(volume)} is in use by the running container ${user.name}; stop it and try again`,
      );
    }
  }
}
