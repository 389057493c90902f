import type { Readable } from 'node:stream';

import { SwarmError, isSwarmError, unwrap } from '@skep/kernel';
import type { TaskMetrics } from '@skep/wire';

import type {
  AttachOptions,
  AttachedStreams,
  CheckOptions,
  ContainerApi,
  ContainerDetails,
  ContainerListOptions,
  ContainerStats,
  ContainerSummary,
  ExitStatus,
  FilesystemChange,
  LogOptions,
  LogRecord,
  PathStat,
  ProcessTable,
  RemoveOptions,
  StartOptions,
  StopOptions,
  WaitCondition,
} from '../api/container-api.ts';
import type { ContainerConfig, ContainerUpdate } from '../api/container-config.ts';
import { parseLink } from '../api/link.ts';
import type {
  AttachedInterface,
  NetworkAttachment,
  NetworkProvider,
  PreparedNetwork,
} from '../api/network-provider.ts';
import { cgroupsPathOf, runtimeOf, type EngineContext } from '../context/engine-context.ts';
import { readUsage } from '../runtime/container-usage.ts';
import { updateContainer } from '../runtime/oci-runtime.ts';
import { closesLinesAtExit } from '../runtime/program-versions.ts';
import { buildResources } from '../spec/oci-resources.ts';
import { publishContainerEvent, publishNetworkEvents } from '../state/container-events.ts';
import { parseContainerName } from '../state/container-names.ts';
import { isAlive, type ContainerEntry } from '../state/container-record.ts';
import { directoryBytes } from '../volume/local/directory-bytes.ts';
import { Attachments } from './attachments.ts';
import { profileRequest } from './config/apparmor-options.ts';
import { observeHostLimits } from './config/host-limits.ts';
import { createContainer } from './container-creator.ts';
import { createLogSearch } from './container-log-search.ts';
import { acceptUpdate, liftPidsLimit } from './container-update.ts';
import { toDetails, toSummary } from './container-views.ts';
import { FileAccessor } from './file-accessor.ts';
import type { ContainerLifecycle } from './lifecycle/container-lifecycle.ts';
import { checkReceiver } from './logs/drivers/log-forwarder.ts';
import { writeControl } from './logs/log-reader.ts';
import { cgroupPids, readProcessTable } from './monitor/process-table.ts';
import { readStats } from './monitor/stats.ts';
import { writeNetworkFiles } from './mounts/managed-files.ts';
import { moveContainerLogs, readMovedLogs } from './moved-logs.ts';
import { linkedHosts } from './network/links.ts';
import { canonicalReference, mergeAttachments } from './network/references.ts';
import { pathsInUse } from './network/shared-namespace.ts';
import { checkStart } from './process/check-start.ts';
import { conflict, exitStatusOf } from './process/control.ts';
import { withGuard } from './process/start-guards.ts';
import { getArchive, putArchive, statArchivePath } from './rootfs/archive.ts';
import { listChanges } from './rootfs/diff.ts';

