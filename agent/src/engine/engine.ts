import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { release, totalmem } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { pollTimers } from '@skep/io/timers';
import { WriteRetry } from '@skep/io/write-retry';
import { every, newObjectId } from '@skep/kernel';
import {
  ArchivePool,
  DEFAULT_DOMAIN,
  ImageStore,
  platformFromNodeArch,
  type IdMap,
  type RegistryConfig,
} from '@skep/oci';
import type { HostMetrics } from '@skep/wire';
import { pino, type Logger } from 'pino';

import { onlineCpuCount } from '../process/cpu-count.ts';
import { readFileOrEmpty } from '../process/optional-files.ts';
import type { ContainerApi } from './api/container-api.ts';
import type {
  DiskUsage,
  EngineApi,
  EngineInfo,
  EventApi,
  LogProblems,
  NodeLogging,
} from './api/engine-api.ts';
import type { ExecApi } from './api/exec-api.ts';
import type { ImageApi } from './api/image-api.ts';
import type { NetworkProvider } from './api/network-provider.ts';
import type { SharedImages } from './api/shared-images.ts';
import { ImageBuilds } from './build/image-builds.ts';
import { ContainerManager } from './container/container-manager.ts';
import { ContainerLifecycle } from './container/lifecycle/container-lifecycle.ts';
import { logLimits, rotateDirectLog } from './container/logs/log-rotation.ts';
import { storedLogOf } from './container/logs/log-settings.ts';
import { HealthMonitor } from './container/monitor/health-monitor.ts';
import { OomMonitor } from './container/monitor/oom-monitor.ts';
import { mountSecretsRoot } from './container/mounts/managed-files.ts';
import { SlotVolumes } from './container/mounts/slot-volumes.ts';
import { logFileBytes } from './container/moved-logs.ts';
import { ensureInitLayer } from './container/rootfs/init-layer.ts';
import { VolumeFreezer } from './container/volume-freezer.ts';
import type { EngineContext } from './context/engine-context.ts';
import { recover } from './engine-recovery.ts';
import { chooseRuntime, findRuntimes, requireConmon } from './engine-runtimes.ts';
import { openVolumes } from './engine-volumes.ts';
import { ExecManager } from './exec/exec-manager.ts';
import { GC_DEFAULTS, type GcSettings } from './image/gc-policy.ts';
import { ImageCollector } from './image/image-collector.ts';
import { ImageExchange } from './image/image-exchange.ts';
import { ImageManager } from './image/image-manager.ts';
import { emptyScratch } from './image/scratch.ts';
import { AppArmor } from './runtime/apparmor.ts';
import { cgroupDirectories, observeCgroups } from './runtime/cgroup-host.ts';
import { CgroupLock } from './runtime/cgroup-lock.ts';
import { ExitWatcher } from './runtime/exit-watcher.ts';
import { observePrograms } from './runtime/host-programs.ts';
import { measureHost } from './runtime/host-usage.ts';
import { processStartTicks } from './runtime/oci-runtime.ts';
import { programWarnings, versionText } from './runtime/program-versions.ts';
import { SeccompCompiler } from './runtime/seccomp-compiler.ts';
import { defaultSeccomp } from './runtime/seccomp-profile.ts';
import { unmount } from './runtime/system-calls.ts';
import { capabilitiesOfMask, chooseCapabilities } from './spec/capabilities.ts';
import { publishContainerEvent } from './state/container-events.ts';
import { isAlive } from './state/container-record.ts';
import { ContainerStore } from './state/container-store.ts';
import { EnginePaths } from './state/engine-paths.ts';
import { EventBus } from './state/event-bus.ts';
import { StateDb } from './state/state-db.ts';
import { UserNamespaces } from './state/user-namespaces.ts';
import { directoryBytes } from './volume/local/directory-bytes.ts';
import type { LocalVolumes } from './volume/local/local-volumes.ts';

const CHECK_INTERVAL_MS = 2000;
/** Number of containers to check before yielding to the event loop. */
const CHECK_BATCH_SIZE = 50;
const BUILD_CACHE_BYTES_DEFAULT = 10 * 1024 ** 3;