/** Implements {@link ContainerApi} on top of the lifecycle, file access, logs and attachments. */
export class ContainerManager implements ContainerApi {
  readonly attachments: Attachments;
  readonly logSearch = createLogSearch((ref) => this.#lifecycle.logs.syncedPathOf(this.#resolve(ref).record));
  readonly #context: EngineContext;
  readonly #lifecycle: ContainerLifecycle;
  readonly #execIdsOf: (containerId: string) => readonly string[];
  readonly #files: FileAccessor;

  constructor(
    context: EngineContext,
    lifecycle: ContainerLifecycle,
    execIdsOf: (containerId: string) => readonly string[],
  ) {
    this.#context = context;
    this.#lifecycle = lifecycle;
    this.#files = new FileAccessor(context, lifecycle);
    this.#execIdsOf = execIdsOf;
    this.attachments = new Attachments(context.paths);
    lifecycle.listen({
      created: (entry) => this.attachments.created(entry),
      ended: (entry) => {
        this.attachments.ended(entry);
      },
    });
  }

  async create(config: ContainerConfig): Promise<{ id: string; warnings: readonly string[] }> {
    const { entry, warnings } = await createContainer(this.#context, config);
    this.#lifecycle.pinLayers(entry);
    return { id: entry.record.id, warnings };
  }

  async prepare(ref: string, until?: AbortSignal): Promise<void> {
    await this.#lifecycle.prepare(this.#resolve(ref), until);
  }

  async check(ref: string, options: CheckOptions): Promise<void> {
    await checkStart(this.#context, this.#resolve(ref).record, options);
  }

  async checkLogReceiver(ref: string): Promise<void> {
    await checkReceiver(this.#resolve(ref).record, this.#context.logging);
  }

  async start(ref: string, { files, guard }: StartOptions = {}): Promise<boolean> {
    const entry = this.#resolve(ref);
    return withGuard(entry, guard, () => this.#lifecycle.start(entry, files));
  }

  async stop(ref: string, options?: StopOptions): Promise<boolean> {
    return this.#lifecycle.stop(this.#resolve(ref), options);
  }

  async kill(ref: string, signal?: string): Promise<void> {
    await this.#lifecycle.kill(this.#resolve(ref), signal);
  }

  async restart(ref: string, options?: StopOptions): Promise<void> {
    const entry = this.#resolve(ref);
    await withGuard(entry, undefined, () => this.#lifecycle.restart(entry, options));
    publishContainerEvent(this.#context, entry, 'restart');
  }

  async pause(ref: string): Promise<void> {
    await this.#lifecycle.pause(this.#resolve(ref));
  }

  async unpause(ref: string): Promise<void> {
    await this.#lifecycle.unpause(this.#resolve(ref));
  }

  async rename(ref: string, name: string): Promise<void> {
    const entry = this.#resolve(ref);
    const oldName = entry.record.name;
    const parsed = parseContainerName(name);
    if (!parsed.ok) {
      throw new SwarmError('invalid_argument', `Error when allocating new name: ${parsed.error.message}`);
    }
    if (parsed.value === oldName) {
      throw new SwarmError('invalid_argument', 'Renaming a container with the same name as its current name');
    }
    await this.#lifecycle.exclusive(entry, () => this.#context.containers.rename(entry, parsed.value));
    publishContainerEvent(this.#context, entry, 'rename', { oldName: `/${oldName}` });
  }

  async update(ref: string, update: ContainerUpdate): Promise<{ warnings: readonly string[] }> {
    const entry = this.#resolve(ref);
    const { record } = entry;
    const accepted = acceptUpdate(record, update, observeHostLimits(this.#context.cgroups));
    const merged = accepted.resources;
    const built = unwrap(buildResources({ resources: merged, isPrivileged: false, devices: [] }));
    await this.#lifecycle.exclusive(entry, async () => {
      if (update.resources !== undefined && isAlive(entry.record.state.status)) {
        const { devices: _devices, ...limits } = built;
        const path = `${this.#context.paths.container(record.id).bundle}/update.json`;
        await updateContainer(runtimeOf(this.#context, record), record.id, {
          path,
          content: JSON.stringify(limits),
        });
        if (update.resources.pidsLimit === 0) {
          liftPidsLimit(this.#context, record);
        }
      }
      const config: ContainerConfig = {
        ...entry.record.config,
        resources: merged,
        ...(update.restartPolicy === undefined ? {} : { restartPolicy: update.restartPolicy }),
      };
      await this.#context.containers.update(entry, { config });
    });
    publishContainerEvent(this.#context, entry, 'update');
    return { warnings: accepted.warnings };
  }

  async remove(ref: string, options?: RemoveOptions): Promise<void> {
    await this.#lifecycle.remove(this.#resolve(ref), options);
  }

  async wait(
    ref: string,
    condition: WaitCondition = 'not-running',
    signal?: AbortSignal,
  ): Promise<ExitStatus> {
    const entry = this.#resolve(ref);
    const { id, state } = entry.record;
    const hasExited = condition === 'not-running' && !isAlive(state.status) && state.status !== 'restarting';
    const exit = hasExited
      ? exitStatusOf(entry)
      : await this.#lifecycle.waiters.wait(
          id,
          condition === 'removed' ? ['removed'] : ['exit', 'removed'],
          signal,
        );
    // Clients such as dockerode stop reading their attach stream as soon as they have the exit status.
    await this.attachments.drained(id);
    await this.#lifecycle.logs.sync(id);
    return exit;
  }

  resolve(ref: string): string {
    return this.#resolve(ref).record.id;
  }

  recentExit(ref: string): ExitStatus | undefined {
    return this.#context.containers.lookUp(ref) ? undefined : this.#lifecycle.waiters.recall(ref);
  }

  async inspect(ref: string, options: { readonly withSizes?: boolean } = {}): Promise<ContainerDetails> {
    const entry = this.#resolve(ref);
    const details = toDetails(entry, pathsInUse(this.#context, entry.record), {
      execIds: this.#execIdsOf(entry.record.id),
      appArmorProfile: this.#context.appArmor.nameOf(profileRequest(entry.record.config.security)),
    });
    return options.withSizes === true ? { ...details, ...(await this.#sizes(entry)) } : details;
  }

  async list(options: ContainerListOptions = {}): Promise<readonly ContainerSummary[]> {
    const entries = this.#context.containers
      .list()
      .filter(
        ({ record }) =>
          options.all === true || isAlive(record.state.status) || record.state.status === 'restarting',
      )
      .sort((a, b) => b.record.createdAtMs - a.record.createdAtMs || (a.record.id < b.record.id ? -1 : 1));
    if (options.withSizes !== true) {
      return entries.map(toSummary);
    }
    return Promise.all(
      entries.map(async (entry) => ({ ...toSummary(entry), ...(await this.#sizes(entry)) })),
    );
  }

  async *logs(ref: string, options: LogOptions = {}): AsyncGenerator<LogRecord> {
    const entry = this.#resolve(ref);
    yield* this.#lifecycle.logs.read(entry, options, (signal) =>
      this.#lifecycle.waiters.wait(entry.record.id, ['stopped', 'removed'], signal),
    );
  }

  async moveLogs(ref: string, directory: string): Promise<number> {
    return moveContainerLogs(this.#lifecycle, this.#resolve(ref), directory);
  }

  movedLogs(directory: string, options: LogOptions = {}): AsyncIterable<LogRecord> {
    return readMovedLogs(directory, options, closesLinesAtExit(this.#context.programs.conmon));
  }

  async attach(ref: string, options: AttachOptions = {}): Promise<AttachedStreams> {
    const entry = this.#resolve(ref);
    const streams = this.attachments.attach(entry, options);
    publishContainerEvent(this.#context, entry, 'attach');
    return Promise.resolve(streams);
  }

  noteDetach(ref: string): void {
    const entry = this.#context.containers.find(ref);
    if (entry !== undefined) {
      publishContainerEvent(this.#context, entry, 'detach');
    }
  }

  async resize(ref: string, rows: number, columns: number): Promise<void> {
    const entry = this.#requireRunning(ref);
    const control = `${this.#context.paths.container(entry.record.id).bundle}/ctl`;
    await writeControl(control, `1 ${String(rows)} ${String(columns)}\n`);
    publishContainerEvent(this.#context, entry, 'resize', { height: String(rows), width: String(columns) });
  }

  async top(ref: string, psOptions = '-ef'): Promise<ProcessTable> {
    const entry = this.#requireRunning(ref);
    const pids = await cgroupPids(this.#context.cgroups, cgroupsPathOf(this.#context, entry.record));
    const table = await readProcessTable(pids, psOptions);
    publishContainerEvent(this.#context, entry, 'top');
    return table;
  }

  async stats(ref: string): Promise<ContainerStats> {
    const { record } = this.#requireRunning(ref);
    return readStats(this.#context.cgroups, cgroupsPathOf(this.#context, record), record.state.pid);
  }

  usage(id: string): TaskMetrics | undefined {
    const record = this.#context.containers.find(id)?.record;
    if (record === undefined || !isAlive(record.state.status)) {
      return undefined;
    }
    const isInHostNetwork = record.config.network?.mode === 'host';
    return readUsage(
      this.#context.cgroups,
      cgroupsPathOf(this.#context, record),
      isInHostNetwork ? undefined : record.state.pid,
    );
  }

  async diff(ref: string): Promise<readonly FilesystemChange[]> {
    const { record } = this.#resolve(ref);
    return listChanges(this.#context.paths.container(record.id).upper, record.lower);
  }

  async statPath(ref: string, path: string): Promise<PathStat> {
    return this.#files.use({ entry: this.#resolve(ref), path }, (at) =>
      statArchivePath(this.#context.transferPool, at, path),
    );
  }

  async getArchive(ref: string, path: string): Promise<{ stat: PathStat; tar: Readable }> {
    const entry = this.#resolve(ref);
    const archive = await this.#files.use(
      { entry, path },
      (at) => getArchive(this.#context.transferPool, at, path),
      (result) => result.tar,
    );
    publishContainerEvent(this.#context, entry, 'archive-path', { path });
    return archive;
  }

  async putArchive(
    ref: string,
    path: string,
    tar: Readable,
    options: { readonly noOverwriteDirNonDir?: boolean; readonly copyUidGid?: boolean } = {},
  ): Promise<void> {
    const { noOverwriteDirNonDir = false } = options;
    const entry = this.#resolve(ref);
    const { user } = entry.record.effective;
    const owner = options.copyUidGid === true && user !== '' ? await this.#files.findUser(entry) : undefined;
    await this.#files.use({ entry, path, isWrite: true }, (at) =>
      putArchive(this.#context.transferPool, at, {
        path,
        tar,
        noOverwriteDirNonDir,
        ...(owner && { owner }),
      }),
    );
    publishContainerEvent(this.#context, entry, 'extract-to-dir', { path });
  }

  async exportArchive(ref: string): Promise<Readable> {
    const entry = this.#resolve(ref);
    // Packs only the overlay. /proc, /sys, /dev and volumes are mounted only inside the container.
    const { id, idMap } = entry.record;
    const root = this.#context.paths.container(id).merged;
    const job = { kind: 'pack', root, path: '', name: '', asLayer: false } as const;
    const tar = await this.#files.use(
      { entry },
      () => Promise.resolve(this.#context.transferPool.pack(idMap === undefined ? job : { ...job, idMap })),
      (stream) => stream,
    );
    publishContainerEvent(this.#context, entry, 'export');
    return tar;
  }

  async connectNetwork(ref: string, attachment: NetworkAttachment): Promise<void> {
    const { networks } = this.#context;
    const canonical = { ...attachment, network: canonicalReference(networks, attachment.network) };
    await this.#changeNetwork(
      ref,
      (provider, id) => provider.connect(id, canonical),
      (attachments) => mergeAttachments(networks, [...attachments, canonical]),
    );
  }

  async disconnectNetwork(ref: string, network: string): Promise<void> {
    const canonical = canonicalReference(this.#context.networks, network);
    const { name } = this.#resolve(ref).record;
    await this.#changeNetwork(
      ref,
      (provider, id) => provider.disconnect(id, canonical),
      (attachments) => {
        const remaining = attachments.filter((each) => each.network !== canonical);
        if (remaining.length === attachments.length) {
          throw new SwarmError('not_found', `container ${name} is not connected to network ${canonical}`);
        }
        return remaining;
      },
    );
  }

  async removeLink(ref: string, alias: string): Promise<void> {
    const entry = this.#resolve(ref);
    await this.#lifecycle.exclusive(entry, async () => {
      const { config, id, network } = entry.record;
      const attachments = config.network?.attachments ?? [];
      const remaining = attachments.map(({ links = [], ...attachment }) => {
        const remainingLinks = links.filter((text) => parseLink(text).alias !== alias);
        return remainingLinks.length === 0 ? attachment : { ...attachment, links: remainingLinks };
      });
      if (JSON.stringify(remaining) === JSON.stringify(attachments)) {
        throw new SwarmError('not_found', `No such container: ${ref}/${alias}`);
      }
      const next = { ...config, network: { ...config.network, attachments: remaining } };
      await this.#context.containers.update(entry, { config: next });
      if (isAlive(entry.record.state.status)) {
        const hosts = linkedHosts(this.#context.containers, entry.record);
        const paths = this.#context.paths.container(id);
        writeNetworkFiles(paths, entry.record, network?.prepared, hosts);
      }
    });
  }

  async prune(
    isPrunable: (summary: ContainerSummary) => boolean = () => true,
  ): Promise<{ ids: readonly string[]; reclaimedBytes: number }> {
    const ids: string[] = [];
    let reclaimedBytes = 0;
    for (const entry of this.#context.containers.list()) {
      const { status } = entry.record.state;
      if (isAlive(status) || status === 'restarting' || !isPrunable(toSummary(entry))) {
        continue;
      }
      const { writableBytes } = await this.#sizes(entry);
      try {
        await this.#lifecycle.remove(entry);
        reclaimedBytes += writableBytes;
        ids.push(entry.record.id);
      } catch (error) {
        // It may have been started in the meantime.
        if (!isSwarmError(error, 'failed_precondition')) {
          throw error;
        }
      }
    }
    this.#context.events.publish({
      kind: 'container',
      action: 'prune',
      actorId: '',
      attributes: { reclaimed: String(reclaimedBytes) },
    });
    return { ids, reclaimedBytes };
  }

  #resolve(ref: string): ContainerEntry {
    return this.#context.containers.resolve(ref);
  }

  #requireRunning(ref: string): ContainerEntry {
    const entry = this.#resolve(ref);
    if (!isAlive(entry.record.state.status)) {
      throw conflict(`container ${entry.record.id} is not running`);
    }
    return entry;
  }

  async #sizes(entry: ContainerEntry): Promise<{ writableBytes: number; rootfsBytes: number }> {
    const writableBytes = await directoryBytes(this.#context.paths.container(entry.record.id).upper);
    const layerBytes = entry.record.chainIds.reduce(
      (sum, chainId) => sum + (this.#context.images.layers.get(chainId)?.sizeBytes ?? 0),
      0,
    );
    return { writableBytes, rootfsBytes: writableBytes + layerBytes };
  }

  #publishNetworkChange(
    id: string,
    before: readonly AttachedInterface[],
    after: readonly AttachedInterface[],
  ): void {
    const missing = (from: readonly AttachedInterface[], others: readonly AttachedInterface[]) =>
      from.filter(({ endpointId }) => !others.some((other) => other.endpointId === endpointId));
    const { events } = this.#context;
    publishNetworkEvents(events, { id }, { action: 'disconnect', interfaces: missing(before, after) });
    publishNetworkEvents(events, { id }, { action: 'connect', interfaces: missing(after, before) });
  }

  async #changeNetwork(
    ref: string,
    change: (provider: NetworkProvider, containerId: string) => Promise<PreparedNetwork>,
    adjust: (attachments: readonly NetworkAttachment[]) => readonly NetworkAttachment[],
  ): Promise<void> {
    const entry = this.#resolve(ref);
    const provider = this.#context.networks;
    if (provider === undefined) {
      throw new SwarmError('failed_precondition', 'networking is disabled in this engine');
    }
    await this.#lifecycle.exclusive(entry, async () => {
      const { config, id, network, state } = entry.record;
      const { mode = 'bridge', attachments: current = [{ network: mode }] } = config.network ?? {};
      const attachments = adjust(current);
      const next = { ...config, network: { ...config.network, attachments } };
      if (!isAlive(state.status) || network === undefined) {
        await this.#context.containers.update(entry, { config: next });
        return;
      }
      const prepared = await change(provider, id);
      const request = { ...network.request, attachments };
      await this.#context.containers.update(entry, { config: next, network: { request, prepared } });
      const links = linkedHosts(this.#context.containers, entry.record);
      writeNetworkFiles(this.#context.paths.container(id), entry.record, prepared, links);
      this.#publishNetworkChange(id, network.prepared.interfaces, prepared.interfaces);
    });
  }
}