export interface EngineOptions {
  /** Persistent data: content, layers, containers and volumes. For example `/var/lib/skep`. */
  readonly dataRoot: string;
  /** Data that does not survive a reboot: bundles, exit files and sockets. For example `/run/skep`. */
  readonly runRoot: string;
  /** Parent of the containers' cgroups. Default: `/skep`. */
  readonly cgroupParent?: string;
  /** Without a provider, only the network modes `none`, `host` and `container:` work. */
  readonly networks?: NetworkProvider | undefined;
  readonly registries?: RegistryConfig;
  /** Directories with the sockets and spec files of volume plugins. Default: none. */
  readonly pluginDirectories?: readonly string[];
  /** Socket of the Docker API that this engine is served on. */
  readonly apiSocket?: string;
  readonly log?: Logger;
  /** Default: `crun` if it is installed and works on this host, otherwise `runc`. */
  readonly defaultRuntime?: string;
  /** ID mapping for the user namespace of new containers. By default they use the host's namespace. */
  readonly idMap?: IdMap;
  /** Size limit of the build cache. Default: 10 GiB. */
  readonly buildCacheBytesMax?: number;
  readonly imageGc?: Partial<GcSettings>;
  /** Called when garbage collection cannot free enough space, and with undefined when that has ended. */
  readonly onImageGcFailure?: (params: { readonly threshold: string } | undefined) => void;
  /** Whether the host belongs to a swarm, whose services may need its images. */
  readonly isSwarmMember?: () => boolean;
  /** Default: `json-file` without options. */
  readonly logging?: NodeLogging;
  /** Receives the current problems of log drivers every two seconds. */
  readonly onLogProblems?: (problems: LogProblems) => void;
  /** Returns the disk usage in percent. Used by tests. */
  readonly measureDisk?: () => Promise<number>;
}

/** The container engine of one host. Create it with {@link Engine.open}. */
export class Engine implements EngineApi {
  readonly images: ImageApi;
  /** Transfers images to and from other nodes. */
  readonly shared: SharedImages;
  readonly builds: ImageBuilds;
  readonly containers: ContainerApi;
  readonly execs: ExecApi;
  readonly volumes: LocalVolumes;
  readonly freezer: VolumeFreezer;
  readonly slotVolumes: SlotVolumes;
  readonly events: EventApi;
  readonly #context: EngineContext;
  readonly #lifecycle: ContainerLifecycle;
  readonly #health: HealthMonitor;
  readonly #oom: OomMonitor;
  readonly #registries: RegistryConfig;
  readonly #engineId: string;
  readonly #stopChecks: () => void;
  readonly #collector: ImageCollector;

  private constructor(context: EngineContext, options: EngineOptions, engineId: string) {
    const registries = options.registries ?? {};
    this.#context = context;
    this.#registries = registries;
    this.#engineId = engineId;
    this.#lifecycle = new ContainerLifecycle(context);
    const execs = new ExecManager(context);
    const containers = new ContainerManager(context, this.#lifecycle, (id) => execs.idsOf(id));
    this.#health = new HealthMonitor({
      execs,
      log: context.log,
      onChange: (entry, status) => {
        publishContainerEvent(context, entry, `health_status: ${status}`);
      },
    });
    this.#oom = new OomMonitor(context);
    this.#lifecycle.listen({
      started: (entry) => {
        this.#health.start(entry);
        this.#oom.start(entry);
      },
      ended: (entry) => {
        this.#health.stop(entry.record.id);
        this.#oom.stop(entry.record.id);
        execs.containerEnded(entry.record.id);
      },
    });
    const exchange = new ImageExchange(context, options.isSwarmMember);
    this.shared = exchange;
    this.images = new ImageManager(context, registries, { exchange, containers });
    this.builds = new ImageBuilds({
      context,
      exchange,
      images: this.images,
      registries,
      cacheBytesMax: options.buildCacheBytesMax ?? BUILD_CACHE_BYTES_DEFAULT,
    });
    this.containers = containers;
    this.execs = execs;
    this.volumes = context.volumes;
    this.freezer = new VolumeFreezer(context, this.#lifecycle);
    this.slotVolumes = new SlotVolumes(context, this.#lifecycle);
    this.events = context.events;
    this.#stopChecks = every(pollTimers, CHECK_INTERVAL_MS, () => {
      void this.#checkContainers();
      const problems = this.#lifecycle.logs.check();
      options.onLogProblems?.(problems);
    });
    const gc = { ...GC_DEFAULTS, ...options.imageGc };
    this.#collector = new ImageCollector(context, gc, {
      exchange,
      builds: this.builds,
      measure: options.measureDisk,
      onFailure: options.onImageGcFailure,
    });
  }

  /**
   * Opens the engine and recovers its containers (see {@link recover}). Only one engine at a time may use a data root
   * or run root.
   */
  static async open(options: EngineOptions): Promise<Engine> {
    const log = options.log ?? pino({ level: 'silent' });
    const paths = new EnginePaths(options.dataRoot, options.runRoot);
    for (const directory of [paths.dataRoot, paths.containers]) {
      mkdirSync(directory, { recursive: true, mode: 0o710 });
    }
    const host = await observePrograms();
    for (const fault of programWarnings(host)) {
      log.warn({ fault }, 'a required program is missing or too old');
    }
    const { programs } = host;
    const runtimes = findRuntimes(paths, programs);
    const stateRoots = [...runtimes.values()].map(({ stateRoot }) => stateRoot);
    const { runRoot, exits, bundles, execs, mapped, fileViews, sealed } = paths;
    const runDirectories = [runRoot, exits, bundles, execs, mapped, fileViews, sealed, ...stateRoots];
    for (const directory of runDirectories) {
      mkdirSync(directory, { recursive: true, mode: 0o700 });
    }
    await new WriteRetry().writeOrDefer(() => ensureInitLayer(paths.initLayer));
    mountSecretsRoot(paths.secrets);
    await emptyScratch(paths.scratch);
    const db = StateDb.open(paths.database, undefined, log);
    const events = new EventBus(log);
    const pool = new ArchivePool();
    const transferPool = new ArchivePool(12);
    const containers = new ContainerStore(db);
    const userNamespaces = await UserNamespaces.open({
      remapping: options.idMap,
      inUse: containers.list().flatMap(({ record: { idMap } }) => (idMap === undefined ? [] : [idMap])),
      roots: [options.dataRoot, options.runRoot],
      privateDirectories: [paths.dataRoot, paths.containers, paths.runRoot, paths.bundles, paths.secrets],
      probe: { source: paths.initLayer, target: join(paths.mapped, 'probe') },
    });
    const volumes = await openVolumes(options, { db, events, transferPool, containers, log });
    const cgroups = observeCgroups();
    const context: EngineContext = {
      log,
      paths,
      db,
      events,
      pool,
      transferPool,
      containers,
      apiSocket: options.apiSocket,
      volumes,
      runtimes,
      images: await ImageStore.open(paths.images, pool),
      exits: new ExitWatcher(paths.exits, (id) => {
        void engine.#noticeExit(id);
      }),
      networks: options.networks,
      userNamespaces,
      cgroups,
      cgroupLock: await CgroupLock.open(cgroups),
      cgroupParent: options.cgroupParent ?? '/skep',
      programs,
      conmonPath: requireConmon(programs),
      defaultRuntime: chooseRuntime({ paths, runtimes, configured: options.defaultRuntime, log }),
      availableCapabilities: boundingCapabilities(),
      architecture: platformFromNodeArch(process.arch).architecture,
      seccompIsAvailable: detectSeccomp(log),
      seccomp: new SeccompCompiler(paths.runRoot),
      appArmor: openAppArmor(log),
      logging: options.logging,
    };
    const engine = new Engine(context, options, await ensureEngineId(db));
    await engine.builds.open();
    await recover(context, engine.#lifecycle);
    await engine.freezer.recover();
    context.exits.start();
    engine.#collector.start();
    engine.#warmUp();
    return engine;
  }

  /** Runs garbage collection now, and returns the IDs of the removed images. */
  collectImages(): Promise<readonly string[]> {
    return this.#collector.run(true);
  }

  hostUsage(): Promise<HostMetrics> {
    return measureHost(this.#context.paths.dataRoot);
  }

  /** Sets the cluster's default log driver. Existing containers keep theirs. */
  setClusterLogDriver(driver: EngineContext['clusterLogDriver']): void {
    this.#context.clusterLogDriver = driver;
  }

  async info(): Promise<EngineInfo> {
    const statuses = this.#context.containers.list().map((entry) => entry.record.state.status);
    const count = (...matching: string[]): number =>
      statuses.filter((status) => matching.includes(status)).length;
    const { crun, runc, conmon } = this.#context.programs;
    const versions = Object.entries({ crun, runc }).flatMap(([name, program]) =>
      program === undefined ? [] : [[name, { path: program.path, version: versionText(program) }] as const],
    );
    return Promise.resolve({
      engineId: this.#engineId,
      dataRoot: this.#context.paths.dataRoot,
      storageDriver: 'overlay2',
      cgroupVersion: this.#context.cgroups.version,
      cgroupDriver: 'cgroupfs',
      runtimes: Object.fromEntries(versions),
      defaultRuntime: this.#context.defaultRuntime,
      defaultLogDriver: this.#context.logging?.driver ?? 'json-file',
      volumePlugins: this.volumes.plugins.drivers(),
      volumePluginProblems: this.volumes.plugins.problems(),
      conmonVersion: conmon === undefined ? '' : versionText(conmon),
      containers: statuses.length,
      containersRunning: count('running', 'restarting'),
      containersPaused: count('paused'),
      containersStopped: count('created', 'exited', 'dead', 'removing'),
      images: this.#context.images.list().length,
      kernelVersion: release(),
      operatingSystem: operatingSystem(),
      architecture: this.#context.architecture,
      cpus: onlineCpuCount(),
      memoryBytes: totalmem(),
      insecureRegistries: ['127.0.0.0/8', ...(this.#registries.insecureRegistries ?? [])],
      registryMirrors: this.#registries.mirrors?.[DEFAULT_DOMAIN] ?? [],
      seccompIsAvailable: this.#context.seccompIsAvailable,
      appArmorIsEnabled: this.#context.appArmor.isEnabled,
      usersAreRemapped: this.#context.userNamespaces.remapping !== undefined,
    });
  }

  async diskUsage({ skipVolumes = false } = {}): Promise<DiskUsage> {
    const { images, containers, paths, volumes } = this.#context;
    const layers = images.layers.list();
    const users = new Map<string, number>();
    for (const image of images.list()) {
      for (const layer of images.layers.chain(image.config.diffIds) ?? []) {
        users.set(layer.chainId, (users.get(layer.chainId) ?? 0) + 1);
      }
    }
    const imageUsage = images.list().map((image) => {
      const chain = images.layers.chain(image.config.diffIds) ?? [];
      const sum = (some: typeof chain): number => some.reduce((total, layer) => total + layer.sizeBytes, 0);
      const shared = chain.filter((layer) => (users.get(layer.chainId) ?? 0) > 1);
      return { id: image.id, bytes: sum(chain), sharedBytes: sum(shared) };
    });
    const containerUsage = containers.list().map(async ({ record }) => ({
      id: record.id,
      writableBytes: await directoryBytes(paths.container(record.id).upper),
      logBytes: await logFileBytes(storedLogOf(record, paths.container(record.id)).path),
    }));
    const volumeUsage = (skipVolumes ? [] : await volumes.list()).map(async ({ name }) => ({
      name,
      bytes: await volumes.sizeBytes(name),
    }));
    return {
      layersBytes: layers.reduce((total, layer) => total + layer.sizeBytes, 0),
      images: imageUsage,
      containers: await Promise.all(containerUsage),
      volumes: await Promise.all(volumeUsage),
    };
  }

  async close(): Promise<void> {
    await this.freezer.close();
    this.#stopChecks();
    await this.#collector.stop();
    this.#context.exits.stop();
    this.#health.close();
    this.#oom.close();
    this.#lifecycle.close();
    await this.#lifecycle.logs.close();
    await this.builds.close();
    await Promise.all([this.#context.images.close(), this.#context.volumes.close()]);
    this.#context.db.close();
    this.#context.userNamespaces.close();
    await this.#context.cgroupLock.close();
    this.#removeEmptyCgroups();
    if ((await readdir(this.#context.paths.secrets)).length === 0) {
      unmount(this.#context.paths.secrets);
    }
  }

  #removeEmptyCgroups(): void {
    for (const directory of cgroupDirectories(this.#context.cgroups, this.#context.cgroupParent)) {
      try {
        rmdirSync(directory);
      } catch (err: unknown) {
        this.#context.log.debug({ err, directory }, 'failed to remove a cgroup');
      }
    }
  }

  /** Compiles the default seccomp filter in advance, so that the first container does not wait for it. */
  #warmUp(): void {
    const { seccomp, seccompIsAvailable, architecture, availableCapabilities } = this.#context;
    const chosen = chooseCapabilities({
      add: [],
      drop: [],
      isPrivileged: false,
      available: availableCapabilities,
    });
    if (seccompIsAvailable && chosen.ok) {
      seccomp.compile(defaultSeccomp(architecture, chosen.value));
    }
  }

  async #noticeExit(containerId: string): Promise<void> {
    try {
      await this.#lifecycle.handleExit(containerId);
    } catch (err: unknown) {
      this.#context.log.error({ err, containerId }, 'failed to handle a container exit');
    }
  }

  /** Rotates oversized logs and detects containers whose conmon was killed. */
  async #checkContainers(): Promise<void> {
    for (const [index, { record }] of this.#context.containers.list().entries()) {
      if (index % CHECK_BATCH_SIZE === CHECK_BATCH_SIZE - 1) {
        await nextTurn();
      }
      if (!isAlive(record.state.status)) {
        continue;
      }
      try {
        const isRunning = processStartTicks(record.state.pid) === record.state.pidStartTicks;
        if (!isRunning && !existsSync(`${this.#context.paths.exits}/${record.id}`)) {
          await this.#checkLost(record.id);
        }
        const limits = record.hasSpool === true ? undefined : logLimits(record.config.logging);
        if (limits !== undefined) {
          const { directLog, bundle } = this.#context.paths.container(record.id);
          await rotateDirectLog(directLog, `${bundle}/ctl`, limits);
        }
      } catch (err: unknown) {
        this.#context.log.warn({ err, containerId: record.id }, 'periodic container check failed');
      }
    }
  }

  /** Declares a container lost if its conmon is gone too. A running conmon will still write the exit file. */
  async #checkLost(containerId: string): Promise<void> {
    const entry = this.#context.containers.find(containerId);
    const { bundle } = this.#context.paths.container(containerId);
    const conmonPid = existsSync(`${bundle}/conmon.pid`)
      ? Number.parseInt(readFileSync(`${bundle}/conmon.pid`, 'utf8'), 10)
      : 0;
    const isConmonRunning = conmonPid > 0 && processStartTicks(conmonPid) !== undefined;
    if (entry !== undefined && !isConmonRunning) {
      await this.#lifecycle.declareLost(entry);
    }
  }
}

function openAppArmor(log: Logger): AppArmor {
  const appArmor = new AppArmor();
  if (appArmor.fault !== undefined) {
    log.warn({ fault: appArmor.fault }, 'containers are not confined by AppArmor');
  }
  return appArmor;
}

function detectSeccomp(log: Logger): boolean {
  const isAvailable = existsSync('/proc/sys/kernel/seccomp/actions_avail');
  if (!isAvailable) {
    log.warn('the kernel does not support seccomp: containers run without system call filtering');
  }
  return isAvailable;
}

function boundingCapabilities(): readonly string[] {
  const mask = /^CapBnd:\s*([0-9a-f]+)$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  return capabilitiesOfMask(mask);
}

async function ensureEngineId(db: StateDb): Promise<string> {
  const stored = db.load('meta').get('engine-id');
  if (typeof stored === 'string') {
    return stored;
  }
  const engineId = newObjectId(randomBytes);
  await db.put('meta', 'engine-id', engineId);
  return engineId;
}

function operatingSystem(): string {
  const text = readFileOrEmpty('/etc/os-release');
  return /^PRETTY_NAME="?(.+?)"?$/m.exec(text)?.[1] ?? 'Linux';
}
